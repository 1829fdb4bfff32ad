package io.conclave.ctl.archive.format;

import java.security.SecureRandom;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Locale;

/**
 * The identity of a timeline, which is in the name and in the footer of each of its files.
 *
 * @param number counts the timelines of one directory. In a copy that several archivers have
 *     written, numbers repeat and say nothing about age
 * @param unique 16 random hexadecimal digits; empty if release 1.1.0 began the timeline
 */
public record TimelineId(int number, String unique) implements Comparable<TimelineId> {
  /** Precedes the first timeline of a directory. */
  public static final TimelineId NONE = new TimelineId(0, "");

  private static final Comparator<TimelineId> ORDER =
      Comparator.comparingInt(TimelineId::number).thenComparing(TimelineId::unique);

  public TimelineId next() {
    return new TimelineId(number + 1, HexFormat.of().toHexDigits(new SecureRandom().nextLong()));
  }

  /** Returns the start of the names of the timeline's files. */
  String prefix() {
    return String.format(Locale.ROOT, "%04d%s-", number, suffix());
  }

  private String suffix() {
    return unique.isEmpty() ? "" : "_" + unique;
  }

  @Override
  public int compareTo(TimelineId other) {
    return ORDER.compare(this, other);
  }

  /** Returns the form that messages show and that {@code --timeline} takes. */
  @Override
  public String toString() {
    return number + suffix();
  }
}
