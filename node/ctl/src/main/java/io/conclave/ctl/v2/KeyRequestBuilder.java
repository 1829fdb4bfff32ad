package io.conclave.ctl.v2;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient.Request;
import io.conclave.net.http.PercentEncoding;
import io.conclave.net.http.RequestTarget;
import java.util.Map;
import java.util.TreeMap;

/**
 * Builds a request to the v2 keys API as etcd's client does, with the parameters sorted by name.
 */
public final class KeyRequestBuilder {
  private static final String IN_QUERIES = "-_.~";

  private final String method;
  private final String key;
  private final Map<String, Bytes> query = new TreeMap<>();
  private final Map<String, Bytes> form = new TreeMap<>();

  public KeyRequestBuilder(String method, String key) {
    this.method = method;
    this.key = key;
  }

  public KeyRequestBuilder with(String name, Object value) {
    query.put(name, Bytes.utf8(value.toString()));
    return this;
  }

  public KeyRequestBuilder withForm(String name, Bytes value) {
    form.put(name, value);
    return this;
  }

  public Request build() {
    String path =
        PercentEncoding.encode(
            Bytes.utf8(clean("/v2/keys/" + key)), PercentEncoding.LITERAL_IN_PATHS);
    String target = path + (query.isEmpty() ? "" : "?" + encode(query));
    boolean hasForm = method.equals("PUT") || method.equals("POST");
    Map<String, String> headers =
        hasForm ? Map.of("Content-Type", "application/x-www-form-urlencoded") : Map.of();
    return new Request(method, target, headers, Bytes.utf8(encode(form)));
  }

  /** Returns whether v2 and v3 mean the same key by this name. */
  public static boolean isCanonical(String key) {
    return key.startsWith("/") && !key.endsWith("/") && clean(key).equals(key);
  }

  /** Returns the absolute path without dot segments or empty segments. A trailing slash is kept. */
  public static String clean(String path) {
    return RequestTarget.clean(Bytes.utf8(path)).utf8();
  }

  private static String encode(Map<String, Bytes> parameters) {
    var text = new StringBuilder();
    for (Map.Entry<String, Bytes> parameter : parameters.entrySet()) {
      text.append(text.isEmpty() ? "" : "&").append(parameter.getKey()).append('=');
      text.append(PercentEncoding.encode(parameter.getValue(), IN_QUERIES).replace("%20", "+"));
    }
    return text.toString();
  }

  /** Percent-encodes a name for use as one path segment. */
  static String encodeSegment(String name) {
    return PercentEncoding.encode(Bytes.adopt(name.getBytes(UTF_8)), IN_QUERIES);
  }
}
