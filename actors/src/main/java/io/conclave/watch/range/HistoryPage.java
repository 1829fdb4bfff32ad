package io.conclave.watch.range;

import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.history.RevisionChanges;
import java.util.List;

/**
 * Consecutive changes of the history that were decoded from a page, for watches that are behind.
 */
public final class HistoryPage {
  private final long from;
  private final List<RevisionChanges> changes;

  /**
   * @param changes the first changes at {@code from} or later; not empty
   */
  HistoryPage(long from, List<RevisionChanges> changes) {
    this.from = from;
    this.changes = changes;
  }

  /** A page that a stream needs and that is not in the heap. */
  public record Request(ChangeHistory history, long revision) {
    /**
     * Reads the page, and may block on the disk for that.
     *
     * @throws io.conclave.base.UnreadableValue if the page is damaged
     */
    public HistoryPage load() {
      return new HistoryPage(revision, history.load(revision));
    }
  }

  boolean covers(long revision) {
    return from <= revision && revision <= changes.getLast().revision();
  }

  /** Returns the first changes at or after a revision that this page {@link #covers}. */
  RevisionChanges from(long revision) {
    int low = 0;
    int high = changes.size() - 1;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (changes.get(middle).revision() < revision) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return changes.get(low);
  }
}
