package io.conclave.keyspace.history;

import static io.conclave.base.Require.require;

import io.conclave.base.UnreadableValue;
import io.conclave.collection.LazyList;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.tree.Directory;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The changes of v3 keys in past revisions, for watches and for reads at older revisions. It is an
 * immutable value, like the tree that it belongs to. From command version 7 on, it is a {@link
 * PagedHistory}, which lasts until a compaction. Versions 5 and 6 have a {@link BoundedHistory}.
 *
 * <p>Watches learn of a new tree with a delay, and may skip trees. A compaction would take changes
 * away from watches that are up to date. So changes that have left the history are
 * <em>retained</em> for some seconds, for watches that are running already. Retained changes are
 * local to a member: a snapshot does not restore them, and they are not part of {@link #equals}.
 */
public abstract sealed class ChangeHistory permits BoundedHistory, PagedHistory {
  /** Cluster time for which changes are retained, unless newer ones need their memory. */
  static final long RETAINED_MILLIS = 10_000;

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

  /** Returns an empty history that is not {@linkplain #paged paged} yet. */
  public static ChangeHistory restored(long first, long compacted, HistoryLimits limits) {
    require(
        first >= 0 && compacted >= 0,
        "invalid history: it starts at %d and is compacted to %d",
        first,
        compacted);
    return BoundedHistory.empty(first, compacted, limits);
  }

  /** Returns this history in the form that only a compaction shortens. */
  public abstract PagedHistory paged(ValueKeeper values);

  /** The oldest revision at which a new watch can start without missing a change. */
  public abstract long first();

  /** The oldest revision from which a running watch can continue. */
  public abstract long firstRetained();

  /** The revision of the last compaction; 0 if there was none. */
  public abstract long compacted();

  /** Returns the size that the history adds to the live data: changes and replaced values. */
  public abstract long bytes();

  /**
   * Returns the heap that the history needs when its pages and large values are on disk. The
   * objects of the recent pages have a fixed limit and are not included.
   */
  public abstract long heapBytes();

  /** Returns the part of {@link #heapBytes} that the bulk removals of a paged history take. */
  public long removalHeapBytes() {
    return 0;
  }

  /** Returns the part of {@link #bytes} that a member has in value files. */
  public abstract long storedBytes();

  /**
   * Returns the lowest revision to compact to so that {@link #bytes} and {@link #heapBytes} are
   * within these limits. It is at most the revision of the newest change. Returns 0 if the limits
   * hold already, or if no compaction would help.
   */
  public abstract long revisionKeeping(long bytesMax, long heapBytesMax);

  /**
   * Returns the total heap of the replaced and deleted keys that this history has released. The
   * difference between two trees bounds what the older one keeps from being garbage collected.
   */
  public abstract long releasedBytes();

  /** Returns the first changes that were made at {@code revision} or later. It may block. */
  public final Optional<RevisionChanges> from(long revision) {
    return retainedFrom(Math.max(revision, first()));
  }

  /**
   * Like {@link #from}, but includes the retained changes. To read many revisions that are not
   * {@linkplain #isRecent recent}, use {@link #load}.
   */
  public final Optional<RevisionChanges> retainedFrom(long revision) {
    List<RevisionChanges> found = load(revision);
    return found.isEmpty() ? Optional.empty() : Optional.of(found.getFirst());
  }

  /**
   * Whether the first retained changes from {@code revision} on are objects in the heap, or there
   * are none. If not, {@link #retainedFrom} decodes a page, and may block on the disk for that.
   */
  public abstract boolean isRecent(long revision);

  /**
   * Returns consecutive retained changes, beginning with the first at {@code revision} or later:
   * the rest of one page, or one recent revision. The list is empty if there are none. This may
   * block unless the revision {@link #isRecent}.
   *
   * @throws UnreadableValue if the page is damaged
   */
  public abstract List<RevisionChanges> load(long revision);

  /**
   * Selects the next retained changes of some keys, from revision {@code from} on.
   *
   * @param mayBlock whether pages are read that have left the heap
   * @throws UnreadableValue if such a page is damaged
   */
  public abstract Selection select(long from, KeyRange keys, ChangeIndex index, boolean mayBlock);

  /**
   * Returns the revision of the last write if that write ended at {@code index}, else the index.
   */
  public abstract long revisionAt(long index);

  /**
   * @param values takes over a page if {@code next} completes one
   */
  public abstract ChangeHistory append(RevisionChanges next, ValueKeeper values);

  public abstract ChangeHistory resized(HistoryLimits limits);

  /**
   * Drops the changes before a revision that is above the last compaction.
   *
   * @param allowsGap revisions have gaps, and a client resumes its watch right after its last
   *     event. If true, a watch can still start in the gap before {@code revision}.
   */
  public abstract ChangeHistory compact(long revision, boolean allowsGap);

  /**
   * Returns {@link #first} after a compaction to {@code revision}.
   *
   * @param afterDropped the revision that follows the last one that was ever dropped
   */
  static long firstAfterCompaction(long afterDropped, long revision, boolean allowsGap) {
    return allowsGap && afterDropped > 0 ? afterDropped : Math.max(afterDropped, revision);
  }

  /**
   * Releases the retained changes that running watches have had enough time to read.
   *
   * @param firstNeeded the changes from this revision on stay, even if their time is over
   */
  public abstract ChangeHistory releasedAt(long clusterTime, long firstNeeded);

  /** Whether the keys of an older revision can be reconstructed. */
  public final boolean reaches(long revision) {
    return revision >= compacted() && revision >= first() - 1;
  }

  /**
   * Reconstructs the keys in {@code ranges} at a revision that this history {@link #reaches}. It
   * may block on the disk.
   *
   * @param live the current keys
   * @return empty if the work needs more heap than {@code heapBytesMax}
   * @throws UnreadableValue if a page that it needs is damaged
   */
  public final Optional<OldKeys> keysAt(
      long revision, List<KeyRange> ranges, Directory live, long heapBytesMax) {
    Rollback rollback = new Rollback(live, revision, heapBytesMax);
    try {
      ranges.forEach(range -> rollBack(range, rollback));
      return Optional.of(rollback.finish());
    } catch (Rollback.TooLarge tooLarge) {
      return Optional.empty();
    }
  }

  abstract void rollBack(KeyRange range, Rollback rollback);

  /** Writes the replicated part of the history to {@code to}, for a snapshot. */
  public abstract void writeTo(StoredChanges to);

  /** Returns the changes from {@code revision} on, and loads each page when it is reached. */
  final Stream<RevisionChanges> revisionsFrom(long revision) {
    return Stream.iterate(
            load(revision), some -> !some.isEmpty(), some -> load(some.getLast().revision() + 1))
        .flatMap(List::stream);
  }

  /** True if both reach back equally far and hold the same changes. It reads all pages. */
  @Override
  public final boolean equals(Object other) {
    if (this == other) {
      return true;
    }
    return other instanceof ChangeHistory that
        && first() == that.first()
        && compacted() == that.compacted()
        && LazyList.areEqual(
            revisionsFrom(first()).iterator(), that.revisionsFrom(first()).iterator());
  }

  @Override
  public final int hashCode() {
    return Long.hashCode(first());
  }
}
