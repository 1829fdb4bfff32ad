package io.conclave.keyspace.history;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;

/**
 * The next revisions of a history that may change a range of keys, as far as they fill one response
 * of a watch. The work for one selection is limited, so it may be empty although more follows.
 */
public final class Selection {
  /** The size at which a selection is full. A revision is never split, so it can be larger. */
  private static final long BYTES_MAX = 256 << 10;

  /** The limit on the revisions that are examined and the pages that are skipped. */
  private static final int STEPS_MAX = 2_000;

  /** Reading a page, or putting it into the index, counts as this many steps. */
  private static final int PAGE_STEPS = 125;

  private final KeyRange keys;
  private final List<RevisionChanges> revisions = new ArrayList<>(2);
  private long bytes;
  private int steps;
  private long next;
  private End end = End.LIMIT;

  /** Why a selection ends. */
  public enum End {
    LIMIT,
    /** The history has no later changes. */
    HISTORY,
    /** The next page must be read, which may block. */
    PAGE
  }

  Selection(long from, KeyRange keys) {
    this.next = from;
    this.keys = keys;
  }

  /** Returns the revisions, oldest first. They may lack origins, and the changes of other keys. */
  public List<RevisionChanges> revisions() {
    return revisions;
  }

  /** Returns the first revision that was not examined. */
  public long next() {
    return next;
  }

  public End end() {
    return end;
  }

  /** Returns a measure of the work, in revisions that were examined. */
  public int steps() {
    return steps;
  }

  /** Examines the newest revisions of a history, which are objects. */
  Selection addNewest(BoundedLog<RevisionChanges> log) {
    long first = log.firstReaching(next, RevisionChanges::revision);
    if (add(first, log.newest() + 1, log::at)) {
      end = End.HISTORY;
    }
    return this;
  }

  /**
   * Examines a paged history.
   *
   * @param mayBlock whether pages are read that have left the heap
   */
  Selection addPages(PagedHistory history, ChangeIndex index, boolean mayBlock) {
    for (long number = history.pageOf(next); number < history.openPage(); ) {
      long skipped = isFull() ? 0 : skipRun(history, number, index);
      if (skipped == 0 && (isFull() || !addPage(history, number, index, mayBlock))) {
        return this;
      }
      number += Math.max(1, skipped);
      next = history.page(number - 1).last() + 1;
    }
    return addNewest(history.openLog());
  }

  /** Returns the pages of the longest run from page {@code first} on without the keys, or 0. */
  private long skipRun(PagedHistory history, long first, ChangeIndex index) {
    for (int level = ChangeIndex.TOP_LEVEL; level > 0; level--) {
      long pages = ChangeIndex.pagesOfRun(level);
      if (first % pages == 0 && first + pages <= history.openPage()) {
        PageKeys known = index.keysOf(level, history.page(first));
        if (known == null) {
          known = index.addRun(level, history, first);
          steps += known == null ? 0 : (int) pages * PAGE_STEPS / 8;
        }
        steps++;
        if (known != null && !known.hasAnyOf(keys)) {
          return pages;
        }
      }
    }
    return 0;
  }

  /** Returns whether the whole page was examined. */
  private boolean addPage(PagedHistory history, long number, ChangeIndex index, boolean mayBlock) {
    Page page = history.page(number);
    List<RevisionChanges> objects = history.closedPages().objectsOrNull(number);
    // A watch that keeps up begins within the last page, and needs no index.
    boolean isLive = objects != null && number == history.openPage() - 1 && next > page.first();
    PageKeys known = isLive ? null : index.keysOf(0, page);
    boolean indexes = !isLive && known == null && index.hasRoom();
    if (indexes && objects != null) {
      known = index.add(page, changedKeys(objects));
      steps += PAGE_STEPS;
    }
    steps++;
    if (known != null && !known.hasAnyOf(keys) && !removesAny(page)) {
      return true;
    }
    if (objects != null) {
      return add(objects);
    }
    if (!mayBlock) {
      end = End.PAGE;
      return false;
    }
    Bytes blob = page.blob().readAndCache();
    PageRows rows = known == null ? null : index.rowsOf(page, blob);
    List<Bytes> changed = new ArrayList<>();
    List<RevisionChanges> decoded =
        rows != null
            ? rows.decode(page, blob, keys)
            : PageCodec.decode(page, blob, keys, changed::add);
    if (indexes) {
      index.add(page, changed);
    }
    boolean isWhole = add(decoded);
    steps += PAGE_STEPS;
    return isWhole;
  }

  private boolean removesAny(Page page) {
    for (Page.Removal removal : page.removals()) {
      if (removal.revision() >= next && removal.part().count(keys) > 0) {
        return true;
      }
    }
    return false;
  }

  /** The bulk removals among the objects of a page are those that the page itself has. */
  private static List<Bytes> changedKeys(List<RevisionChanges> objects) {
    List<Bytes> changed = new ArrayList<>();
    for (RevisionChanges changes : objects) {
      for (RevisionChanges.Part part : changes.parts()) {
        if (part instanceof RevisionChanges.Changed one) {
          changed.add(one.key());
        }
      }
    }
    return changed;
  }

  private boolean add(List<RevisionChanges> page) {
    LongFunction<RevisionChanges> at = position -> page.get((int) position);
    long first =
        BoundedLog.firstReaching(next, 0, page.size(), position -> at.apply(position).revision());
    return add(first, page.size(), at);
  }

  private boolean add(long first, long last, LongFunction<RevisionChanges> at) {
    for (long position = first; position < last; position++) {
      if (isFull()) {
        return false;
      }
      RevisionChanges changes = at.apply(position);
      if (changes.mayChange(keys)) {
        revisions.add(changes);
        bytes += changes.bytes();
      }
      steps++;
      next = changes.revision() + 1;
    }
    return true;
  }

  private boolean isFull() {
    return bytes >= BYTES_MAX || steps >= STEPS_MAX;
  }
}
