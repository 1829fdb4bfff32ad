package io.conclave.net.wire;

import io.netty.util.concurrent.FastThreadLocal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Locale;
import java.util.function.BiConsumer;

/**
 * A buffer in which the status line and headers of a response are encoded. Each event loop has one,
 * and reuses it for one response at a time.
 */
final class HeadWriter implements BiConsumer<String, String> {
  private static final DateTimeFormatter DATE =
      DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private static final FastThreadLocal<HeadWriter> HERE =
      new FastThreadLocal<>() {
        @Override
        protected HeadWriter initialValue() {
          return new HeadWriter();
        }
      };

  private byte[] bytes = new byte[1 << 10];
  private int length;
  private long dateSecond;
  private String date = "";

  private HeadWriter() {}

  /** Clears this thread's writer, writes the status line, and returns the writer. */
  static HeadWriter begin(int status, String reason) {
    HeadWriter here = HERE.get();
    here.length = 0;
    return status == 200
        ? here.text("HTTP/1.1 200 OK\r\n")
        : here.text("HTTP/1.1 ").number(status).text(" ").text(reason).text("\r\n");
  }

  byte[] bytes() {
    return bytes;
  }

  int length() {
    return length;
  }

  /** Appends a header, or omits it if it contains a control character that could end the line. */
  @Override
  public void accept(String name, String value) {
    int start = length;
    text(name).text(": ").text(value);
    for (int i = start; i < length; i++) {
      if (isControl(bytes[i])) {
        length = start;
        return;
      }
    }
    text("\r\n");
  }

  static boolean isControl(int character) {
    return character >= 0 && character < ' ' && character != '\t';
  }

  /** Returns the value of the Date header. Must be called on an event loop. */
  static String currentDate() {
    return HERE.get().now();
  }

  HeadWriter date() {
    return text("Date: ").text(now()).text("\r\n");
  }

  private String now() {
    long now = System.currentTimeMillis() / 1000;
    if (now != dateSecond) {
      dateSecond = now;
      date = DATE.format(Instant.ofEpochSecond(now));
    }
    return date;
  }

  /** Appends {@code text}, one byte for each character. */
  @SuppressWarnings("deprecation")
  HeadWriter text(String text) {
    int count = text.length();
    ensureCapacity(count);
    text.getBytes(0, count, bytes, length);
    length += count;
    return this;
  }

  HeadWriter number(long number) {
    if (number >= 1000) {
      return text(Long.toString(number));
    }
    ensureCapacity(3);
    int n = (int) number;
    if (n >= 100) {
      bytes[length++] = (byte) ('0' + n / 100);
    }
    if (n >= 10) {
      bytes[length++] = (byte) ('0' + n / 10 % 10);
    }
    bytes[length++] = (byte) ('0' + n % 10);
    return this;
  }

  private void ensureCapacity(int count) {
    if (length + count > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.max(length + count, 2 * bytes.length));
    }
  }

  static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}
