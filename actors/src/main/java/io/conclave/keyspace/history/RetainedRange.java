package io.conclave.keyspace.history;

/**
 * The compacted revisions that a member retains, from {@code first} to just before {@code end}. All
 * compactions that happen while the next release is pending share the last one. So a revision stays
 * for one to two times {@link ChangeHistory#RETAINED_MILLIS}, whether or not writes follow.
 */
record RetainedRange(long first, long end, Release next, Release last) {
  /** The revisions before {@code end} are released at a cluster time. */
  record Release(long end, long time) {}

  static RetainedRange of(long first, long end) {
    Release none = new Release(0, 0);
    return new RetainedRange(first, end, none, none);
  }

  boolean isEmpty() {
    return end <= first;
  }

  RetainedRange from(long revision) {
    return new RetainedRange(Math.max(first, revision), end, next, last);
  }

  RetainedRange extendedTo(long revision) {
    return new RetainedRange(first, Math.max(end, revision), next, last);
  }

  /**
   * Releases the revisions before {@code firstNeeded} that are due, and schedules the release of
   * those that were added.
   */
  RetainedRange at(long clusterTime, long firstNeeded) {
    Release due = clusterTime >= last.time ? last : next;
    long kept = clusterTime >= due.time ? Math.max(first, Math.min(due.end, firstNeeded)) : first;
    Release newest =
        end > last.end ? new Release(end, clusterTime + ChangeHistory.RETAINED_MILLIS) : last;
    Release pending = next.end > kept ? next : last;
    return new RetainedRange(kept, end, pending.end > kept ? pending : newest, newest);
  }
}
