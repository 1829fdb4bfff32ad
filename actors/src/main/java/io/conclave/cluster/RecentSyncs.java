package io.conclave.cluster;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Judges a disk by its syncs in the last minute. Each second is judged alone: a slow disk completes
 * so few syncs that a short burst of fast ones would hide them in an average. Thread-safe.
 */
final class RecentSyncs {
  /** A disk whose syncs take longer than this on average is slow. */
  private static final long MICROS_MAX = 50_000;

  /** The rest of the minute is for the gossip, so that all members know of a repair by then. */
  private static final long WINDOW_MILLIS = Duration.ofSeconds(50).toMillis();

  private static final long INTERVAL_MILLIS = 1000;

  /** Any disk is slow now and then, for example after a start. */
  private static final int SLOW_SECONDS_MIN = 10;

  /** With the time for the gossip, all members know of a busy slow disk within 15 seconds. */
  private static final long SLOW_MICROS_MIN = 7_000_000;

  private record Syncs(long endMillis, long count, long micros) {}

  private final Deque<Syncs> intervals = new ArrayDeque<>();
  private Syncs total = new Syncs(0, 0, 0);

  RecentSyncs() {}

  /** Takes the totals since the start. Call this at least once a second. */
  synchronized void sample(long uptimeMillis, long count, long micros) {
    if (uptimeMillis - total.endMillis < INTERVAL_MILLIS) {
      return;
    }
    if (count > total.count) {
      intervals.add(new Syncs(uptimeMillis, count - total.count, micros - total.micros));
    }
    total = new Syncs(uptimeMillis, count, micros);
    intervals.removeIf(old -> uptimeMillis - old.endMillis >= WINDOW_MILLIS);
  }

  /** Returns the average duration of a sync while the disk was slow, or 0 if it is fast enough. */
  synchronized long slowMicros() {
    List<Syncs> slow =
        intervals.stream().filter(one -> one.micros > MICROS_MAX * one.count).toList();
    long micros = slow.stream().mapToLong(Syncs::micros).sum();
    boolean isOften = slow.size() >= SLOW_SECONDS_MIN && 3 * slow.size() >= intervals.size();
    boolean isLong = micros >= SLOW_MICROS_MIN;
    return isOften || isLong ? micros / slow.stream().mapToLong(Syncs::count).sum() : 0;
  }
}
