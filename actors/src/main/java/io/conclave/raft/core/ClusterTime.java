package io.conclave.raft.core;

/**
 * Tracks cluster time: the milliseconds during which the cluster had a leader. It is stored only in
 * the log. Each entry carries it, and after receiving an entry every member counts on with its own
 * monotonic clock. The next leader stamps its entries with the time that it has counted.
 *
 * <p>Cluster time can therefore only fall behind real time: by message delays, and while all
 * members are down. A key may live longer because of that, but never expires early. For the same
 * reason a member discards its own count when it receives an entry: a leader that was partitioned
 * without noticing may have counted time that its successor, and the keys stamped by it, never saw.
 */
final class ClusterTime {
  /** A new entry reuses the previous wall offset unless the leader's differs by more than this. */
  static final long OFFSET_TOLERANCE_MILLIS = 500;

  private long millis;
  private long wallMillis;

  /**
   * @param newest stamp of the last entry in the log
   * @param noted cluster time stored outside the log, in milliseconds; see {@link RecoveredState}
   */
  ClusterTime(Stamp newest, long noted) {
    this.millis = Math.max(newest.clusterTime(), noted);
  }

  /**
   * Records the wall clock, and advances cluster time if there is a leader.
   *
   * @param led whether the cluster has a leader, as far as this member knows
   */
  void passed(Input.TimePassed time, boolean led) {
    wallMillis = time.wallMillis();
    if (led) {
      millis += time.millis();
    }
  }

  /** Resets cluster time to the stamp of an entry or snapshot received from another member. */
  void received(Stamp newest) {
    millis = newest.clusterTime();
  }

  /** Returns the current cluster time with the wall offset of {@code newest}, for display. */
  Stamp now(Stamp newest) {
    return new Stamp(millis, newest.wallOffset());
  }

  /** The stamp of the leader's next entry. */
  Stamp next(Stamp newest) {
    long offset = wallMillis - millis;
    boolean near = Math.abs(offset - newest.wallOffset()) <= OFFSET_TOLERANCE_MILLIS;
    return new Stamp(millis, near ? newest.wallOffset() : offset);
  }
}
