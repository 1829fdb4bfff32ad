package io.conclave.ctl.time;

import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.Year;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.TemporalAdjusters;
import java.time.zone.ZoneOffsetTransition;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The time zone as {@code date} understands it. The JVM reads {@code TZ=GMT+3} with the opposite
 * sign, and replaces a POSIX rule or a path by today's offset.
 */
public final class LocalZone {
  private static final String NAME = "(?:[A-Za-z]{3,}|<[-+\\w]+>)";
  private static final String HOURS = "[-+]?\\d{1,3}(?::\\d\\d){0,2}";
  private static final String RULE = ",M(\\d\\d?\\.[1-5]\\.[0-6](?:/" + HOURS + ")?)";
  private static final Pattern POSIX =
      Pattern.compile(NAME + "(" + HOURS + ")(?:" + NAME + "(" + HOURS + ")?" + RULE + RULE + ")?");
  private static final DateTimeFormatter RFC_3339 =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSXXX", Locale.ROOT);
  private static final Optional<ZoneId> ZONE = ofProcess();

  private LocalZone() {}

  /** Returns the zone of printed times, which always show their offset. */
  public static ZoneId forOutput() {
    return ZONE.orElse(ZoneOffset.UTC);
  }

  /** Returns the zone of typed times, or empty if {@code TZ} is not understood. */
  public static Optional<ZoneId> forInput() {
    return ZONE;
  }

  /** Formats a local time as RFC 3339 with milliseconds. */
  public static String format(Instant time) {
    return format(time, forOutput());
  }

  /** Formats a time as RFC 3339 with milliseconds. */
  public static String format(Instant time, ZoneId zone) {
    return RFC_3339.format(time.atZone(zone));
  }

  private static Optional<ZoneId> ofProcess() {
    String variable = System.getenv("TZ");
    return variable == null || ZoneId.getAvailableZoneIds().contains(variable)
        ? Optional.of(ZoneId.systemDefault())
        : parse(variable, Year.now(ZoneOffset.UTC).getValue());
  }

  /** Reads a value of {@code TZ}. A rule becomes a region that obeys it this year and the last. */
  static Optional<ZoneId> parse(String variable, int year) {
    String text = variable.replaceFirst("^:", "");
    try {
      Matcher posix = POSIX.matcher(text);
      if (posix.matches()) {
        return ofPosix(posix, year);
      }
      if (text.startsWith("/") && !text.contains("/zoneinfo/")) {
        text = Path.of(text).toRealPath().toString();
      }
      String region = text.replaceFirst("^(.*/zoneinfo/)?(posix/)?", "");
      return Optional.of(region.isEmpty() ? ZoneOffset.UTC : ZoneId.of(region));
    } catch (IOException | InvalidPathException | DateTimeException unknown) {
      return Optional.empty();
    }
  }

  private static Optional<ZoneId> ofPosix(Matcher posix, int year) {
    ZoneOffset winter = ZoneOffset.ofTotalSeconds(-seconds(posix.group(1)));
    ZoneOffset summer =
        ZoneOffset.ofTotalSeconds(
            posix.group(2) == null ? winter.getTotalSeconds() + 3600 : -seconds(posix.group(2)));
    if (posix.group(3) == null || summer.equals(winter)) {
      return Optional.of(winter);
    }
    List<ZoneOffsetTransition> shifts = new ArrayList<>();
    for (int each = year - 1; each <= year; each++) {
      shifts.add(ZoneOffsetTransition.of(timeOf(posix.group(3), each), winter, summer));
      shifts.add(ZoneOffsetTransition.of(timeOf(posix.group(4), each), summer, winter));
    }
    return ZoneId.getAvailableZoneIds().stream()
        .sorted()
        .map(ZoneId::of)
        .filter(zone -> shifts.stream().allMatch(shift -> has(zone, shift)))
        .findFirst();
  }

  private static boolean has(ZoneId zone, ZoneOffsetTransition shift) {
    return shift.equals(zone.getRules().nextTransition(shift.getInstant().minusSeconds(1)));
  }

  /** Evaluates {@code MONTH.WEEK.DAY[/TIME]}, where week 5 is the last and day 0 is Sunday. */
  private static LocalDateTime timeOf(String rule, int year) {
    String[] parts = rule.split("[./]", -1);
    int week = Integer.parseInt(parts[1]);
    DayOfWeek day = DayOfWeek.SUNDAY.plus(Integer.parseInt(parts[2]));
    return LocalDate.of(year, Integer.parseInt(parts[0]), 1)
        .with(TemporalAdjusters.dayOfWeekInMonth(week == 5 ? -1 : week, day))
        .atStartOfDay()
        .plusSeconds(seconds(parts.length > 3 ? parts[3] : "2"));
  }

  private static int seconds(String hours) {
    int total = 0;
    int unit = 3600;
    for (String part : hours.split(":", -1)) {
      total += unit * Math.abs(Integer.parseInt(part));
      unit /= 60;
    }
    return hours.startsWith("-") ? -total : total;
  }
}
