package io.conclave.keyspace;

import io.conclave.keyspace.history.PagedHistory;
import io.conclave.keyspace.state.KeySpace;

/**
 * The history that the operator wants to keep, with the timing of etcd's automatic compaction. The
 * schedule is aligned to cluster time and needs no state, so a new leader simply continues it.
 */
public sealed interface Retention {
  Retention UNLIMITED = new Unlimited();

  /** Returns the revision to which the history should be compacted by now, or at most 0 if none. */
  long revisionDue(KeySpace tree, long clusterTime);

  /** No compaction by age or by number of revisions. */
  record Unlimited() implements Retention {
    @Override
    public long revisionDue(KeySpace tree, long clusterTime) {
      return 0;
    }
  }

  /**
   * Keeps the revisions of the last {@code millis}. Compacts once per such period, at least hourly.
   */
  record Periodic(long millis) implements Retention {
    private static final long INTERVAL_MIN_MILLIS = 1000;
    private static final long INTERVAL_MAX_MILLIS = 60 * 60_000;

    @Override
    public long revisionDue(KeySpace tree, long clusterTime) {
      long interval = Math.clamp(millis, INTERVAL_MIN_MILLIS, INTERVAL_MAX_MILLIS);
      return tree.revisionAtTime(clusterTime / interval * interval - millis);
    }
  }

  /**
   * Keeps the last {@code count} writes, as etcd does. Revisions have gaps, so a subtraction would
   * keep the less history the more keys a write changes. Compacts every five minutes.
   */
  record Revisions(long count) implements Retention {
    private static final long INTERVAL_MILLIS = 5 * 60_000;

    @Override
    public long revisionDue(KeySpace tree, long clusterTime) {
      long revision = tree.revisionAtTime(clusterTime / INTERVAL_MILLIS * INTERVAL_MILLIS);
      return tree.changes() instanceof PagedHistory history
          ? history.revisionBeforeWrites(count, revision)
          : 0;
    }
  }
}
