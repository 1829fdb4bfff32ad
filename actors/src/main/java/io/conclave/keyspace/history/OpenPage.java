package io.conclave.keyspace.history;

import java.util.List;

/**
 * The newest revisions of a {@link PagedHistory}, which do not fill a page yet. A compaction leaves
 * them in place, so the bounds of pages depend only on the changes.
 *
 * @param size the size of all its revisions
 * @param compactedSize the part of {@code size} that has been compacted
 */
record OpenPage(BoundedLog<RevisionChanges> log, HistorySize size, HistorySize compactedSize) {
  static final OpenPage EMPTY =
      new OpenPage(BoundedLog.unlimited(), HistorySize.ZERO, HistorySize.ZERO);

  /** Limit on the distance between the revisions of a page, and so on its bit set. */
  private static final int SPAN_MAX = 1 << 14;

  /**
   * Replaced large values fill a page at this fraction of their size. They are not in the blob, but
   * they stay on disk until the whole page is compacted.
   */
  private static final int LARGE_VALUE_DIVISOR = 16;

  boolean isEmpty() {
    return log.size() == 0;
  }

  RevisionChanges last() {
    return log.at(log.newest());
  }

  List<RevisionChanges> revisions() {
    return log.toList();
  }

  /** Returns the position in {@link #log} of the first changes at {@code revision} or later. */
  long positionOf(long revision) {
    return log.firstReaching(revision, RevisionChanges::revision);
  }

  boolean canTake(RevisionChanges next) {
    return isEmpty() || next.revision() - log.at(log.oldest()).revision() < SPAN_MAX;
  }

  boolean isFull(int pageBytes) {
    long storedBytes = size.storedBytes();
    return size.bytes() - storedBytes + storedBytes / LARGE_VALUE_DIVISOR >= pageBytes;
  }

  /**
   * @param first see {@link ChangeHistory#first}. It is above {@code next} only while a snapshot is
   *     being read.
   */
  OpenPage append(RevisionChanges next, long first) {
    HistorySize added = next.size();
    HistorySize compacted = next.revision() < first ? compactedSize.plus(added) : compactedSize;
    return new OpenPage(log.append(next), size.plus(added), compacted);
  }

  OpenPage compactedBefore(long first) {
    HistorySize compacted = HistorySize.ZERO;
    for (long position = positionOf(first) - 1; position >= log.oldest(); position--) {
      compacted = compacted.plus(log.at(position).size());
    }
    return new OpenPage(log, size, compacted);
  }
}
