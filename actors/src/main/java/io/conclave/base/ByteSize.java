package io.conclave.base;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the sizes that users type, and formats those that Conclave's own displays show. */
public final class ByteSize {
  private static final Pattern SIZE =
      Pattern.compile("(?i)(\\d{1,19}(?:\\.\\d{1,19})?(?:e\\+?\\d{1,2})?) ?(?:([KMGT])(I)?)?B?");
  private static final List<String> UNITS = List.of("B", "KiB", "MiB", "GiB", "TiB");

  private ByteSize() {}

  /**
   * Parses a number of bytes, which may have a decimal unit such as {@code GB} or a binary one such
   * as {@code GiB}. Returns empty if the text is malformed, a fraction of bytes, or too large.
   */
  public static OptionalLong parse(String text) {
    Matcher size = SIZE.matcher(text);
    if (!size.matches()) {
      return OptionalLong.empty();
    }
    int power =
        size.group(2) == null ? 0 : "KMGT".indexOf(size.group(2).toUpperCase(Locale.ROOT)) + 1;
    var number = new BigDecimal(size.group(1));
    BigInteger bytes =
        number
            .multiply(BigDecimal.valueOf(size.group(3) == null ? 1000 : 1024).pow(power))
            .toBigInteger();
    return (power > 0 || number.scale() <= 0) && bytes.bitLength() < Long.SIZE
        ? OptionalLong.of(bytes.longValue())
        : OptionalLong.empty();
  }

  /** Formats a size in binary units, as in {@code 512 B}, {@code 1.5 KiB} and {@code 500 MiB}. */
  public static String format(long bytes) {
    double number = (double) bytes;
    int unit = 0;
    for (; number >= 1024 && unit < UNITS.size() - 1; unit++) {
      number /= 1024;
    }
    return String.format(
        Locale.ROOT, unit > 0 && number < 99.95 ? "%.1f %s" : "%.0f %s", number, UNITS.get(unit));
  }
}
