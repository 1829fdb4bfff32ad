package io.conclave.keyspace;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Tracks the revisions that this member has published in the last four to five seconds, which its
 * watches may not have seen yet. Cluster time cannot measure that, because a member that catches up
 * applies many seconds of it at once.
 */
final class FreshRevisions {
  private static final long FRESH_NANOS = 5_000_000_000L;
  private static final long PERIOD_NANOS = 1_000_000_000L;

  private record Period(long firstRevision, long begunNanos) {}

  private final Deque<Period> periods = new ArrayDeque<>();

  /** Records that the revisions from {@code first} on are being published. */
  void publishing(long first, long nowNanos) {
    if (periods.isEmpty() || nowNanos - periods.getLast().begunNanos() >= PERIOD_NANOS) {
      periods.add(new Period(first, nowNanos));
    }
  }

  /** Returns the first revision that is fresh or unpublished, and forgets the earlier ones. */
  long first(long firstUnpublished, long nowNanos) {
    while (!periods.isEmpty() && nowNanos - periods.getFirst().begunNanos() >= FRESH_NANOS) {
      periods.removeFirst();
    }
    return periods.isEmpty() ? firstUnpublished : periods.getFirst().firstRevision();
  }
}
