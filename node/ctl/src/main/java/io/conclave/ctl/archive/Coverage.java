package io.conclave.ctl.archive;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * The moments for which an archive has files. They follow from the names, so only {@code archive
 * verify} finds altered contents.
 *
 * @param periods at least one, in the order of the timelines
 * @param missing a line for each run of revisions whose files are lost
 */
public record Coverage(List<Period> periods, List<Gap> gaps, List<String> missing) {
  /** The revisions {@code first} to {@code last}, each of which can be restored. */
  public record Period(Timeline timeline, long first, long last, Instant from, Instant until) {}

  /** The time between two periods. */
  public record Gap(Instant from, Instant until, String reason) {}

  public static Coverage of(Archive archive) throws IOException {
    List<Period> periods = new ArrayList<>();
    List<String> missing = new ArrayList<>();
    for (Timeline timeline : archive.timelines()) {
      periods.addAll(periodsOf(timeline, archive.credibleEnd(timeline)));
      Listing files = timeline.listing();
      long marked =
          files.all(FileName.Kind.MARK).stream()
              .mapToLong(FileName::revision)
              .reduce(timeline.last(), Math::max);
      files
          .missing(timeline.first() + 1, marked)
          .forEach(
              hole -> missing.add(files.source().withLocation(String.valueOf(hole.getMessage()))));
    }
    return new Coverage(List.copyOf(periods), gapsBetween(periods), List.copyOf(missing));
  }

  /** A lost segment ends a period, and the next base begins another. */
  private static List<Period> periodsOf(Timeline timeline, Instant end) throws IOException {
    List<FileName> segments = timeline.listing().segments();
    List<Period> periods = new ArrayList<>();
    for (Base base : timeline.bases()) {
      if (!periods.isEmpty() && base.revision() <= periods.getLast().last) {
        continue;
      }
      long last = base.revision();
      for (FileName segment : segments) {
        if (segment.revision() <= last + 1) {
          last = Math.max(last, segment.last());
        }
      }
      Instant until = last == timeline.last() ? end : timeOf(timeline, last);
      periods.add(new Period(timeline, base.revision(), last, base.time(), until));
    }
    return periods;
  }

  private static Instant timeOf(Timeline timeline, long revision) throws IOException {
    List<Instant> times = new ArrayList<>(List.of(timeline.baseAt(revision).time()));
    try {
      timeline.read(
          Query.all(revision, revision),
          entry -> {
            times.add(Instant.ofEpochMilli(entry.change().time()));
            return false;
          });
    } catch (DamagedArchive damaged) {
      // The period reaches at least to its newest base.
    }
    return Collections.max(times);
  }

  /** Periods overlap if two archivers share a target. */
  private static List<Gap> gapsBetween(List<Period> periods) {
    List<Period> byTime = periods.stream().sorted(Comparator.comparing(Period::from)).toList();
    List<Gap> gaps = new ArrayList<>();
    Instant covered = byTime.getFirst().until;
    for (Period period : byTime) {
      if (period.from.isAfter(covered)) {
        boolean beginsTimeline = period.first == period.timeline.first();
        String reason = beginsTimeline ? period.timeline.origin().reason() : "files are missing";
        gaps.add(new Gap(covered, period.from, reason));
      }
      covered = Collections.max(List.of(covered, period.until));
    }
    return List.copyOf(gaps);
  }

  /** Returns the oldest restorable moment. */
  public Instant start() {
    return periods.stream().map(Period::from).min(Comparator.naturalOrder()).orElseThrow();
  }

  /** Returns the end of the newest timeline. */
  public Instant end() {
    return periods.getLast().until;
  }

  /** Returns how much of the archive's time the copy lacks at its end. */
  public Duration lagOf(CopyState copy) {
    Duration lag = Duration.between(copy.revision() == 0 ? start() : copy.time(), end());
    return lag.isNegative() ? Duration.ZERO : lag;
  }
}
