package io.conclave.ctl.history;

import io.conclave.ctl.time.LocalZone;
import io.conclave.go.GoText;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A point in the history, as a user names it: a revision or a time. */
public sealed interface Moment {
  /** A revision, which is above 0. */
  record Revision(long number) implements Moment {}

  /** A time that is not in the future. */
  record Time(Instant instant) implements Moment {}

  /**
   * Parses a revision, an RFC 3339 time, a local date or time, or an age such as {@code 10m}.
   *
   * @param now the current time, in the zone of local times
   * @throws IllegalArgumentException with a message for the user
   */
  static Moment parse(String given, ZonedDateTime now) {
    String text = given.strip();
    if (text.matches("0*[1-9]\\d{0,17}")) {
      return new Revision(Long.parseLong(text));
    }
    Instant time;
    try {
      time = text.matches("\\d+[-:].*") ? time(text, now) : now.toInstant().minus(age(text));
    } catch (DateTimeException | IllegalArgumentException | ArithmeticException malformed) {
      throw new IllegalArgumentException(
          ("\"%s\" is neither a revision above 0 nor a time; examples are 1200,"
                  + " 2026-03-01T14:30:00Z, '2026-03-01 14:30', 14:30 and 10m")
              .formatted(TerminalText.line(given)),
          malformed);
    }
    if (time.isAfter(now.toInstant())) {
      throw new IllegalArgumentException(
          "%s is in the future; it is now %s"
              .formatted(format(time, now.getZone()), format(now.toInstant(), now.getZone())));
    }
    return new Time(time);
  }

  /** Parses a duration in Go's syntax, which may begin with days, as in {@code 1d12h}. */
  static Duration duration(String text) {
    Matcher days = Pattern.compile("(\\d{1,6})d(.*)").matcher(text);
    if (!days.matches()) {
      return GoText.duration(text);
    }
    Duration rest = days.group(2).isEmpty() ? Duration.ZERO : GoText.duration(days.group(2));
    return rest.plusDays(Long.parseLong(days.group(1)));
  }

  /** Formats a time as RFC 3339 with milliseconds, which {@link #parse} accepts. */
  static String format(Instant time, ZoneId zone) {
    return LocalZone.format(time, zone);
  }

  private static Duration age(String text) {
    String age = text.replaceFirst("\\s*ago$", "");
    if (!age.matches("-?\\d.*[a-z]")) {
      throw new IllegalArgumentException("an age needs a unit");
    }
    return duration(age.startsWith("-") ? age.substring(1) : age);
  }

  private static Instant time(String given, ZonedDateTime now) {
    String text = given.toUpperCase(Locale.ROOT).replaceFirst(" ", "T");
    if (text.matches("\\d\\d?:[\\d:.]+")) {
      LocalTime time = LocalTime.parse(text.charAt(1) == ':' ? "0" + text : text);
      return now.with(time).toInstant();
    }
    if (!text.contains("T")) {
      return LocalDate.parse(text).atStartOfDay(now.getZone()).toInstant();
    }
    return text.matches(".*T[\\d:.]+")
        ? LocalDateTime.parse(text).atZone(now.getZone()).toInstant()
        : OffsetDateTime.parse(text).toInstant();
  }
}
