package io.conclave.member.loop;

/**
 * Decides when a snapshot that is not due is saved to shorten the next start. Under load, the log
 * may grow to three times the snapshot, and replaying it takes several times as long as loading the
 * same keys from a snapshot.
 *
 * <p>All sizes are bytes of heap, which also count the cost of each entry and each key.
 */
final class RestartSnapshots {
  /** A shorter log is replayed in a small part of the time that every start takes. */
  private static final long LOG_BYTES_MIN = 4 << 20;

  /** Replaying a log takes about as long as saving a tree of this many times its size. */
  private static final int REPLAY_COST = 16;

  /** Writes count as paused if the log grows by no more between two checks. Leases add entries. */
  private static final long PAUSE_BYTES_MAX = 16 << 10;

  /** A larger tree would not be saved within the time of a stop. */
  private static final long STOP_TREE_BYTES_MAX = 384 << 20;

  /** A client that writes in batches must not make the member save its whole tree after each. */
  private static final int CHECKS_BETWEEN_PAUSES = 100;

  private long checkedLogBytes;
  private int checksToSkip;

  /**
   * Whether writes have paused since the last call, and a snapshot is worth its cost.
   *
   * @param logBytes the applied entries that the newest snapshot lacks
   */
  boolean isWantedInPause(long logBytes, long treeBytes) {
    boolean hasPaused = Math.abs(logBytes - checkedLogBytes) <= PAUSE_BYTES_MAX;
    checkedLogBytes = logBytes;
    boolean isWanted = checksToSkip == 0 && hasPaused && isWorthSaving(logBytes, treeBytes);
    checksToSkip = isWanted ? CHECKS_BETWEEN_PAUSES : Math.max(0, checksToSkip - 1);
    return isWanted;
  }

  /** The log starts anew, so its size at the last check says nothing about a pause. */
  void snapshotEnded() {
    checkedLogBytes = 0;
  }

  static boolean isWantedAtStop(long logBytes, long treeBytes) {
    return treeBytes <= STOP_TREE_BYTES_MAX && isWorthSaving(logBytes, treeBytes);
  }

  private static boolean isWorthSaving(long logBytes, long treeBytes) {
    return logBytes >= Math.max(LOG_BYTES_MIN, treeBytes / REPLAY_COST);
  }
}
