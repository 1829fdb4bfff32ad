package io.conclave.keyspace.history;

import static io.conclave.base.Require.require;

import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.TreeEdit;
import java.util.List;
import java.util.Optional;

/**
 * The changes of v3 keys in the latest revisions, for watches and for reads at older revisions. It
 * reaches back as far as its byte limit allows, or to the last {@link Command.Compact}. Members
 * keep it from the moment when all can. It is an immutable value, like the tree that it belongs to.
 *
 * <p>Watches learn of a new tree with a delay, and may skip trees. A compaction, or one very large
 * revision, would take changes away from watches that are up to date. So changes that have left the
 * history are <em>retained</em> for some seconds, for watches that are running already. Retained
 * changes are local to a member: they are not in snapshots, and not part of {@link #equals}.
 */
public final class ChangeHistory {
  /** Cluster time for which changes are retained, unless newer ones need their memory. */
  private static final long RETAINED_MILLIS = 10_000;

  /** Retained and current changes, one for each revision that changed a key, without gaps. */
  private final BoundedLog<RevisionChanges> log;

  private final Extent extent;
  private final Retention retention;

  /**
   * The part of {@link #log} that is replicated state.
   *
   * @param oldest the position in {@link #log} of the oldest replicated changes
   */
  private record Extent(long oldest, long bytes, long first, long compacted) {
    private Extent without(RevisionChanges dropped) {
      return new Extent(oldest + 1, bytes - dropped.bytes(), dropped.revision() + 1, compacted);
    }
  }

  /**
   * The member-local state of the retained changes.
   *
   * @param first the oldest revision from which on all changes are in {@link #log}
   * @param releasedBytes see {@link ChangeHistory#releasedBytes}
   * @param duePosition the changes before this position are released at {@code dueTime}
   */
  private record Retention(long first, long releasedBytes, long duePosition, long dueTime) {}

  private ChangeHistory(BoundedLog<RevisionChanges> log, Extent extent, Retention retention) {
    this.log = log;
    this.extent = extent;
    this.retention = retention;
  }

  /**
   * Returns the empty history that is used while members do not record changes yet. It starts after
   * the current index, or at revision 0 if no key was ever written. So the first revision of a new
   * cluster can be watched, which scripts do to see everything.
   *
   * @param history the v2 event history
   */
  public static ChangeHistory notKept(EventHistory history, Directory root) {
    boolean untouched = root.keys() == 0 && history.oldestIndex() <= 1 && history.isSilent();
    return restored(untouched ? 0 : history.newestIndex() + 1, 0, history.limits());
  }

  public static ChangeHistory restored(long first, long compacted, HistoryLimits limits) {
    require(
        first >= 0 && compacted >= 0,
        "invalid history: it starts at %d and is compacted to %d",
        first,
        compacted);
    // One very large revision fits into the log beside others, and two of them do not.
    long weightMax = limits.bytesMax() / 2 + 1;
    return new ChangeHistory(
        BoundedLog.startingAfter(
            0,
            new HistoryLimits(Integer.MAX_VALUE, limits.bytesMax()),
            changes -> Math.min(changes.bytes(), weightMax)),
        new Extent(1, 0, first, compacted),
        new Retention(first, 0, 0, 0));
  }

  /** The oldest revision at which a new watch can start without missing a change. */
  public long first() {
    return extent.first;
  }

  /** The oldest revision from which a running watch can continue. */
  public long firstRetained() {
    return retention.first;
  }

  /** The revision of the last compaction; 0 if there was none. */
  public long compacted() {
    return extent.compacted;
  }

  /** Returns the size that the history adds to the live data: changes and replaced values. */
  public long bytes() {
    return extent.bytes;
  }

  /** Returns the heap that the history needs when its pages and large values are on disk. */
  public long heapBytes() {
    return extent.bytes;
  }

  /** Returns the part of {@link #bytes} that a member has in value files. */
  public long storedBytes() {
    return 0;
  }

  /**
   * Returns the lowest revision to compact to so that {@link #bytes} and {@link #heapBytes} are
   * within these limits, or 0 if they already are. It is at most the revision of the newest change.
   */
  public long revisionKeeping(long bytesMax, long heapBytesMax) {
    Extent kept = extent;
    while (kept.oldest < log.newest() && kept.bytes > Math.min(bytesMax, heapBytesMax)) {
      kept = kept.without(log.at(kept.oldest));
    }
    return kept == extent ? 0 : log.at(kept.oldest).revision();
  }

  /**
   * Returns the total size of the replaced and deleted keys that this history has released. The
   * difference between two trees bounds what the older one keeps from being garbage collected.
   */
  public long releasedBytes() {
    return retention.releasedBytes;
  }

  /** Returns the number of revisions in the history, not counting retained ones. */
  public int size() {
    return (int) (log.newest() - extent.oldest + 1);
  }

  /** Returns the first changes that were made at {@code revision} or later. */
  public Optional<RevisionChanges> from(long revision) {
    return retainedFrom(Math.max(revision, extent.first));
  }

  /** Like {@link #from}, but includes the retained changes. */
  public Optional<RevisionChanges> retainedFrom(long revision) {
    long position = positionOf(revision);
    return position > log.newest() ? Optional.empty() : Optional.of(log.at(position));
  }

