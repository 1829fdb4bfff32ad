package io.conclave.net.wire;

import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** The request headers that the server interprets. {@link HeadReader} skips all others. */
public enum Header {
  HOST("Host"),
  CONNECTION("Connection"),
  CONTENT_LENGTH("Content-Length"),
  TRANSFER_ENCODING("Transfer-Encoding"),
  EXPECT("Expect"),
  CONTENT_TYPE("Content-Type"),
  ORIGIN("Origin"),
  FORWARDED_FOR("X-Forwarded-For"),
  AUTHORIZATION("Authorization"),
  METADATA_AUTHORIZATION("Grpc-Metadata-Authorization"),
  METADATA_TOKEN("Grpc-Metadata-Token"),
  METADATA_HAS_LEADER("Grpc-Metadata-Hasleader"),

  /** Routes see this header only for the target {@code /}, so other requests don't pay for it. */
  ACCEPT("Accept"),

  /** Routes see this header only for v2's keys, and only if it is the default one of Go. */
  GO_USER_AGENT("User-Agent"),

  /** Routes see this header only in the handshake of a WebSocket. */
  UPGRADE("Upgrade"),
  WEBSOCKET_KEY("Sec-WebSocket-Key"),
  WEBSOCKET_VERSION("Sec-WebSocket-Version"),
  WEBSOCKET_PROTOCOL("Sec-WebSocket-Protocol");

  private static final Header[] ALL = values();
  private static final boolean[] TOKEN = new boolean[128];

  static {
    for (int c = ' ' + 1; c < 0x7f; c++) {
      TOKEN[c] = "\"(),/:;<=>?@[\\]{}".indexOf(c) < 0;
    }
  }

  private final String title;
  private final byte[] lowerCase;

  Header(String title) {
    this.title = title;
    this.lowerCase = title.toLowerCase(java.util.Locale.ROOT).getBytes(StandardCharsets.US_ASCII);
  }

  public String title() {
    return title;
  }

  static Optional<Header> named(byte[] text, int from, int to) {
    for (Header header : ALL) {
      if (header.lowerCase.length == to - from && header.isAt(text, from)) {
        return Optional.of(header);
      }
    }
    return Optional.empty();
  }

  private boolean isAt(byte[] text, int from) {
    for (int i = 0; i < lowerCase.length; i++) {
      if ((text[from + i] | 0x20) != lowerCase[i]) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether {@code b} may occur in a header name or a method (RFC 9110 §5.6.2). */
  static boolean isToken(byte b) {
    return b >= 0 && TOKEN[b];
  }
}
