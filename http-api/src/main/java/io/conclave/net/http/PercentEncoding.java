package io.conclave.net.http;

import static java.util.HexFormat.fromHexDigit;
import static java.util.HexFormat.isHexDigit;

import io.conclave.base.Bytes;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;

/** Percent-encoding (RFC 3986) of raw bytes, whatever they mean in UTF-8. */
public final class PercentEncoding {
  /** The characters, besides letters and digits, that Go leaves unescaped in paths. */
  public static final String LITERAL_IN_PATHS = "-_.~/$&+,:;=@";

  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private PercentEncoding() {}

  /**
   * @param literal the characters, besides letters and digits, that are left unescaped
   */
  public static String encode(Bytes text, String literal) {
    var encoded = new StringBuilder(text.length() + 16);
    for (byte b : text.unsafeArray()) {
      boolean plain = b >= '0' && b <= '9' || b >= 'A' && b <= 'Z' || b >= 'a' && b <= 'z';
      if (plain || literal.indexOf(b) >= 0) {
        encoded.append((char) b);
      } else {
        HEX.toHexDigits(encoded.append('%'), b);
      }
    }
    return encoded.toString();
  }

  /**
   * Decodes the bytes from {@code from} (inclusive) to {@code to} (exclusive); empty if an escape
   * is not two hex digits.
   *
   * @param plusIsSpace true in queries and forms, false in paths
   */
  public static Optional<Bytes> decode(Bytes text, int from, int to, boolean plusIsSpace) {
    if (!isEncoded(text, from, to, plusIsSpace)) {
      return Optional.of(text.slice(from, to));
    }
    byte[] decoded = new byte[to - from];
    int length = 0;
    for (int i = from; i < to; i++) {
      byte b = text.at(i);
      if (b == '%') {
        if (!isEscape(text, i, to)) {
          return Optional.empty();
        }
        b = (byte) (fromHexDigit(text.at(i + 1)) << 4 | fromHexDigit(text.at(i + 2)));
        i += 2;
      } else if (b == '+' && plusIsSpace) {
        b = ' ';
      }
      decoded[length++] = b;
    }
    return Optional.of(Bytes.adopt(Arrays.copyOf(decoded, length)));
  }

  /**
   * Returns the first invalid escape (at most three bytes) of a text that {@link #decode} refused.
   */
  public static Bytes badEscape(Bytes text, int from, int to) {
    for (int i = from; i < to; i++) {
      if (text.at(i) == '%') {
        if (!isEscape(text, i, to)) {
          return text.slice(i, Math.min(i + 3, to));
        }
        i += 2;
      }
    }
    return Bytes.EMPTY;
  }

  private static boolean isEncoded(Bytes text, int from, int to, boolean plusIsSpace) {
    for (int i = from; i < to; i++) {
      byte b = text.at(i);
      if (b == '%' || (b == '+' && plusIsSpace)) {
        return true;
      }
    }
    return false;
  }

  private static boolean isEscape(Bytes text, int at, int to) {
    return at + 2 < to && isHexDigit(text.at(at + 1)) && isHexDigit(text.at(at + 2));
  }
}
