package io.conclave.json;

import io.conclave.base.Bytes;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.math.BigDecimal;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.function.Consumer;
import org.apache.pekko.util.ByteString;

/**
 * A growing buffer that JSON is written into. Strings come as raw bytes and are escaped as Go's
 * encoder does it, with every byte of invalid UTF-8 as {@code \}{@code ufffd} (spec v2-keys §6).
 */
public final class JsonBytes {
  private static final String HEX = "0123456789abcdef";
  private static final Bytes REPLACEMENT = Bytes.utf8("\\ufffd");
  private static final Bytes LINE_SEPARATOR = Bytes.utf8("\\u2028");
  private static final Bytes PARAGRAPH_SEPARATOR = Bytes.utf8("\\u2029");

  private static final VarHandle EIGHT_BYTES =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());

  /** Multiplying a byte by this constant repeats it in all eight bytes of a long. */
  private static final long EACH = 0x0101010101010101L;

  /** For each ASCII byte, whether it is written unescaped inside a string. */
  private static final boolean[] LITERAL = new boolean[128];

  static {
    for (int b = 0x20; b < 128; b++) {
      LITERAL[b] = "\"\\<>&".indexOf(b) < 0;
    }
  }

  private byte[] buffer;
  private int length;

  /** Receives the content whenever the buffer is full; null if the buffer grows instead. */
  private final Consumer<Bytes> piecesOrNull;

  public JsonBytes(int bytesExpected) {
    this(bytesExpected, null);
  }

  /**
   * Creates a buffer that passes its content on instead of growing. {@link #drain} gets the rest.
   */
  public JsonBytes(int pieceBytes, Consumer<Bytes> pieces) {
    buffer = new byte[pieceBytes];
    piecesOrNull = pieces;
  }

  /** Writes bytes as they are. */
  public JsonBytes raw(Bytes bytes) {
    return raw(bytes.unsafeWholeArray(), bytes.start(), bytes.start() + bytes.length());
  }

  /** Writes text as it is. */
  public JsonBytes raw(String text) {
    return raw(Bytes.utf8(text));
  }

  public JsonBytes raw(char asciiCharacter) {
    ensure(1);
    buffer[length++] = (byte) asciiCharacter;
    return this;
  }

  public JsonBytes number(long number) {
    if (number < 0) {
      return raw(Long.toString(number));
    }
    return padded(number, digits(number));
  }

  /** Writes a finite {@code number} in its shortest decimal form, without an exponent. */
  public JsonBytes number(double number) {
    return raw(new BigDecimal(Double.toString(number)).stripTrailingZeros().toPlainString());
  }

  /** Writes a non-negative {@code number}, padded with leading zeros to {@code digits} digits. */
  public JsonBytes padded(long number, int digits) {
    ensure(digits);
    long rest = number;
    for (int at = length + digits - 1; at >= length; at--) {
      buffer[at] = (byte) ('0' + rest % 10);
      rest /= 10;
    }
    length += digits;
    return this;
  }

  /** Writes a string in quotes. */
  public JsonBytes string(String text) {
    return raw('"').escaped(Bytes.utf8(text)).raw('"');
  }

  /** Writes the inside of a string, without the quotes. */
  public JsonBytes escaped(Bytes text) {
    byte[] source = text.unsafeWholeArray();
    int at = text.start();
    int limit = at + text.length();
    ensure(piecesOrNull == null ? text.length() : 0);
    while (at < limit) {
      int end = literalEnd(source, at, limit);
      raw(source, at, end);
      at = end < limit ? escapeOne(source, end, limit) : end;
    }
    return this;
  }

  /** Returns the number of bytes that {@link #escaped} would write for {@code text}. */
  public static long escapedLength(Bytes text) {
    byte[] source = text.unsafeWholeArray();
    int at = text.start();
    int limit = at + text.length();
    long length = 0;
    while (at < limit) {
      int end = literalEnd(source, at, limit);
      length += end - at;
      at = end;
      if (end < limit) {
        int size = source[end] >= 0 ? 1 : sequenceLength(source, end, limit);
        length += escapedLength(source, end, size);
        at += Math.max(1, size);
      }
    }
    return length;
  }

  private static int escapedLength(byte[] source, int at, int size) {
    boolean pair = source[at] >= 0 && "\"\\\n\r\t".indexOf(source[at]) >= 0;
    boolean separator =
        size == 3
            && source[at] == (byte) 0xe2
            && source[at + 1] == (byte) 0x80
            && (source[at + 2] & 0xfe) == 0xa8;
    return pair ? 2 : size > 1 && !separator ? size : REPLACEMENT.length();
  }

  /** The number of bytes written. */
  public int length() {
    return length;
  }

  /** Returns a copy of the written bytes, and empties the buffer. */
  public Bytes drain() {
    Bytes written = Bytes.adopt(Arrays.copyOf(buffer, length));
    length = 0;
    return written;
  }

  /** Returns the written bytes without copying them. The buffer must not be used afterwards. */
  public ByteString toByteString() {
    return ByteString.fromArrayUnsafe(buffer, 0, length);
  }

  private JsonBytes raw(byte[] source, int from, int to) {
    for (int at = from; at < to; ) {
      int count = piecesOrNull == null ? to - at : Math.min(to - at, buffer.length);
      ensure(count);
      System.arraycopy(source, at, buffer, length, count);
      length += count;
      at += count;
    }
    return this;
  }

  private static int literalEnd(byte[] source, int from, int limit) {
    int end = from;
    while (end + Long.BYTES <= limit && isLiteral((long) EIGHT_BYTES.get(source, end))) {
      end += Long.BYTES;
    }
    while (end < limit && source[end] >= 0 && LITERAL[source[end]]) {
      end++;
    }
    return end;
  }

  /**
   * Whether all eight bytes are {@link #LITERAL}. This is several times as fast as checking each
   * one. If all are ASCII, each sum can set the highest bit of a byte, but never carries into the
   * next byte.
   */
  private static boolean isLiteral(long bytes) {
    long printable = bytes + 0x60 * EACH;
    long noQuoteOrAmpersand = ((bytes | 0x04 * EACH) ^ 0x26 * EACH) + 0x7f * EACH;
    long noAngle = ((bytes | 0x02 * EACH) ^ 0x3e * EACH) + 0x7f * EACH;
    long noBackslash = (bytes ^ 0x5c * EACH) + 0x7f * EACH;
    long all = ~bytes & printable & noQuoteOrAmpersand & noAngle & noBackslash;
    return (all & 0x80 * EACH) == 0x80 * EACH;
  }

  /**
   * Writes the character at {@code at}, which is not literal ASCII, and returns the index of the
   * next one.
   */
  private int escapeOne(byte[] source, int at, int limit) {
    byte first = source[at];
    if (first >= 0) {
      escapeAscii(first);
      return at + 1;
    }
    int size = sequenceLength(source, at, limit);
    if (size == 0) {
      raw(REPLACEMENT);
      return at + 1;
    }
    if (size == 3 && first == (byte) 0xe2 && source[at + 1] == (byte) 0x80) {
      if (source[at + 2] == (byte) 0xa8) {
        raw(LINE_SEPARATOR);
        return at + 3;
      }
      if (source[at + 2] == (byte) 0xa9) {
        raw(PARAGRAPH_SEPARATOR);
        return at + 3;
      }
    }
    raw(source, at, at + size);
    return at + size;
  }

  private void escapeAscii(byte b) {
    raw('\\');
    switch (b) {
      case '"', '\\' -> raw((char) b);
      case '\n' -> raw('n');
      case '\r' -> raw('r');
      case '\t' -> raw('t');
      default -> {
        ensure(5);
        buffer[length++] = 'u';
        buffer[length++] = '0';
        buffer[length++] = '0';
        buffer[length++] = (byte) HEX.charAt(b >> 4);
        buffer[length++] = (byte) HEX.charAt(b & 15);
      }
    }
  }

  private static int digits(long number) {
    int digits = 1;
    for (long rest = number / 10; rest > 0; rest /= 10) {
      digits++;
    }
    return digits;
  }

  private void ensure(int more) {
    if (buffer.length - length >= more) {
      return;
    }
    if (piecesOrNull != null) {
      piecesOrNull.accept(drain());
    } else {
      buffer = Arrays.copyOf(buffer, Math.max(buffer.length * 2, length + more));
    }
  }

  /**
   * Returns the length of the valid multi-byte character that begins at {@code at}, or 0 if there
   * is none. Called only for non-ASCII bytes. RFC 3629: no overlong forms, no surrogates, at most
   * U+10FFFF.
   */
  private static int sequenceLength(byte[] text, int at, int limit) {
    int first = text[at] & 0xff;
    if (first < 0xc2 || first > 0xf4) {
      return 0;
    }
    int size = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    if (at + size > limit || !isSecond(first, text[at + 1] & 0xff)) {
      return 0;
    }
    for (int i = at + 2; i < at + size; i++) {
      if ((text[i] & 0xc0) != 0x80) {
        return 0;
      }
    }
    return size;
  }

  private static boolean isSecond(int first, int second) {
    int lowest = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
    int highest = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
    return second >= lowest && second <= highest;
  }
}
