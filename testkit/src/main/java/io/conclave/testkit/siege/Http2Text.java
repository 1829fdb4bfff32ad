package io.conclave.testkit.siege;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.Rpc;
import java.nio.charset.StandardCharsets;

/**
 * Builds raw HTTP/2 and gRPC frames for a client that ignores flow control and reads nothing.
 * Frames are strings with one byte per character.
 */
final class Http2Text {
  static final int DATA = 0;
  static final int HEADERS = 1;
  static final int PRIORITY = 2;
  static final int RST_STREAM = 3;
  static final int SETTINGS = 4;
  static final int PING = 6;
  static final int WINDOW_UPDATE = 8;
  static final int CONTINUATION = 9;

  private static final int END_STREAM = 1;
  private static final int END_HEADERS = 4;

  /** The connection preface with empty settings. */
  static final String BEGIN = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0, "");

  /** The connection preface of a client that announces the largest flow control windows. */
  static final String BEGIN_WITHOUT_LIMIT =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
          + frame(SETTINGS, 0, 0, "\0\4\177\377\377\377")
          + frame(WINDOW_UPDATE, 0, 0, "\177\377\0\0");

  /** The largest frame payload that the member accepts. */
  private static final int FRAME_BYTES_MAX = 1 << 14;

  private Http2Text() {}

  static String frame(int type, int flags, int stream, String content) {
    int length = content.length();
    return "%c%c%c%c%c".formatted(length >> 16, length >> 8 & 0xff, length & 0xff, type, flags)
        + number(stream)
        + content;
  }

  /**
   * Returns the frames of a complete unary call.
   *
   * @param number number of the call on its connection, from 0
   */
  static <Q extends Message> String call(int number, Rpc<Q, ?> method, Q request) {
    return open(number, method) + send(number, request, true);
  }

  /** Begins a call whose messages follow. */
  static String open(int number, Rpc<?, ?> method) {
    String fields =
        field(":method", "POST")
            + field(":scheme", "http")
            + field(":path", "/" + method.path())
            + field("content-type", "application/grpc");
    return frame(HEADERS, END_HEADERS, stream(number), fields);
  }

  static String send(int number, Message message, boolean isLast) {
    byte[] encoded = Protobuf.encode(message).unsafeArray();
    String rest = "\0" + number(encoded.length) + new String(encoded, StandardCharsets.ISO_8859_1);
    StringBuilder frames = new StringBuilder();
    while (rest.length() > FRAME_BYTES_MAX) {
      frames.append(frame(DATA, 0, stream(number), rest.substring(0, FRAME_BYTES_MAX)));
      rest = rest.substring(FRAME_BYTES_MAX);
    }
    return frames + frame(DATA, isLast ? END_STREAM : 0, stream(number), rest);
  }

  static int stream(int number) {
    return 2 * number + 1;
  }

  /** Encodes a header as an HPACK literal without indexing. */
  static String field(String name, String value) {
    return "\0%c%s%c%s".formatted(name.length(), name, value.length(), value);
  }

  static Bytes bytes(String text) {
    return Bytes.adopt(text.getBytes(StandardCharsets.ISO_8859_1));
  }

  private static String number(int number) {
    return "%c%c%c%c"
        .formatted(number >>> 24, number >> 16 & 0xff, number >> 8 & 0xff, number & 0xff);
  }
}
