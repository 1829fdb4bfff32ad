package io.conclave.keyspace.history;

import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.ValueKeeper;
import java.util.List;

/**
 * The history of command versions 5 and 6. It is in the heap, and reaches back as far as its byte
 * limit allows, or to the last compaction. Members of earlier releases apply the same rule, so it
 * must not change.
 */
final class BoundedHistory extends ChangeHistory {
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
      return new Extent(
          oldest + 1, bytes - dropped.boundedBytes(), dropped.revision() + 1, compacted);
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

  private BoundedHistory(BoundedLog<RevisionChanges> log, Extent extent, Retention retention) {
    this.log = log;
    this.extent = extent;
    this.retention = retention;
  }

  static BoundedHistory empty(long first, long compacted, HistoryLimits limits) {
    // One very large revision fits into the log beside others, and two of them do not.
    long weightMax = limits.bytesMax() / 2 + 1;
    return new BoundedHistory(
        BoundedLog.startingAfter(
            0,
            new HistoryLimits(Integer.MAX_VALUE, limits.bytesMax()),
            changes -> Math.min(changes.boundedBytes(), weightMax)),
        new Extent(1, 0, first, compacted),
        new Retention(first, 0, 0, 0));
  }

  @Override
  public PagedHistory paged(ValueKeeper values) {
    List<RevisionChanges> all = log.toList();
    int retained = (int) (extent.oldest - log.oldest());
    PagedHistory paged =
        PagedHistory.continuing(this, all.subList(0, retained), log.limits().bytesMax());
    for (RevisionChanges changes : all.subList(retained, all.size())) {
      paged = paged.append(changes, values);
    }
    return paged;
  }

  @Override
  public long first() {
    return extent.first;
  }

  @Override
  public long firstRetained() {
    return retention.first;
  }

  @Override
  public long compacted() {
    return extent.compacted;
  }

  @Override
  public long bytes() {
    return extent.bytes;
  }

  @Override
  public long heapBytes() {
    return extent.bytes;
  }

  @Override
  public long storedBytes() {
    return 0;
  }

  /** This history drops its oldest changes by itself. */
  @Override
  public long revisionKeeping(long bytesMax, long heapBytesMax) {
    return 0;
  }

  @Override
  public long releasedBytes() {
    return retention.releasedBytes;
  }

  @Override
  public boolean isRecent(long revision) {
    return true;
  }

  @Override
  public List<RevisionChanges> load(long revision) {
    long position = positionOf(revision);
    return position > log.newest() ? List.of() : List.of(log.at(position));
  }

  @Override
  public Selection select(long from, KeyRange keys, ChangeIndex index, boolean mayBlock) {
    return new Selection(from, keys).addNewest(log);
  }

  private long positionOf(long revision) {
    return log.firstReaching(revision, RevisionChanges::revision);
  }

  @Override
  public long revisionAt(long index) {
    RevisionChanges last = extent.oldest > log.newest() ? null : log.at(log.newest());
    return last != null && last.lastIndex() == index ? last.revision() : index;
  }

  @Override
  public ChangeHistory append(RevisionChanges next, ValueKeeper values) {
    Extent kept = extent;
    long nextBytes = next.boundedBytes();
    while (kept.oldest <= log.newest() && kept.bytes + nextBytes > log.limits().bytesMax()) {
      kept = kept.without(log.at(kept.oldest));
    }
    return with(
        log.append(next),
        new Extent(kept.oldest, kept.bytes + nextBytes, kept.first, kept.compacted));
  }

  @Override
  public ChangeHistory resized(HistoryLimits limits) {
    ChangeHistory resized = empty(extent.first, extent.compacted, limits);
    for (long position = extent.oldest; position <= log.newest(); position++) {
      resized = resized.append(log.at(position), ValueKeeper.IN_HEAP);
    }
    return resized;
  }

  @Override
  public ChangeHistory compact(long revision, boolean allowsGap) {
    Extent kept = extent;
    while (kept.oldest <= log.newest() && log.at(kept.oldest).revision() < revision) {
      kept = kept.without(log.at(kept.oldest));
    }
    long first = firstAfterCompaction(kept.first, revision, allowsGap);
    return with(log, new Extent(kept.oldest, kept.bytes, first, revision));
  }

  @Override
  public ChangeHistory releasedAt(long clusterTime, long firstNeeded) {
    if (log.oldest() == extent.oldest) {
      return this;
    }
    if (retention.duePosition <= log.oldest()) {
      long dueTime = clusterTime + RETAINED_MILLIS;
      return new BoundedHistory(
          log,
          extent,
          new Retention(retention.first, retention.releasedBytes, extent.oldest, dueTime));
    }
    return clusterTime < retention.dueTime
            || log.at(retention.duePosition - 1).revision() >= firstNeeded
        ? this
        : with(log.from(retention.duePosition), extent);
  }

  /** Accounts for the changes that are in {@link #log} and not in {@code changed}. */
  private ChangeHistory with(BoundedLog<RevisionChanges> changed, Extent changedExtent) {
    Retention left = retention;
    for (long position = log.oldest(); position < changed.oldest(); position++) {
      RevisionChanges released = log.at(position);
      long releasedBytes = left.releasedBytes + released.replacedHeapBytes();
      left = new Retention(released.revision() + 1, releasedBytes, left.duePosition, left.dueTime);
    }
    return new BoundedHistory(changed, changedExtent, left);
  }

  @Override
  void rollBack(KeyRange range, Rollback rollback) {
    long last = positionOf(rollback.revision() + 1);
    for (long position = log.newest(); position >= last; position--) {
      rollback.undo(log.at(position), range, false);
    }
  }

  @Override
  public void writeTo(StoredChanges to) {
    to.changesFrom(extent.first, extent.compacted);
    for (long position = extent.oldest; position <= log.newest(); position++) {
      log.at(position).writeTo(to);
    }
  }
}
