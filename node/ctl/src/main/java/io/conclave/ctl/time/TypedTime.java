package io.conclave.ctl.time;

import io.conclave.go.TypedDuration;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A time as a user has typed it, which names a whole day, minute, second or fraction.
 *
 * @param last the last millisecond of that unit; for an age, the same as {@code first}
 */
public record TypedTime(Instant first, Instant last) {
  private static final int LENGTH_MAX = 100;
  private static final Pattern CALENDAR =
      Pattern.compile(
          "(?i)(?<date>today|yesterday|\\d{4}-\\d\\d?-\\d\\d?(?!\\d))?(?:(?:T|"
              + " |^)(?<clock>\\d\\d?:\\d\\d(?<second>:\\d\\d(?:[.,](?<fraction>\\d{1,9}))?)?))?(?:"
              + " ?(?:(?<utc>Z|UTC|GMT)|(?<offset>[-+]\\d\\d(?::?\\d\\d){0,2})(?: [a-z]{3,5})?)|"
              + " (?<region>[a-z]+/[-+/\\w]+))?");

  /**
   * Parses a date, a time or an age, or returns empty if the text is none of these.
   *
   * @param local the zone of a time that names none, if it is known
   * @throws IllegalArgumentException if the text can mean several times
   */
  public static Optional<TypedTime> parse(String given, Instant now, Optional<ZoneId> local) {
    if (given.length() > LENGTH_MAX) {
      return Optional.empty();
    }
    // The names of an archive's files have times without separators.
    String text =
        given
            .strip()
            .replaceAll("\\s+", " ")
            .replaceFirst(
                "^(\\d{4})(\\d\\d)(\\d\\d)[Tt](\\d\\d)(\\d\\d)(\\d\\d)", "$1-$2-$3T$4:$5:$6");
    Matcher parts = CALENDAR.matcher(text);
    try {
      return parts.matches() && (parts.group("date") != null || parts.group("clock") != null)
          ? Optional.of(ofCalendar(parts, now, zone(parts, local)))
          : age(text).map(now::minus).map(time -> new TypedTime(time, time));
    } catch (DateTimeException | ArithmeticException malformed) {
      return Optional.empty();
    }
  }

  private static Optional<Duration> age(String text) {
    if (text.equalsIgnoreCase("now")) {
      return Optional.of(Duration.ZERO);
    }
    String age =
        Pattern.compile("(?i)(?<=\\d) ?(week|day|hour|hr|minute|min|second|sec)s?(?![a-z])")
            .matcher(text.replaceAll("(?i)^-| ?ago$", "").replaceFirst("(?i)^an? ", "1 "))
            .replaceAll(unit -> unit.group(1).substring(0, 1).toLowerCase(Locale.ROOT))
            .replaceAll("(?<=\\d) (?=[a-z])|(?<=[a-z]) (?=\\d)", "");

    try {
      return age.matches("\\d.*[a-z]") ? Optional.of(TypedDuration.parse(age)) : Optional.empty();
    } catch (IllegalArgumentException malformed) {
      return Optional.empty();
    }
  }

  private static ZoneId zone(Matcher parts, Optional<ZoneId> local) {
    if (parts.group("utc") != null) {
      return ZoneOffset.UTC;
    }
    return Optional.ofNullable(parts.group("offset"))
        .or(() -> Optional.ofNullable(parts.group("region")))
        .map(ZoneId::of)
        .or(() -> local)
        .orElseThrow(() ->
            new IllegalArgumentException(
                "the variable TZ names no known time zone; set it to one such as Europe/Berlin,"
                    + " or add UTC or an offset such as +01:00 to the time"));
  }

  private static TypedTime ofCalendar(Matcher parts, Instant now, ZoneId zone) {
    String day = parts.group("date") == null ? "today" : parts.group("date");
    LocalDate date =
        switch (day.toLowerCase(Locale.ROOT)) {
          case "today" -> LocalDate.ofInstant(now, zone);
          case "yesterday" -> LocalDate.ofInstant(now, zone).minusDays(1);
          default -> LocalDate.parse(day.replaceAll("-(\\d)\\b", "-0$1"));
        };
    String clock = parts.group("clock");
    if (clock == null) {
      return new TypedTime(
          date.atStartOfDay(zone).toInstant(),
          date.plusDays(1).atStartOfDay(zone).toInstant().minusMillis(1));
    }
    LocalTime time = LocalTime.parse(clock.replaceFirst("^\\d:", "0$0").replace(',', '.'));
    Instant first = onlyInstant(date.atTime(time), zone);
    long unitMillis = parts.group("second") == null ? 60_000 : 1000;
    int digits = parts.group("fraction") == null ? 0 : parts.group("fraction").length();
    for (; digits > 0 && unitMillis > 1; digits--) {
      unitMillis /= 10;
    }
    return new TypedTime(first, first.plusMillis(unitMillis - 1));
  }

  private static Instant onlyInstant(LocalDateTime time, ZoneId zone) {
    ZoneOffsetTransition shift = zone.getRules().getTransition(time);
    if (shift != null) {
      throw new IllegalArgumentException(
          ("%s is ambiguous, because the clocks %s it for daylight saving; give %s, %s or a"
                  + " revision")
              .formatted(
                  time,
                  shift.isGap() ? "skipped" : "repeated",
                  time.atOffset(shift.getOffsetBefore()),
                  time.atOffset(shift.getOffsetAfter())));
    }
    return time.atZone(zone).toInstant();
  }
}
