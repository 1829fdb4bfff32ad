package io.conclave.go;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses Go's durations, and also those that begin with days or weeks, which Go lacks. */
public final class TypedDuration {
  private static final Pattern DAYS = Pattern.compile("(\\d{1,6}(?:\\.\\d{1,6})?)([dw])([^+-]*)");

  private TypedDuration() {}

  /**
   * Parses a duration such as {@code 90s}, {@code 7d} or {@code 1d12h}.
   *
   * @throws IllegalArgumentException if {@code text} is not a duration
   */
  public static Duration parse(String text) {
    Matcher days = DAYS.matcher(text);
    if (!days.matches()) {
      return GoText.duration(text);
    }
    Duration unit = Duration.ofDays(days.group(2).equals("w") ? 7 : 1);
    Duration rest = days.group(3).isEmpty() ? Duration.ZERO : GoText.duration(days.group(3));
    return rest.plusMillis(Math.round(Double.parseDouble(days.group(1)) * unit.toMillis()));
  }
}
