package io.conclave.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;

/** The requests that the kit's tests send: v2, and v3 through the JSON gateway. */
final class Http {
  private static final HttpClient CLIENT =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private Http() {}

  static HttpResponse<String> send(Member member, String method, String path, String body) {
    HttpRequest request =
        HttpRequest.newBuilder(member.clientEndpoint().resolve(path))
            .timeout(Duration.ofMinutes(1))
            .header(
                "Content-Type",
                body.startsWith("{") ? "application/json" : "application/x-www-form-urlencoded")
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build();
    return CLIENT.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
  }

  /** Makes a v3 call that must succeed. The JSON has single quotes in place of double ones. */
  static String call(Member member, String path, String json) {
    HttpResponse<String> response = send(member, "POST", "/v3/" + path, json.replace('\'', '"'));
    require(response.statusCode() == 200, response.body());
    return response.body();
  }

  static void set(Member member, String key, String form) {
    HttpResponse<String> response = send(member, "PUT", "/v2/keys" + key, form);
    require(response.statusCode() / 100 == 2, response.body());
  }

  /** Reads the member's own tree, which needs no quorum and may be stale. */
  static HttpResponse<String> get(Member member, String key) {
    return send(member, "GET", "/v2/keys" + key, "");
  }

  static boolean has(Member member, String key) {
    return get(member, key).statusCode() == 200;
  }

  /** Grants a lease, and attaches a key to it. */
  static void lease(Member member, long id, long seconds, String key) {
    call(member, "lease/grant", "{'ID':%d,'TTL':%d}".formatted(id, seconds));
    call(member, "kv/put", "{'key':'%s','lease':%d}".formatted(base64(key), id));
  }

  /** Fails without JUnit, which {@link KitMeasurement} does not have on its class path. */
  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new AssertionError(message);
    }
  }

  static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  /** Opens a streaming v2 watch, and returns its connection when the response has begun. */
  static Socket watch(Member member, String key) throws IOException {
    var socket = new Socket(member.clientEndpoint().getHost(), member.clientEndpoint().getPort());
    socket.setSoTimeout(60_000);
    String request =
        "GET /v2/keys" + key + "?wait=true&stream=true HTTP/1.1\r\nHost: localhost\r\n\r\n";
    socket.getOutputStream().write(request.getBytes(UTF_8));
    readThrough(socket, "\r\n\r\n");
    return socket;
  }

  /** Reads until the received text ends with {@code end}, and returns that text. */
  static String readThrough(Socket socket, String end) throws IOException {
    var text = new StringBuilder();
    while (!text.toString().endsWith(end)) {
      int next = socket.getInputStream().read();
      require(next != -1, "the connection ended after " + text);
      text.append((char) next);
    }
    return text.toString();
  }
}
