package io.conclave.net.wire;

import io.conclave.raft.core.Sizes;
import java.nio.charset.StandardCharsets;

/**
 * The reasons for rejecting a request at the HTTP level, each with its pre-encoded error response.
 * The connection is closed after that response.
 */
enum HeadRefusal {
  HEAD_TOO_LARGE(
      "431 Request Header Fields Too Large",
      ": the request line and headers have more than " + Sizes.HEAD_MAX + " bytes"),
  VALUE_TOO_LONG(
      "431 Request Header Fields Too Large",
      ": Authorization, Content-Type, Origin or X-Forwarded-For is too long"),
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

  private final byte[] response;

  HeadRefusal(String status, String reason) {
    String text = text(status, reason);
    String type = text.isEmpty() ? "" : "Content-Type: text/plain; charset=utf-8\r\n";
    this.response =
        "HTTP/1.1 %s\r\n%sConnection: close\r\nContent-Length: %s\r\n\r\n%s"
            .formatted(status, type, text.length(), text)
            .getBytes(StandardCharsets.US_ASCII);
  }

  String text(String status, String reason) {
    return status + reason;
  }

  byte[] response() {
    return response;
  }
}
