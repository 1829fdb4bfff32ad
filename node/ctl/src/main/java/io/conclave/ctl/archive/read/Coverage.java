package io.conclave.ctl.archive.read;

import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Holdings;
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
 * @param missing a line for each lost snapshot, lost run of revisions and emptied file
 */
public record Coverage(List<Period> periods, List<Gap> gaps, List<String> missing) {
  /** The revisions {@code first} to {@code last}, each of which can be restored. */
  public record Period(Timeline timeline, long first, long last, Instant from, Instant until) {}

  /** The time between two periods. */
  public record Gap(Instant from, Instant until, String reason) {}

  /** A lost segment ends a period, and the next base begins another. */
  public static Coverage of(Archive archive) {
    List<Period> periods = new ArrayList<>();
    for (Timeline timeline : archive.timelines()) {
      Holdings held = timeline.listing().holdings();
      long last = -1;
      for (FileName base : held.bases) {
        if (base.revision() > last) {
          last = held.reach(base.revision());
          Instant until =
              last == timeline.last() ? archive.credibleEnd(timeline) : timeline.endOf(last);
          periods.add(new Period(timeline, base.revision(), last, base.time(), until));
        }
      }
    }
    return new Coverage(List.copyOf(periods), gapsBetween(periods), archive.losses());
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
}
