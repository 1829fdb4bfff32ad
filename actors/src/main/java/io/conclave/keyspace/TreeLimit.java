package io.conclave.keyspace;

import io.conclave.base.HeapTooSmall;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.Expansion;
import io.conclave.keyspace.key.GrowthMargin;
import io.conclave.keyspace.state.KeySpace;
import java.util.Optional;

/**
 * The two limits on the keys of this member: the quota for all live data, and the limit on the part
 * that is in the heap. They are checked before a command is proposed, never when one is applied:
 * all members must apply the log identically, whatever their settings.
 *
 * @param quotaSetting the quota in bytes, 0 for the default, or a negative number for no quota
 * @param heapBytesMax the maximum of {@link KeySpace#treeHeapBytes}
 */
public record TreeLimit(long quotaSetting, long heapBytesMax) {
  /** The default quota of etcd. */
  public static final long QUOTA_DEFAULT = 2L << 30;

  /** The share of a limit from which operators are warned. */
  public static final double NEARLY_FULL = 0.8;

  private static final long MIB = 1 << 20;

  /** While a limit is half used at most and this far away, the growth is not estimated. */
  private static final long AMPLE_BYTES = 16 * MIB;

  /** One of the two limits. */
  public enum Kind {
    QUOTA(
        "database space exceeded",
        "delete keys, or restart the members with a larger --quota-backend-bytes"),
    HEAP("out of memory for keys", "delete keys, or " + HeapTooSmall.REMEDY);

    private final String cause;
    private final String remedy;

    Kind(String cause, String remedy) {
      this.cause = cause;
      this.remedy = remedy;
    }

    public String remedy() {
      return remedy;
    }
  }

  /** How much of a limit the keys use. */
  public record Use(Kind kind, long bytes, long bytesMax) {
    public boolean fits(long addedBytes) {
      return addedBytes <= bytesMax - bytes;
    }

    public double share() {
      return (double) bytes / bytesMax;
    }

    private boolean fitsMargin(Optional<GrowthMargin> margin, long pendingBytes, long growth) {
      // Only a lowered limit leaves a store beyond every margin. Its pods must still be able to
      // end.
      boolean isBeyond =
          margin.equals(Optional.of(GrowthMargin.POD))
              && !GrowthMargin.POD.admits(bytesMax, 0, bytes);
      return margin.isPresent()
          && margin
              .get()
              .admits(isBeyond ? bytes : bytesMax, growth, bytes + pendingBytes + growth);
    }

    private boolean isAmple(long pendingBytes) {
      return fits(pendingBytes + Math.max(bytesMax / 2, AMPLE_BYTES));
    }
  }

  /**
   * The size of some commands that are not applied yet.
   *
   * @param bytes their encoded length
   * @param expansionBytes the sum of their {@link Expansion}
   */
  public record Pending(long bytes, long expansionBytes) {
    public static final Pending NONE = new Pending(0, 0);
  }

  /** A write that is refused because it would add {@code growth} bytes to this use. */
  public record Excess(Use use, long growth) {
    /** Returns the error message for the client. */
    public String message() {
      return "%s: %s use %d MiB, the limit is %d MiB, and this write would add %d bytes; %s"
          .formatted(
              use.kind.cause,
              use.kind == Kind.HEAP ? "they" : "the keys",
              use.bytes / MIB,
              use.bytesMax / MIB,
              growth,
              use.kind.remedy);
    }
  }

  /**
   * Returns the maximum of {@link KeySpace#treeBytes}; {@link Long#MAX_VALUE} if there is no quota.
   * By default a store that an earlier release filled may grow to twice its size at the upgrade.
   */
  public long quotaBytes(KeySpace tree) {
    if (quotaSetting != 0) {
      return quotaSetting < 0 ? Long.MAX_VALUE : quotaSetting;
    }
    long inherited =
        tree.supports(CommandVersion.VALUE_FILES)
            ? tree.storage().inheritedBytes()
            : tree.treeBytes();
    return Math.max(QUOTA_DEFAULT, 2 * inherited);
  }

  /** Returns the quota as clients and metrics show it: -1 if there is none. */
  public long reportedQuotaBytes(KeySpace tree) {
    return quotaSetting < 0 ? -1 : quotaBytes(tree);
  }

  /**
   * Returns the live data at which writes will be refused, whichever limit comes first. The heap
   * and the disk count once they are half used, because a smaller store says little about them.
   */
  public long capacityBytes(KeySpace tree, DiskLimit disk) {
    long data = Math.max(1, tree.treeBytes());
    long byHeap = (long) (data / use(Kind.HEAP, tree).share());
    long first = Math.max(1, Math.min(byHeap, disk.capacityBytes(tree)));
    return Math.min(quotaBytes(tree), first <= 2 * data ? first : Long.MAX_VALUE);
  }

  public Use use(Kind kind, KeySpace tree) {
    return switch (kind) {
      case QUOTA -> new Use(kind, tree.treeBytes(), quotaBytes(tree));
      case HEAP -> new Use(kind, tree.treeHeapBytes(), heapBytesMax);
    };
  }

  /**
   * Checks whether {@code command} may be proposed. Deletes and writes that do not grow the store
   * pass. The only exception is a small value that replaces a large one, and so moves into the
   * heap: it is refused once the heap limit is exceeded by a quarter. Existing keys may also grow
   * into the {@link GrowthMargin}.
   *
   * @param tree the newest applied tree
   * @param pending the other commands that are proposed but not yet applied to {@code tree}
   * @return empty if the command may be proposed
   */
  public Optional<Excess> refusal(KeySpace tree, Command command, Pending pending) {
    Use quota = use(Kind.QUOTA, tree);
    Use heap = use(Kind.HEAP, tree);
    // The pending commands are assumed to have the same share of large values as the store.
    long pendingHeap =
        (long) (pending.bytes * ((heap.bytes + 1.0) / (quota.bytes + 1.0)))
            + pending.expansionBytes;
    long pendingBytes = pending.bytes + pending.expansionBytes;
    long expansionBytes = Expansion.bytesOf(command);
    if (quota.isAmple(pendingBytes + expansionBytes)
        && heap.isAmple(pendingHeap + expansionBytes)) {
      return Optional.empty();
    }
    long growth = tree.growth(command);
    if (growth > 0
        && !quota.fits(pendingBytes + growth)
        && !quota.fitsMargin(tree.marginOf(command), pendingBytes, growth)) {
      return Optional.of(new Excess(quota, growth));
    }
    long heapGrowth = tree.heapGrowth(command);
    long allowed = growth > 0 ? heap.bytesMax : heap.bytesMax + heap.bytesMax / 4;
    return heapGrowth == 0
            || heap.bytes + pendingHeap + heapGrowth <= allowed
            || heap.fitsMargin(tree.marginOf(command), pendingHeap, heapGrowth)
        ? Optional.empty()
        : Optional.of(new Excess(heap, heapGrowth));
  }
}
