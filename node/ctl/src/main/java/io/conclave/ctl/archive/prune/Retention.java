package io.conclave.ctl.archive.prune;

import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Holdings;
import io.conclave.ctl.archive.format.Inventory;
import io.conclave.ctl.archive.format.TimelineId;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Decides which moments have expired. It never sees the date: a moment ages only by the time for
 * which the archiver has run since it first listed it. Pure.
 *
 * @param keep the retention in force
 * @param wanted the retention that the flags ask for
 * @param waited the running time for which {@code wanted} has been shorter than {@code keep}
 * @param ages the age of each base and of each timeline's end, by its name
 */
record Retention(Duration keep, Duration wanted, Duration waited, Map<String, Duration> ages) {
  static final Retention UNKNOWN =
      new Retention(Duration.ZERO, Duration.ZERO, Duration.ZERO, Map.of());

  private static final Duration DAY = Duration.ofDays(1);
  private static final Duration DELAY_MAX = Duration.ofDays(7);

  /**
   * Returns the state with a request for a retention, after some more running time.
   *
   * @param recorded the retention that the archive itself records
   */
  Retention asking(Duration request, Duration recorded, Duration elapsed) {
    boolean continues = request.equals(wanted) && recorded.equals(keep);
    var next =
        new Retention(recorded, request, continues ? waited.plus(elapsed) : Duration.ZERO, ages);
    return next.delay().isPositive() ? next : new Retention(request, request, Duration.ZERO, ages);
  }

  /** Returns the running time that is left before a shorter retention comes into force. */
  Duration delay() {
    return wanted.compareTo(keep) < 0 ? min(keep, DELAY_MAX).minus(waited) : Duration.ZERO;
  }

  /**
   * Returns the state after some more running time. The end of a timeline ages only while the
   * current one has a base, so a cluster that was wiped does not displace its last state.
   */
  Retention aged(Inventory inventory, TimelineId current, Duration elapsed) {
    Map<String, Duration> next = new HashMap<>();
    for (Holdings held : inventory.timelines()) {
      // The first listing estimates ages from the intervals between the bases. Each interval counts
      // as a day at most, and one day is deducted, which cancels one wrong date.
      Duration estimate = DAY.negated();
      FileName later = null;
      for (FileName base : held.bases.descendingSet()) {
        if (later != null) {
          estimate = estimate.plus(min(DAY, Duration.between(base.time(), later.time())));
        }
        later = base;
        next.put(base.text(), age(base, elapsed, min(estimate, keep.minus(DAY))));
      }
      if (!held.id.equals(current) && !inventory.of(current).bases.isEmpty()) {
        next.put(held.end().text(), age(held.end(), elapsed, Duration.ZERO));
      }
    }
    return new Retention(keep, wanted, waited, next);
  }

  private Duration age(FileName moment, Duration elapsed, Duration estimate) {
    Duration known = ages.get(moment.text());
    return known != null ? known.plus(elapsed) : Collections.max(List.of(estimate, Duration.ZERO));
  }

  /** Whether a base or a timeline's end has expired. One that a copy lacks gets another day. */
  boolean hasExpired(FileName moment, boolean isCopied) {
    Duration age = ages.get(moment.text());
    return age != null && age.compareTo(isCopied ? keep : keep.plus(DAY)) >= 0;
  }

  private static Duration min(Duration one, Duration other) {
    return Collections.min(List.of(one, other));
  }
}
