package io.conclave.keyspace;

import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.state.KeySpace;
import java.util.Optional;

/**
 * Decides when a member proposes to compact the v3 history. The leader follows the retention. Every
 * member watches its own quota, heap and disk, but compacts only as far as a quorum needs it.
 *
 * @param heapBytesMax the maximum of {@link ChangeHistory#heapBytes}
 * @param guaranteedBytes the size of the history that is never dropped for lack of space
 */
public record CompactionPolicy(
    Retention retention, TreeLimit limit, long heapBytesMax, long guaranteedBytes) {
  /** A history that exceeds a limit is cut to one step below it, so that compactions are rare. */
  private static final int STEPS = 10;

  /** The number of new snapshots for which the history leaves space on the disk. */
  private static final int SNAPSHOTS = 2;

  /** The history may safely exceed its share by the tree's heap limit divided by this. */
  private static final int EXCESS_DIVISOR = 8;

  /** The cause of a compaction. */
  public enum Reason {
    RETENTION,
    QUOTA,
    HEAP,
    DISK
  }

  /** A compaction to propose. */
  public record Due(long revision, Reason reason) {
    /** Returns this compaction up to {@code revisionMax} at most; empty if that drops nothing. */
    public Optional<Due> limitedTo(long revisionMax, ChangeHistory history) {
      long limited = Math.min(revision, revisionMax);
      return dropsMore(history, limited) ? Optional.of(new Due(limited, reason)) : Optional.empty();
    }
  }

  /**
   * Returns the compaction that this member should propose now, if any.
   *
   * @param diskSpareBytes the free disk space beyond the reserve
   */
  public Optional<Due> due(KeySpace tree, boolean leads, long clusterTime, long diskSpareBytes) {
    if (!tree.supports(CommandVersion.VALUE_FILES)) {
      return Optional.empty(); // the history still drops its oldest changes by itself
    }
    ChangeHistory history = tree.changes();
    long retained = leads ? retention.revisionDue(tree, clusterTime) : 0;
    if (dropsMore(history, retained)) {
      return Optional.of(new Due(retained, Reason.RETENTION));
    }
    long byQuota = limit.quotaBytes(tree) - tree.treeBytes();
    long byDisk = allowedByDisk(tree, diskSpareBytes);
    long bytesMax = Math.min(byQuota, byDisk);
    long borrowed = borrowedHeapBytes(tree);
    boolean isTooLarge = history.bytes() > withGuarantee(bytesMax);
    if (!isTooLarge && history.heapBytes() - borrowed <= withGuarantee(heapBytesMax)) {
      return Optional.empty();
    }
    long revision =
        history.revisionKeeping(stepBelow(bytesMax), stepBelow(heapBytesMax) + borrowed);
    Reason reason = !isTooLarge ? Reason.HEAP : byQuota <= byDisk ? Reason.QUOTA : Reason.DISK;
    return dropsMore(history, revision) ? Optional.of(new Due(revision, reason)) : Optional.empty();
  }

  /** Whether the history is so far beyond its share that the member may run out of heap. */
  public boolean endangersHeap(KeySpace tree) {
    long excess = tree.changes().heapBytes() - borrowedHeapBytes(tree) - heapBytesMax;
    return excess > limit.heapBytesMax() / EXCESS_DIVISOR;
  }

  /**
   * The history may be as large as the space that is still free. So it is cut long before the disk
   * is full, and writes can continue until the space of dropped changes returns, some snapshots
   * later. A compaction does not change this limit, so the wait causes no further compactions.
   */
  private static long allowedByDisk(KeySpace tree, long diskSpareBytes) {
    return diskSpareBytes - SNAPSHOTS * tree.treeHeapBytes();
  }

  /** Deleted keys may stay in the heap that they had, for as long as no new keys need it. */
  private long borrowedHeapBytes(KeySpace tree) {
    return Math.clamp(
        limit.heapBytesMax() - tree.treeHeapBytes(), 0, tree.changes().removalHeapBytes());
  }

  private static boolean dropsMore(ChangeHistory history, long revision) {
    return revision > history.compacted() && revision >= history.first();
  }

  private long withGuarantee(long bytesMax) {
    return Math.max(bytesMax, guaranteedBytes + guaranteedBytes / STEPS);
  }

  private long stepBelow(long bytesMax) {
    return Math.max(bytesMax - bytesMax / STEPS, guaranteedBytes);
  }
}
