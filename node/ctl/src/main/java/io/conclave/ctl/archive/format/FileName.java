package io.conclave.ctl.archive.format;

import io.conclave.ctl.archive.store.ArchiveNames;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;

/**
 * The name of a file in an archive. The names alone tell which revisions the archive has.
 *
 * @param revision the first revision of a segment, or the only one of another file
 * @param last the last revision of a segment, or the only one of another file
 * @param time is not part of a segment's name
 */
public record FileName(Kind kind, TimelineId timeline, long revision, long last, Instant time) {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /** Sorts by revision. A merged segment precedes the segments that it contains. */
  public static final Comparator<FileName> ORDER =
      Comparator.comparingLong(FileName::revision)
          .thenComparingLong(name -> -name.last)
          .thenComparing(FileName::time)
          .thenComparing(FileName::kind);

  /** The extensions. */
  public enum Kind {
    /** A base. */
    DB,
    /** The {@link BaseInfo} of the base with the same name. */
    INFO,
    /** A base that is being added or pruned. The files that depend on it may be incomplete. */
    PART,
    /** A segment that replaces several others. */
    MERGED,
    /** A segment with the changes of a few seconds. */
    CHANGES,
    /** An empty file, which says that the cluster had no higher revision at its time. */
    MARK;

    /** Whether a restore reads such a file, which is therefore never empty. */
    public boolean hasContent() {
      return this != PART && this != MARK;
    }

    public boolean isSegment() {
      return this == MERGED || this == CHANGES;
    }
  }

  public static FileName segment(TimelineId timeline, long first, long last) {
    return new FileName(Kind.CHANGES, timeline, first, last, Instant.EPOCH);
  }

  public static FileName at(Kind kind, TimelineId timeline, long revision, Instant time) {
    return new FileName(
        kind, timeline, revision, revision, Instant.ofEpochMilli(time.toEpochMilli()));
  }

  /** Returns empty for the files of other programs. */
  public static Optional<FileName> parse(String text) {
    Matcher parts = ArchiveNames.TIMELINE_FILE.matcher(text);
    if (!parts.matches()) {
      return Optional.empty();
    }
    try {
      Kind kind = Kind.valueOf(parts.group(5).toUpperCase(Locale.ROOT));
      var timeline =
          new TimelineId(
              Integer.parseInt(parts.group(1)), Objects.requireNonNullElse(parts.group(2), ""));
      long revision = Long.parseLong(parts.group(3));
      return Optional.of(
          kind.isSegment()
              ? segment(timeline, revision, Long.parseLong(parts.group(4))).as(kind)
              : at(kind, timeline, revision, TIME.parse(parts.group(4), Instant::from)));
    } catch (IllegalArgumentException | DateTimeException foreign) {
      return Optional.empty();
    }
  }

  public FileName as(Kind other) {
    return new FileName(other, timeline, revision, last, time);
  }

  public String text() {
    String end = kind.isSegment() ? String.format(Locale.ROOT, "%012d", last) : TIME.format(time);
    return String.format(
        Locale.ROOT,
        "%s%012d-%s.%s",
        timeline.prefix(),
        revision,
        end,
        kind.name().toLowerCase(Locale.ROOT));
  }

  /** Whether no restore needs this file if its timeline begins at {@code base}. */
  public boolean precedes(FileName base) {
    return switch (kind) {
      case CHANGES, MERGED -> last <= base.revision;
      case MARK -> revision < base.revision;
      case DB, INFO, PART -> ORDER.compare(this, base) < 0;
    };
  }
}
