package io.conclave.watch.range;

import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.history.ChangeIndex;
import io.conclave.keyspace.history.Selection;
import io.conclave.keyspace.key.KeyRange;

/** The changes that were read from the pages of the history for one watch that is behind. */
public record HistoryPage(long revision, KeyRange keys, Selection selection) {
  /** The changes of some keys that a watch needs next, and that are not in the heap. */
  public record Request(ChangeHistory history, long revision, KeyRange keys, ChangeIndex index) {
    /**
     * Reads the pages, and may block on the disk for that.
     *
     * @throws io.conclave.base.UnreadableValue if a page is damaged
     */
    public HistoryPage load() {
      return new HistoryPage(revision, keys, history.select(revision, keys, index, true));
    }
  }

  /** Whether a watch can continue with these changes. */
  boolean continues(RangeWatch watch) {
    return revision == watch.next() && keys.equals(watch.spec().keys());
  }
}
