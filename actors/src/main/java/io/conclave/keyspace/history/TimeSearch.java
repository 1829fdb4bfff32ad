package io.conclave.keyspace.history;

import io.conclave.base.UnreadableValue;
import java.util.Optional;

/**
 * Finds a time in a member's history. A bisection finds one place at which the changes pass the
 * time. The search then looks for others: in the pages nearby, in evenly spaced pages, and between
 * any two of these whose times fall. It reads a short history completely, and may block.
 */
public final class TimeSearch {
  private static final int NEARBY_PAGES = 16;
  private static final int SPACED_PAGES = 64;

  private final PagedHistory history;
  private final TimeMatch match;
  private final long foundPage;
  private final long spacing;
  private int pagesLeft = ChangeSearch.PAGES_MAX;

  private TimeSearch(PagedHistory history, TimeMatch match, long found) {
    this.history = history;
    this.match = match;
    this.foundPage = history.pageOf(found);
    this.spacing = (history.openPage() - history.oldestKeptPage()) / SPACED_PAGES;
  }

  /**
   * Returns the revisions that a time can mean.
   *
   * @param time milliseconds since 1970
   * @param current the current revision
   * @return empty if the history has no time that is early enough, and earlier changes existed
   */
  public static Optional<TimeMatch> run(ChangeHistory history, long time, long current) {
    long later =
        BoundedLog.firstReaching(
            time + 1,
            history.first(),
            current + 1,
            revision -> history.from(revision).map(next -> next.origin().time()).orElse(time + 1));
    var match = new TimeMatch(time);
    for (long revision = later - 1; revision <= later; revision++) {
      history.from(revision).ifPresent(next -> match.add(next.revision(), next.origin().time()));
    }
    if (history instanceof PagedHistory paged) {
      var search = new TimeSearch(paged, match, later);
      long oldest = paged.oldestKeptPage();
      search.readBetween(
          oldest, search.read(oldest), paged.openPage(), search.read(paged.openPage()));
    }
    return later == 0 || match.lastEarlier().isPresent() ? Optional.of(match) : Optional.empty();
  }

  private void readBetween(long low, long lowTime, long high, long highTime) {
    boolean isNearby = low < foundPage + NEARBY_PAGES && high > foundPage - NEARBY_PAGES;
    if (high - low > 1
        && pagesLeft > 0
        && (isNearby || high - low > spacing || lowTime > highTime)) {
      long middle = low + (high - low) / 2;
      long middleTime = read(middle);
      readBetween(low, lowTime, middle, middleTime);
      readBetween(middle, middleTime, high, highTime);
    }
  }

  /** Adds the changes of a page, and returns the time of its last one, or 0. */
  private long read(long page) {
    pagesLeft--;
    long time = 0;
    try {
      for (RevisionChanges changes : history.changesOf(page)) {
        if (changes.revision() >= history.first()) {
          time = changes.origin().time();
          match.add(changes.revision(), time);
        }
      }
    } catch (UnreadableValue damaged) {
      // Damage elsewhere in the history must not prevent an undo.
    }
    return time;
  }
}
