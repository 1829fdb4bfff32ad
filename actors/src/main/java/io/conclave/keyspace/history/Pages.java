package io.conclave.keyspace.history;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * The closed pages of a {@link PagedHistory}. Their numbers are local to a member. The oldest ones
 * may be compacted and only retained, and the newest ones also have their changes as objects.
 *
 * @param deleting the pages of {@code log} that have deletions, with numbers of their own
 * @param oldestKept the number of the first page that is not completely compacted
 * @param packedBefore no kept page with a lower number {@linkplain Page#hasSubtrees has subtrees}
 * @param size the size of the pages from {@code oldestKept} on
 * @param recent the objects of the last pages, oldest first
 * @param releasedBytes see {@link ChangeHistory#releasedBytes}
 */
record Pages(
    BoundedLog<Page> log,
    BoundedLog<Page> deleting,
    long oldestKept,
    long packedBefore,
    HistorySize size,
    List<Recent> recent,
    long releasedBytes) {
  static Pages none(long releasedBytes) {
    return new Pages(
        BoundedLog.unlimited(),
        BoundedLog.unlimited(),
        1,
        1,
        HistorySize.ZERO,
        List.of(),
        releasedBytes);
  }

  /** The objects of one page, and the heap that they take beside its summary. */
  record Recent(List<RevisionChanges> revisions, long heapBytes) {
    private long replacedHeapBytes() {
      return revisions.stream().mapToLong(RevisionChanges::replacedHeapBytes).sum();
    }
  }

  /** The number that the next page will get. */
  long next() {
    return log.newest() + 1;
  }

  /** Returns the first page that ends at {@code revision} or later, or {@link #next} if none. */
  long numberOf(long revision) {
    return log.firstReaching(revision, Page::last);
  }

  List<RevisionChanges> objectsOrNull(long number) {
    long position = number - (next() - recent.size());
    return position < 0 ? null : recent.get((int) position).revisions;
  }

  /** Passes on the pages with deletions that end at {@code revision} or later, newest first. */
  void forEachDeletingFrom(long revision, Consumer<Page> action) {
    long oldest = deleting.firstReaching(revision, Page::last);
    for (long number = deleting.newest(); number >= oldest; number--) {
      action.accept(deleting.at(number));
    }
  }

  private BoundedLog<Page> deletingWith(Page page) {
    return page.hasDeletions() ? deleting.append(page) : deleting;
  }

  /** Adds a page from a snapshot. */
  Pages append(Page page) {
    return new Pages(
        log.append(page),
        deletingWith(page),
        oldestKept,
        packedBefore,
        size.plus(page.size()),
        List.of(),
        releasedBytes);
  }

  /**
   * Adds a page with its objects, and drops those of older pages beyond {@code recentBytesMax}. A
   * page counts as at most half of that, so that one very large revision does not displace the
   * revisions just before it.
   */
  Pages append(Page page, Recent objects, long recentBytesMax) {
    List<Recent> all = new ArrayList<>(recent);
    all.add(objects);
    int from = all.size();
    for (long bytes = 0; from > 0 && bytes <= recentBytesMax; from--) {
      bytes += Math.min(all.get(from - 1).heapBytes, recentBytesMax / 2 + 1);
    }
    return new Pages(
            log.append(page),
            deletingWith(page),
            oldestKept,
            packedBefore,
            size.plus(page.size()),
            all,
            releasedBytes)
        .withoutOldestObjects(from);
  }

  private Pages withoutOldestObjects(int count) {
    long released = recent.subList(0, count).stream().mapToLong(Recent::replacedHeapBytes).sum();
    List<Recent> rest = List.copyOf(recent.subList(count, recent.size()));
    return new Pages(log, deleting, oldestKept, packedBefore, size, rest, releasedBytes + released);
  }

  /** Counts heap that was released at once, because no page refers to it. */
  Pages afterRelease(long bytes) {
    return new Pages(log, deleting, oldestKept, packedBefore, size, recent, releasedBytes + bytes);
  }

  /** Packs the bulk removals before page {@code end}, as far as {@code packer} gets. */
  Pages packed(RemovalPacker packer, long end) {
    Pages pages = this;
    long number = Math.max(oldestKept, packedBefore);
    while (number < end && !packer.isExhausted()) {
      if (pages.log.at(number).hasSubtrees()) {
        pages = pages.withRemovals(number, packer::pack);
      } else {
        number++;
      }
    }
    return new Pages(
        pages.log,
        pages.deleting,
        oldestKept,
        number,
        pages.size,
        pages.recent,
        pages.releasedBytes);
  }

  /** Changes the bulk removals of a kept page, and drops the objects that have the former ones. */
  Pages withRemovals(long number, UnaryOperator<RevisionChanges.Removed> change) {
    Page before = log.at(number);
    Page after = before.withRemovals(change);
    HistorySize freed = before.size().minus(after.size());
    return new Pages(
            log.with(number, after),
            deleting.with(deleting.firstReaching(before.last(), Page::last), after),
            oldestKept,
            packedBefore,
            size.minus(freed),
            recent,
            releasedBytes + Math.max(0, freed.heapBytes()))
        .withoutObjectsBefore(number + 1);
  }

  private Pages withoutObjectsBefore(long number) {
    return withoutOldestObjects((int) Math.max(0, recent.size() - (next() - number)));
  }

  /** Marks the pages that end before {@code revision} as compacted. */
  Pages compactedBefore(long revision) {
    long number = oldestKept;
    HistorySize rest = size;
    for (; number < next() && log.at(number).last() < revision; number++) {
      rest = rest.minus(log.at(number).size());
    }
    return new Pages(log, deleting, number, packedBefore, rest, recent, releasedBytes);
  }

  /**
   * Returns the revision before which compacted pages have to be released at once, or 0. That is
   * the case if the bulk removals in later compacted pages exceed {@code heapBytesMax}. One removal
   * alone never does.
   */
  long releaseNeededBefore(long heapBytesMax) {
    long bytes = 0;
    for (long number = oldestKept - 1; number >= log.oldest(); number--) {
      if (bytes > heapBytesMax) {
        return log.at(number).last() + 1;
      }
      bytes += Math.min(log.at(number).sizeOfRemovals().heapBytes(), heapBytesMax / 2 + 1);
    }
    return 0;
  }

  /** Drops the pages that end before {@code revision}, which must all be compacted. */
  Pages releasedBefore(long revision) {
    long oldest = numberOf(revision);
    long released = releasedBytes;
    for (long number = log.oldest(); number < oldest; number++) {
      released += log.at(number).size().heapBytes();
    }
    return new Pages(
            log.from(oldest),
            deleting.from(deleting.firstReaching(revision, Page::last)),
            oldestKept,
            packedBefore,
            size,
            recent,
            released)
        .withoutObjectsBefore(oldest);
  }
}
