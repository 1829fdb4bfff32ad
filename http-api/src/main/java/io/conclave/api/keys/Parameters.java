package io.conclave.api.keys;

import io.conclave.base.Bytes;
import io.conclave.net.http.MediaType;
import io.conclave.net.http.PercentEncoding;
import io.conclave.net.http.RequestBody;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The parameters of one request. Only the first value of a name counts, so the body is read before
 * the query; unknown names are ignored (spec v2-keys §2).
 */
public final class Parameters {
  private final Bytes[] values = new Bytes[Parameter.values().length];
  private String problem = "";

  private Parameters() {}

  /**
   * Parses the body, if it is a form, and then the query.
   *
   * @param contentType the value of the Content-Type header, or "" if there is none
   * @param query the query string, not yet decoded
   */
  public static Parameters of(
      String contentType, RequestBody body, int formBytesMax, String query) {
    Parameters parameters = new Parameters();
    MediaType type = MediaType.parse(contentType);
    String formProblem = type.problem();
    if (type.isForm() && body.length() > formBytesMax) {
      formProblem = "http: POST too large";
    } else if (type.isForm()) {
      parameters.read(body.bytes());
    }
    if (!query.isEmpty()) {
      parameters.read(Bytes.adopt(query.getBytes(StandardCharsets.ISO_8859_1)));
    }
    if (!formProblem.isEmpty()) {
      parameters.problem = formProblem;
    }
    return parameters;
  }

  public Optional<Bytes> get(Parameter parameter) {
    return Optional.ofNullable(values[parameter.ordinal()]);
  }

  public boolean has(Parameter parameter) {
    return values[parameter.ordinal()] != null;
  }

  /** Returns Go's error message for a malformed form or query, or "" if both are valid. */
  public String problem() {
    return problem;
  }

  /**
   * Parses {@code name=value} pairs. A bad pair is skipped and reported; the others still count.
   * The first problem is the one reported, except that a semicolon replaces earlier problems of the
   * same call.
   */
  private void read(Bytes pairs) {
    String before = problem;
    int start = 0;
    for (int i = 0; i <= pairs.length(); i++) {
      if (i == pairs.length() || pairs.at(i) == '&') {
        if (i > start) {
          readPair(pairs, start, i);
        }
        start = i + 1;
      }
    }
    if (!before.isEmpty()) {
      problem = before;
    }
  }

  private void readPair(Bytes pairs, int from, int to) {
    int equals = to;
    for (int i = to - 1; i >= from; i--) {
      byte b = pairs.at(i);
      if (b == ';') {
        problem = "invalid semicolon separator in query";
        return;
      }
      if (b == '=') {
        equals = i;
      }
    }
    var name = PercentEncoding.decode(pairs, from, equals, true);
    if (name.isEmpty()) {
      badEscape(pairs, from, equals);
      return;
    }
    int valueFrom = Math.min(equals + 1, to);
    var value = PercentEncoding.decode(pairs, valueFrom, to, true);
    if (value.isEmpty()) {
      badEscape(pairs, valueFrom, to);
      return;
    }
    Parameter.named(name.get().utf8()).ifPresent(known -> putFirst(known, value.get()));
  }

  private void putFirst(Parameter parameter, Bytes value) {
    if (!has(parameter)) {
      values[parameter.ordinal()] = value;
    }
  }

  private void badEscape(Bytes pairs, int from, int to) {
    if (problem.isEmpty()) {
      problem = "invalid URL escape " + quoted(PercentEncoding.badEscape(pairs, from, to));
    }
  }

  /**
   * Puts {@code text} in double quotes, and escapes bytes that are not printable ASCII as {@code
   * \xNN}.
   */
  private static String quoted(Bytes text) {
    StringBuilder quoted = new StringBuilder("\"");
    for (int i = 0; i < text.length(); i++) {
      int b = text.at(i) & 0xff;
      if (b == '"' || b == '\\') {
        quoted.append('\\').append((char) b);
      } else if (b < 0x20 || b >= 0x7f) {
        quoted.append(String.format("\\x%02x", b));
      } else {
        quoted.append((char) b);
      }
    }
    return quoted.append('"').toString();
  }

  /** The query and form parameters that v1 or v2 understands (spec v2-keys §2). */
  public enum Parameter {
    VALUE("value"),
    TTL("ttl"),
    DIR("dir"),
    PREV_EXIST("prevExist"),
    PREV_VALUE("prevValue"),
    PREV_INDEX("prevIndex"),
    RECURSIVE("recursive"),
    SORTED("sorted"),
    QUORUM("quorum"),
    WAIT("wait"),
    WAIT_INDEX("waitIndex"),
    INDEX("index"),
    STREAM("stream"),
    REFRESH("refresh");

    private static final Map<String, Parameter> BY_NAME =
        Arrays.stream(values()).collect(Collectors.toMap(p -> p.text, Function.identity()));

    private final String text;

    Parameter(String text) {
      this.text = text;
    }

    /** Returns the name as it appears in requests. */
    public String text() {
      return text;
    }

    /** Names are case-sensitive. */
    static Optional<Parameter> named(String name) {
      return Optional.ofNullable(BY_NAME.get(name));
    }
  }
}