  /**
   * Whether the first retained changes from {@code revision} on are objects in the heap, or there
   * are none. If not, {@link #retainedFrom} decodes a page, and may block on the disk for that.
   */
  public boolean isRecent(long revision) {
    return true;
  }

  /**
   * Returns consecutive retained changes, beginning with the first at {@code revision} or later:
   * the rest of one page, or one recent revision. The list is empty if there are none. This may
   * block unless the revision {@link #isRecent}.
   *
   * @throws io.conclave.base.UnreadableValue if the page is damaged
   */
  public List<RevisionChanges> load(long revision) {
    return retainedFrom(revision).stream().toList();
  }

  /** Like {@link #load}, but never blocks: returns null if the page is not in the heap now. */
  public List<RevisionChanges> cachedOrNull(long revision) {
    return load(revision);
  }

  private long positionOf(long revision) {
    long low = log.oldest();
    long high = log.newest() + 1;
    if (high - low > 2 && log.at(high - 2).revision() < revision) {
      low = high - 1; // fast path: up-to-date watches request the newest revision or the next
    }
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (log.at(middle).revision() < revision) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /**
   * Returns the revision of the last write if that write ended at {@code index}, else the index.
   */
  public long revisionAt(long index) {
    RevisionChanges last = size() == 0 ? null : log.at(log.newest());
    return last != null && last.lastIndex() == index ? last.revision() : index;
  }

  public ChangeHistory append(RevisionChanges next) {
    Extent kept = extent;
    while (kept.oldest <= log.newest() && kept.bytes + next.bytes() > log.limits().bytesMax()) {
      kept = kept.without(log.at(kept.oldest));
    }
    return with(
        log.append(next),
        new Extent(kept.oldest, kept.bytes + next.bytes(), kept.first, kept.compacted));
  }

  public ChangeHistory resized(HistoryLimits limits) {
    ChangeHistory resized = restored(extent.first, extent.compacted, limits);
    for (long position = extent.oldest; position <= log.newest(); position++) {
      resized = resized.append(log.at(position));
    }
    return resized;
  }

  /**
   * Drops the changes before a revision that is above the last compaction.
   *
   * @param allowsGap revisions have gaps, and a client resumes its watch right after its last
   *     event. If true, a watch can still start in the gap before {@code revision}.
   */
  public ChangeHistory compact(long revision, boolean allowsGap) {
    Extent kept = extent;
    while (kept.oldest <= log.newest() && log.at(kept.oldest).revision() < revision) {
      kept = kept.without(log.at(kept.oldest));
    }
    long first = allowsGap && kept.first > 0 ? kept.first : Math.max(kept.first, revision);
    return with(log, new Extent(kept.oldest, kept.bytes, first, revision));
  }

  /** Releases the retained changes that running watches have had enough time to read. */
  public ChangeHistory releasedAt(long clusterTime) {
    if (log.oldest() == extent.oldest) {
      return this;
    }
    if (retention.duePosition <= log.oldest()) {
      long dueTime = clusterTime + RETAINED_MILLIS;
      return new ChangeHistory(
          log,
          extent,
          new Retention(retention.first, retention.releasedBytes, extent.oldest, dueTime));
    }
    return clusterTime < retention.dueTime ? this : with(log.from(retention.duePosition), extent);
  }

  /** Accounts for the changes that are in {@link #log} and not in {@code changed}. */
  private ChangeHistory with(BoundedLog<RevisionChanges> changed, Extent changedExtent) {
    Retention left = retention;
    for (long position = log.oldest(); position < changed.oldest(); position++) {
      RevisionChanges released = log.at(position);
      long releasedBytes = left.releasedBytes + released.replacedBytes();
      left = new Retention(released.revision() + 1, releasedBytes, left.duePosition, left.dueTime);
    }
    return new ChangeHistory(changed, changedExtent, left);
  }

  /** Whether the tree of an older revision can be reconstructed. */
  public boolean reaches(long revision) {
    return revision >= extent.compacted && revision >= extent.first - 1;
  }

  /** Rolls {@code tree} back from revision {@code later} to {@code revision}. */
  public void undo(long later, long revision, TreeEdit tree) {
    long last = positionOf(revision + 1);
    for (long position = positionOf(later + 1) - 1; position >= last; position--) {
      log.at(position).undo(tree);
    }
  }

  /** Writes the replicated part of the history to {@code to}, for a snapshot. */
  public void writeTo(StoredChanges to) {
    to.changesFrom(extent.first, extent.compacted);
    for (long position = extent.oldest; position <= log.newest(); position++) {
      log.at(position).writeTo(to);
    }
  }

  /** True if both reach back equally far and hold the same changes. */
  @Override
  public boolean equals(Object other) {
    if (!(other instanceof ChangeHistory that)
        || first() != that.first()
        || compacted() != that.compacted()
        || size() != that.size()) {
      return false;
    }
    long apart = that.log.newest() - log.newest();
    for (long position = extent.oldest; position <= log.newest(); position++) {
      if (!log.at(position).equals(that.log.at(position + apart))) {
        return false;
      }
    }
    return true;
  }

  @Override
  public int hashCode() {
    return Long.hashCode(first());
  }
}
