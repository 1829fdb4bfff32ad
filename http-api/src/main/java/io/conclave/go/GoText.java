package io.conclave.go;

import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/**
 * Parses and formats booleans, integers and durations by the rules of Go's library, as etcd does.
 */
public final class GoText {
  private static final long NANOS_A_SECOND = 1_000_000_000;
  private static final long NANOS_A_MILLI = 1_000_000;
  private static final long NANOS_A_MICRO = 1_000;

  private GoText() {}

  /** Parses a boolean. Returns empty if {@code text} is not one. */
  public static Optional<Boolean> bool(String text) {
    return switch (text) {
      case "1", "t", "T", "true", "TRUE", "True" -> Optional.of(true);
      case "0", "f", "F", "false", "FALSE", "False" -> Optional.of(false);
      default -> Optional.empty();
    };
  }

  /**
   * Parses an integer: decimal, or with the prefix {@code 0x}, {@code 0b}, {@code 0o} or {@code 0}.
   *
   * @throws NumberFormatException if {@code text} is not an integer, or is out of range
   */
  public static long number(String text) {
    boolean negative = text.startsWith("-");
    String digits = text.substring(negative || text.startsWith("+") ? 1 : 0);
    digits = digits.toLowerCase(Locale.ROOT);
    int radix =
        digits.startsWith("0x") ? 16 : digits.startsWith("0b") ? 2 : digits.matches("0.+") ? 8 : 10;
    digits = digits.substring(digits.matches("0[xbo].*") ? 2 : 0);
    if (digits.startsWith("+") || digits.startsWith("-")) {
      throw new NumberFormatException(text);
    }
    return Long.parseLong(negative ? "-" + digits : digits, radix);
  }

  /**
   * Parses a duration such as {@code 1h2m3.5s}. Only zero may omit the unit.
   *
   * @throws IllegalArgumentException if {@code text} is not a duration
   */
  public static Duration duration(String text) {
    boolean negative = text.startsWith("-");
    String rest = negative || text.startsWith("+") ? text.substring(1) : text;
    double nanos = 0;
    int at = 0;
    while (at < rest.length() && !rest.equals("0")) {
      int unit = at;
      while (unit < rest.length() && "0123456789.".indexOf(rest.charAt(unit)) >= 0) {
        unit++;
      }
      int end = unit;
      while (end < rest.length() && "0123456789.".indexOf(rest.charAt(end)) < 0) {
        end++;
      }
      nanos += Double.parseDouble(rest.substring(at, unit)) * nanos(rest.substring(unit, end));
      at = end;
    }
    if (rest.isEmpty()) {
      throw new IllegalArgumentException(text);
    }
    return Duration.ofNanos((long) (negative ? -nanos : nanos));
  }

  private static double nanos(String unit) {
    return switch (unit) {
      case "ns" -> 1;
      case "us", "µs", "μs" -> 1e3;
      case "ms" -> 1e6;
      case "s" -> 1e9;
      case "m" -> 60e9;
      case "h" -> 3600e9;
      default -> throw new IllegalArgumentException(unit);
    };
  }

  /**
   * Formats a duration: {@code 2.059237857s}, {@code 1m3.2s}, {@code 1h0m2s}.
   *
   * @param duration the duration; a negative one, as after a clock was set back, counts as zero
   */
  public static String text(Duration duration) {
    long nanos = Math.max(0, duration.toNanos());
    if (nanos == 0) {
      return "0s";
    }
    if (nanos < NANOS_A_MICRO) {
      return nanos + "ns";
    }
    if (nanos < NANOS_A_MILLI) {
      return decimal(nanos, NANOS_A_MICRO) + "µs";
    }
    if (nanos < NANOS_A_SECOND) {
      return decimal(nanos, NANOS_A_MILLI) + "ms";
    }
    long minutes = nanos / NANOS_A_SECOND / 60;
    String seconds = decimal(nanos - minutes * 60 * NANOS_A_SECOND, NANOS_A_SECOND) + "s";
    if (minutes == 0) {
      return seconds;
    }
    String rest = minutes % 60 + "m" + seconds;
    return minutes < 60 ? rest : minutes / 60 + "h" + rest;
  }

  /** Divides by a power of ten. Initializing {@code BigDecimal} would slow down a probe. */
  private static String decimal(long nanos, long unit) {
    String fraction = Long.toString(unit + nanos % unit).substring(1).replaceFirst("0+$", "");
    return nanos / unit + (fraction.isEmpty() ? "" : "." + fraction);
  }
}
