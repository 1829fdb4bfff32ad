package io.conclave.net.wire;

import java.util.Map;
import java.util.Set;

/**
 * The parsed request line and headers of an HTTP request.
 *
 * @param method the method as received
 * @param target the request target as received, one character for each byte
 * @param host the value of the Host header, or "" if there is none
 * @param isHttp10 whether the request uses HTTP/1.0
 * @param closes whether the client wants the connection closed after the response
 * @param expectsContinue whether the client waits for {@code 100 Continue} before it sends the body
 * @param bodyBytes the length of the body, or {@link #IN_CHUNKS} if it is chunked
 * @param headers the first value of each header that routes read
 * @param lines all headers as received, one a line, if the server forwards requests; otherwise ""
 */
public record Head(
    String method,
    String target,
    String host,
    boolean isHttp10,
    boolean closes,
    boolean expectsContinue,
    long bodyBytes,
    Map<Header, String> headers,
    String lines) {
  public static final long IN_CHUNKS = -1;

  private static final Set<String> WITHOUT_BODY = Set.of("GET", "HEAD", "DELETE", "OPTIONS");

  static final Head NONE = new Head("", "", "", false, false, false, 0, Map.of(), "");

  /** Returns false for the methods whose body is allowed, but ignored. */
  public boolean methodUsesBody() {
    return !WITHOUT_BODY.contains(method);
  }
}
