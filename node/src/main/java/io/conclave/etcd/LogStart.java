package io.conclave.etcd;

import io.conclave.persistence.backup.Backup;
import io.conclave.raft.core.LogPosition;

/**
 * The index at which Raft's log begins after an import from etcd. Clients must not see it fall, and
 * all founders must begin at the same one, although their logs of etcd may differ in length. So it
 * is rounded up, and is part of the mark from which the member ids are derived.
 */
public record LogStart(long index) {
  /** The start after a snapshot, as in etcd. */
  private static final LogStart FIRST = new LogStart(1);

  private static final long STEP = 1_000_000;

  /** Returns the start that follows a log of etcd. */
  static LogStart after(LogPosition end) {
    return EtcdImport.isFreshRestore(end) ? FIRST : new LogStart((end.index() / STEP + 1) * STEP);
  }

  /** Whether an import is of a snapshot, on which no etcd has run since its restore. */
  static boolean followsSnapshot(Backup imported) {
    return imported.position().equals(FIRST.position());
  }

  /**
   * Returns the position, whose term is equal on all founders, unlike their {@link Backup#term}.
   */
  LogPosition position() {
    return new LogPosition(1, index);
  }

  /** Returns the mark of the data with this fingerprint. */
  String mark(String fingerprint) {
    return equals(FIRST) ? fingerprint : fingerprint + "@" + index;
  }
}
