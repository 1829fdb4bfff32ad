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

  /** Decoding one change counts as this many steps. */
  private static final int ROW_STEPS = 2;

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
    long number = history.pageOf(next);
    // A watch that keeps up begins within the last page, and needs no index.
    RunSearch runs = number + 1 < history.openPage() ? new RunSearch(history, index) : null;
    while (number < history.openPage()) {
      long wanted = runs == null || isFull() ? number : runs.skipFrom(number);
      if (wanted == number && (isFull() || !addPage(history, number, index, mayBlock))) {
        return this;
      }
      number = Math.max(wanted, number + 1);
      next = history.page(number - 1).last() + 1;
    }
    return addNewest(history.openLog());
  }

  /** Returns whether the whole page was examined. */
  private boolean addPage(PagedHistory history, long number, ChangeIndex index, boolean mayBlock) {
    Page page = history.page(number);
    List<RevisionChanges> objects = history.closedPages().objectsOrNull(number);
    ChangeIndex.Loaded loaded = objects == null ? index.loaded(page) : null;
    if (loaded != null) {
      return add(page, loaded.blob(), loaded.rows());
    }
    boolean isLive = objects != null && number == history.openPage() - 1 && next > page.first();
    PageKeys known = isLive ? null : index.keysOf(0, page);
    boolean indexes = !isLive && known == null && index.hasRoom();
    if (indexes && objects != null) {
      known = index.add(page, changedKeys(objects));
      steps += PAGE_STEPS;
    }
    steps++;
    if (known != null && known.partsWith(keys) == 0 && !removesAny(page)) {
      return true;
    }
    if (objects != null) {
      return add(objects);
    }
    if (!mayBlock) {
      end = End.PAGE;
      // The selection that reads the page finds these again, and so fills a whole response.
      next = revisions.isEmpty() ? next : revisions.getFirst().revision();
      revisions.clear();
      return false;
    }
    Bytes blob = page.blob().readAndCache();
    PageRows rows = known == null ? null : index.rowsOf(page, blob, known);
    List<Bytes> changed = new ArrayList<>();
    boolean isWhole =
        rows != null
            ? add(page, blob, rows)
            : add(PageCodec.decode(page, blob, keys, changed::add));
    if (indexes) {
      index.add(page, changed);
    }
    steps += PAGE_STEPS;
    return isWhole;
  }

  private boolean add(Page page, Bytes blob, PageRows rows) {
    List<PageRows.Row> wanted = rows.of(keys);
    boolean isWhole = add(PageCodec.decode(page, blob, wanted));
    steps += 1 + ROW_STEPS * wanted.size();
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

  /** Skips pages by the runs of the index, and searches the keys of each run only once. */
  private final class RunSearch {
    private final PagedHistory history;
    private final ChangeIndex index;

    /** For each level, the page after the run that was searched last, and the result. */
    private final long[] ends = new long[ChangeIndex.TOP_LEVEL + 1];

    private final int[] parts = new int[ChangeIndex.TOP_LEVEL + 1];

    private RunSearch(PagedHistory history, ChangeIndex index) {
      this.history = history;
      this.index = index;
    }

    /** Returns a page from {@code number} on, before which no page changes the keys. */
    private long skipFrom(long number) {
      for (int level = ChangeIndex.TOP_LEVEL; level > 0; level--) {
        long partPages = ChangeIndex.pagesOfRun(level - 1);
        long pages = ChangeIndex.FAN_OUT * partPages;
        if (number >= ends[level]) {
          ends[level] = number - number % pages + pages;
          parts[level] = search(level, ends[level] - pages);
        }
        long first = ends[level] - pages;
        int part = (int) ((number - first) / partPages);
        int later = parts[level] >>> part;
        if (later % 2 == 0) {
          return later == 0
              ? ends[level]
              : first + (part + Integer.numberOfTrailingZeros(later)) * partPages;
        }
      }
      return number;
    }

    private int search(int level, long first) {
      if (first < history.closedPages().log().oldest() || ends[level] > history.openPage()) {
        return PageKeys.ALL_PARTS;
      }
      PageKeys known = index.keysOf(level, history.page(first));
      if (known == null) {
        known = index.addRun(level, history, first);
        steps += known == null ? 0 : (int) (ends[level] - first) * PAGE_STEPS / 8;
      }
      steps++;
      return known == null ? PageKeys.ALL_PARTS : known.partsWith(keys);
    }
  }
}
