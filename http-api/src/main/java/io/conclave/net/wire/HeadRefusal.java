package io.conclave.net.wire;

import io.conclave.raft.core.Sizes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * The reasons for rejecting a request at the HTTP level, each with its error response. An HTTP/1.1
 * connection is closed after that response.
 */
enum HeadRefusal implements Response {
  HEAD_TOO_LARGE(
      "431 Request Header Fields Too Large",
      ": the request line and headers have more than " + Sizes.HEAD_MAX + " bytes"),
  VALUE_TOO_LONG(
      "431 Request Header Fields Too Large",
      ": Authorization, Content-Type, Origin, X-Forwarded-For, Grpc-Metadata-* or Sec-WebSocket-*"
          + " is too long"),
  BODY_TOO_LARGE("413 Content Too Large", ": this request takes no body, but has a large one"),
  NO_ROOM("503 Service Unavailable", ": too many large requests"),
  INCOMPLETE("408 Request Timeout", ": timed out waiting for the rest of the request"),
  BODY_INCOMPLETE("408 Request Timeout", ": timed out waiting for the rest of the body"),
  HEADER_NAME("400 Bad Request", ": invalid header name"),
  MALFORMED("400 Bad Request", ""),
  EXPECTATION("417 Expectation Failed", "") {
    @Override
    String text(String status, String reason) {
      return "";
    }
  };

  private final String statusLine;
  private final String text;
  private final byte[] encoded;

  HeadRefusal(String status, String reason) {
    this.statusLine = status;
    this.text = text(status, reason);
    String type = text.isEmpty() ? "" : "Content-Type: " + contentType() + "\r\n";
    this.encoded =
        "HTTP/1.1 %s\r\n%sConnection: close\r\nContent-Length: %s\r\n\r\n%s"
            .formatted(status, type, text.length(), text)
            .getBytes(StandardCharsets.US_ASCII);
  }

  String text(String status, String reason) {
    return status + reason;
  }

  /** Returns the whole response in HTTP/1.1. */
  byte[] encoded() {
    return encoded;
  }

  @Override
  public int status() {
    return Integer.parseInt(statusLine, 0, statusLine.indexOf(' '), 10);
  }

  @Override
  public String reason() {
    return statusLine.substring(statusLine.indexOf(' ') + 1);
  }

  @Override
  public void writeHeaders(BiConsumer<String, String> to) {}

  @Override
  public String contentType() {
    return text.isEmpty() ? "" : "text/plain; charset=utf-8";
  }

  @Override
  public ByteBuffer body() {
    return ByteBuffer.wrap(HeadWriter.ascii(text));
  }

  @Override
  public Optional<StreamedBody> stream() {
    return Optional.empty();
  }

  @Override
  public boolean closes() {
    return true;
  }

  @Override
  public void onFinished() {}
}
