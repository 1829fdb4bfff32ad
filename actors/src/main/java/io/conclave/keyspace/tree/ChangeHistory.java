package io.conclave.keyspace.tree;

import static io.conclave.raft.core.Require.require;

import java.util.Optional;

/**
 * What the latest revisions did to the keys of v3: for watchers that start in the past, or are
 * slow, and for reads at older revisions. It reaches back as far as its bytes do, or to the last
 * {@link Command.Compact}. Members keep it from the moment when all can.
 *
 * <p>An immutable value, like the tree that it belongs to.
 */
public final class ChangeHistory {
  /** Revisions that changed a key of v3, numbered without gaps. */
  private final RecentRow<RevisionChanges> changes;

  private final long first;
  private final long compacted;

  private ChangeHistory(RecentRow<RevisionChanges> changes, long first, long compacted) {
    this.changes = changes;
    this.first = first;
    this.compacted = compacted;
  }

  /**
   * What is known while members don't keep it: nothing, or all if no key was ever written. So the
   * first revision of a new cluster can be watched, which scripts do to see everything.
   *
   * @param history of v2
   */
  static ChangeHistory notKept(EventHistory history, Directory root) {
    boolean untouched = root.keys() == 0 && history.oldestIndex() <= 1 && history.isSilent();
    return restored(untouched ? 0 : history.newestIndex() + 1, 0, history.limits());
  }

  static ChangeHistory restored(long first, long compacted, HistoryLimits limits) {
    require(first >= 0 && compacted >= 0 && compacted <= first, "%d of %d", compacted, first);
    return new ChangeHistory(
        RecentRow.startingAfter(0, ofBytes(limits), RevisionChanges::bytes), first, compacted);
  }

  private static HistoryLimits ofBytes(HistoryLimits limits) {
    return new HistoryLimits(Integer.MAX_VALUE, limits.bytesMax());
  }

  /** The oldest revision from which on everything is known. */
  public long first() {
    return first;
  }

  /** To which clients have compacted; 0 if they have not. */
  public long compacted() {
    return compacted;
  }

  public long bytes() {
    return changes.bytes();
  }

  /** How many revisions are remembered. */
  public int size() {
    return changes.size();
  }

  /** The first remembered changes that were made at {@code revision} or later. */
  public Optional<RevisionChanges> from(long revision) {
    long place = placeOf(revision);
    return place > changes.newest() ? Optional.empty() : Optional.of(changes.at(place));
  }

  private long placeOf(long revision) {
    long low = changes.oldest();
    long high = changes.newest() + 1;
    if (high - low > 2 && changes.at(high - 2).revision() < revision) {
      low = high - 1; // watches that keep up ask for the newest, or for what follows it
    }
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (changes.at(middle).revision() < revision) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  ChangeHistory append(RevisionChanges next) {
    return with(changes.append(next));
  }

  ChangeHistory resized(HistoryLimits limits) {
    return with(changes.resized(ofBytes(limits)));
  }

  /** With the same changes, but for those that had to go and those that came. */
  private ChangeHistory with(RecentRow<RevisionChanges> changed) {
    long lost = changed.oldest() - 1;
    long from = lost < changes.oldest() ? first : changes.at(lost).revision() + 1;
    return new ChangeHistory(changed, from, compacted);
  }

  /**
   * @param revision above the one to which it was compacted before
   */
  ChangeHistory compact(long revision) {
    return revision <= first
        ? new ChangeHistory(changes, first, revision)
        : new ChangeHistory(changes.from(placeOf(revision)), revision, revision);
  }

  /** Whether the tree of an older revision can be made. */
  boolean reaches(long revision) {
    return revision >= compacted && revision >= first - 1;
  }

  /** Makes the tree of {@code revision} of that of a later one. */
  void undo(long later, long revision, TreeEdit tree) {
    long last = placeOf(revision + 1);
    for (long place = placeOf(later + 1) - 1; place >= last; place--) {
      changes.at(place).undo(tree);
    }
  }

  /** For a snapshot. */
  public void tell(StoredChanges to) {
    to.changesFrom(first, compacted);
    for (long place = changes.oldest(); place <= changes.newest(); place++) {
      changes.at(place).tell(to);
    }
  }

  /** True if both reach back as far, and tell the same. */
  @Override
  public boolean equals(Object other) {
    if (!(other instanceof ChangeHistory that)
        || first != that.first
        || compacted != that.compacted
        || size() != that.size()) {
      return false;
    }
    long apart = that.changes.newest() - changes.newest();
    for (long place = changes.oldest(); place <= changes.newest(); place++) {
      if (!changes.at(place).equals(that.changes.at(place + apart))) {
        return false;
      }
    }
    return true;
  }

  @Override
  public int hashCode() {
    return Long.hashCode(first);
  }
}
