package io.conclave.keyspace.history;

import static io.conclave.base.Require.require;

import io.conclave.base.Value;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.tree.KeyCount;
import java.util.List;
import java.util.OptionalLong;

/**
 * The history from command version 7 on, which only a compaction shortens. New revisions collect in
 * an {@link OpenPage}. When that is full, it is packed into a {@link Page}, whose changes can leave
 * the heap. The bounds of pages depend only on the changes and on the history's byte limit, so all
 * members have the same pages.
 *
 * <p>A member also keeps the objects of the last few megabytes of pages, so that watches that are
 * up to date neither decode nor read anything.
 *
 * <p>For example, three closed pages hold the revisions 1 to 100, 101 to 200 and 201 to 300. No v3
 * key has changed at 248 or 249, and a client compacts to 250.
 *
 * <ul>
 *   <li>{@link #compacted} is 250, the revision that the client has named.
 *   <li>{@link #first} is 248, because the last dropped change is at 247. A new watch from 248 on
 *       misses nothing.
 *   <li>The third page is the oldest <em>kept</em> one. It counts in full in the history's size,
 *       and a snapshot stores it, although some of its revisions are compacted.
 *   <li>The changes up to 247 are <em>retained</em>: {@link #firstRetained} has not moved, so a
 *       running watch can still read them.
 *   <li>Some seconds later they are <em>released</em>. {@link #firstRetained} is then 248 too, and
 *       the first two pages are gone.
 * </ul>
 */
public final class PagedHistory extends ChangeHistory {
  private static final int PAGE_BYTES_MAX = 64 << 10;

  /** With a small byte limit, a page is this fraction of it. */
  private static final int PAGE_DIVISOR = 16;

  /**
   * Only a page that ends with a mass delete, or with the replacement of huge values, is larger.
   */
  private static final long LARGE_PAGE_BYTES = 4 << 20;

  /** For each byte of heap in new changes, this many bytes of bulk removals are packed. */
  private static final int PACKING_FACTOR = 3;

  private static final long RECENT_BYTES_MAX = 4 << 20;

  /** {@link HistoryLimits#bytesMax}, which here bounds only what is kept as objects. */
  private final long bytesMax;

  private final long first;
  private final long compacted;
  private final Pages pages;
  private final OpenPage open;
  private final RetainedRange retention;
  private final long directoryTtlsFrom;

  private PagedHistory(
      long bytesMax,
      long first,
      long compacted,
      Pages pages,
      OpenPage open,
      RetainedRange retention,
      long directoryTtlsFrom) {
    this.bytesMax = bytesMax;
    this.first = first;
    this.compacted = compacted;
    this.pages = pages;
    this.open = open;
    this.retention = retention;
    this.directoryTtlsFrom = directoryTtlsFrom;
  }

  /**
   * Returns a history with the bounds and the retained changes of {@code former}, to which the
   * caller appends the other changes.
   */
  static PagedHistory continuing(
      ChangeHistory former, List<RevisionChanges> retained, long bytesMax) {
    long end = retained.isEmpty() ? 0 : retained.getLast().revision() + 1;
    PagedHistory history =
        new PagedHistory(
            bytesMax,
            former.first(),
            former.compacted(),
            Pages.none(former.releasedBytes()),
            OpenPage.EMPTY,
            RetainedRange.of(former.firstRetained(), end),
            0);
    // Members retain different changes, so these get pages of their own, which stay in the heap.
    for (RevisionChanges changes : retained) {
      history = history.append(changes, ValueKeeper.IN_HEAP);
    }
    history = history.open.isEmpty() ? history : history.closed(ValueKeeper.IN_HEAP);
    return history.with(history.pages.compactedBefore(end), OpenPage.EMPTY);
  }

  private PagedHistory with(Pages changedPages, OpenPage changedOpen) {
    return new PagedHistory(
        bytesMax, first, compacted, changedPages, changedOpen, retention, directoryTtlsFrom);
  }

  /** Adds the next page of a snapshot. All pages come before the revisions of the open page. */
  public PagedHistory withPage(
      StoredPage stored, List<Value> large, List<RevisionChanges.Removed> removals) {
    require(
        open.isEmpty() && stored.first() > newestRevision(),
        "the history page at revision %d is out of order",
        stored.first());
    return with(pages.append(new Page(stored, large, removals)), open);
  }

  @Override
  public PagedHistory paged(ValueKeeper values) {
    return this;
  }

  @Override
  public long first() {
    return first;
  }

  @Override
  public long firstRetained() {
    return retention.first();
  }

  /**
   * Whether compacted changes from {@code revision} on are still retained at a time. Only a log
   * entry releases them, so an idle member has them for longer than it may show them.
   */
  public boolean retains(long revision, long clusterTime) {
    return revision >= retention.at(clusterTime, Long.MAX_VALUE).first();
  }

  /**
   * Returns the revision from which this member knows that deleted keys have the TTLs of their v2
   * directories, or 0 if there is none yet. A snapshot does not store it, so members may differ.
   */
  public long directoryTtlsFrom() {
    return directoryTtlsFrom;
  }

  public PagedHistory withDirectoryTtlsFrom(long revision) {
    return new PagedHistory(bytesMax, first, compacted, pages, open, retention, revision);
  }

  @Override
  public long compacted() {
    return compacted;
  }

  /** A closed page counts in full until all its revisions are compacted. */
  private HistorySize size() {
    return pages.size().plus(open.size()).minus(open.compactedSize());
  }

  @Override
  public long bytes() {
    return size().bytes();
  }

  @Override
  public long heapBytes() {
    return size().heapBytes();
  }

  @Override
  public long removalHeapBytes() {
    return size().removalHeapBytes();
  }

  @Override
  public long storedBytes() {
    return size().storedBytes();
  }

  @Override
  public long revisionKeeping(long keptBytesMax, long heapBytesMax) {
    HistorySize rest = size();
    long revision = 0;
    for (long number = pages.oldestKept();
        number < openPage() && !rest.isWithin(keptBytesMax, heapBytesMax);
        number++) {
      rest = rest.minus(page(number).size());
      revision = page(number).last() + 1;
    }
    for (long position = open.positionOf(first);
        position <= open.log().newest() && !rest.isWithin(keptBytesMax, heapBytesMax);
        position++) {
      rest = rest.minus(open.log().at(position).size());
      revision = open.log().at(position).revision() + 1;
    }
    long possible = Math.min(revision, newestRevision());
    boolean frees = lastBefore(possible) >= first || endsLargePage(possible);
    return possible > compacted && frees ? possible : 0;
  }

  @Override
  public long releasedBytes() {
    return pages.releasedBytes();
  }

  /**
   * Returns the revision of the write that precedes the last {@code count} writes up to {@code
   * revision}, or 0 if the history has no such write. It reads only the summaries of pages.
   */
  public long revisionBeforeWrites(long count, long revision) {
    long position = open.positionOf(revision + 1) - open.log().oldest() - 1 - count;
    long found = position < 0 ? 0 : open.log().at(open.log().oldest() + position).revision();
    for (long number = Math.min(pageOf(revision), openPage() - 1);
        position < 0 && number >= pages.oldestKept();
        number--) {
      position += page(number).countUpTo(revision);
      if (position >= 0) {
        found = page(number).revisionAt(position);
      }
    }
    return found < first ? 0 : found;
  }

  /** The number of the first page that has revisions that are not compacted. */
  long oldestKeptPage() {
    return pages.oldestKept();
  }

  /** The number of the open page, which follows those of the closed pages. */
  long openPage() {
    return pages.next();
  }

  /** Returns the first page that can have changes at {@code revision} or later. */
  long pageOf(long revision) {
    return pages.numberOf(revision);
  }

  Pages closedPages() {
    return pages;
  }

  Page page(long number) {
    return pages.log().at(number);
  }

  /** Whether {@link #changesOf} needs no decoding. */
  boolean hasObjects(long number) {
    return number == openPage() || pages.objectsOrNull(number) != null;
  }

  /** Returns all revisions of a page, also compacted ones. It may block. */
  List<RevisionChanges> changesOf(long number) {
    if (number == openPage()) {
      return open.revisions();
    }
    List<RevisionChanges> objects = pages.objectsOrNull(number);
    return objects != null ? objects : PageCodec.decode(page(number), page(number).blob().read());
  }

  /** Like {@link #changesOf(long)}, but may leave out the changes of other keys. */
  List<RevisionChanges> changesOf(long number, KeyRange keys) {
    if (hasObjects(number)) {
      return changesOf(number);
    }
    // Clients that read single keys at one old revision need the same few pages again and again.
    Value blob = page(number).blob();
    return PageCodec.decode(
        page(number), keys.isOneKey() ? blob.readAndCache() : blob.read(), keys, key -> {});
  }

  BoundedLog<RevisionChanges> openLog() {
    return open.log();
  }

  @Override
  public boolean isRecent(long revision) {
    return hasObjects(pageOf(Math.max(revision, retention.first())));
  }

  @Override
  public Selection select(long from, KeyRange keys, ChangeIndex index, boolean mayBlock) {
    return new Selection(Math.max(from, retention.first()), keys).addPages(this, index, mayBlock);
  }

  @Override
  public List<RevisionChanges> load(long from) {
    long revision = Math.max(from, retention.first());
    long number = pageOf(revision);
    if (number == openPage()) {
      long position = open.positionOf(revision);
      return position > open.log().newest() ? List.of() : List.of(open.log().at(position));
    }
    List<RevisionChanges> objects = pages.objectsOrNull(number);
    if (objects != null) {
      return List.of(objects.get(positionIn(objects, revision)));
    }
    List<RevisionChanges> decoded =
        PageCodec.decode(page(number), page(number).blob().readAndCache());
    return decoded.subList(positionIn(decoded, revision), decoded.size());
  }

  private static int positionIn(List<RevisionChanges> page, long revision) {
    return (int)
        BoundedLog.firstReaching(revision, 0, page.size(), at -> page.get((int) at).revision());
  }

  /** Returns the revision of the newest change, or -1 if there is none. */
  long newestRevision() {
    if (!open.isEmpty()) {
      return open.last().revision();
    }
    return pages.log().size() == 0 ? -1 : page(openPage() - 1).last();
  }

  /** Returns the revision of the last change before {@code revision}, or -1 if none is known. */
  private long lastBefore(long revision) {
    long position = open.positionOf(revision);
    if (position > open.log().oldest()) {
      return open.log().at(position - 1).revision();
    }
    long number = pages.log().firstReaching(revision, Page::first) - 1;
    return number < pages.log().oldest() ? -1 : page(number).lastBefore(revision);
  }

  /** Returns the revision of the first change after the last compaction. It reads no page. */
  public OptionalLong firstUncompacted() {
    long number = pageOf(compacted + 1);
    if (number < openPage()) {
      return OptionalLong.of(page(number).firstAfter(compacted));
    }
    long position = open.positionOf(compacted + 1);
    return position > open.log().newest()
        ? OptionalLong.empty()
        : OptionalLong.of(open.log().at(position).revision());
  }

  @Override
  public long revisionAt(long index) {
    return lastIndex() == index && newestRevision() >= first ? newestRevision() : index;
  }

  /** Returns the last store index that the newest change took, or -1 if there is none. */
  private long lastIndex() {
    if (!open.isEmpty()) {
      return open.last().lastIndex();
    }
    return pages.log().size() == 0 ? -1 : page(openPage() - 1).lastIndex();
  }

  @Override
  public PagedHistory append(RevisionChanges next, ValueKeeper values) {
    PagedHistory before = open.canTake(next) ? this : closed(values);
    PagedHistory after = before.with(before.pages, before.open.append(next, first));
    return after.open.isFull(pageBytes()) ? after.closed(values) : after;
  }

  /**
   * Like {@link #append}, from command version 9 on. A large delete needs neither new heap nor disk
   * space, because its keys stay in their subtree. The pages that follow pack that subtree step by
   * step, faster than their own keys take the heap.
   */
  public PagedHistory appendAndPack(RevisionChanges next, ValueKeeper values) {
    // A large revision gets a page of its own, so that a compaction to it frees all earlier values.
    // Only a closed page can store that a part has taken several indexes.
    PagedHistory after =
        next.lastIndex() >= next.revision() + next.parts().size()
                || next.bytes() > LARGE_PAGE_BYTES && next.size().bytes() > LARGE_PAGE_BYTES
            ? sealed(values).closed(List.of(next.withDeletesInBulk()), next.size(), values)
            : append(next, values);
    long directoryBytes = next.replacedDirectoryBytes();
    if (directoryBytes > 0) {
      after = after.with(after.pages.afterRelease(directoryBytes), after.open);
    }
    if (after.openPage() == openPage()) {
      return after;
    }
    long written =
        next.writtenHeapBytes()
            + open.revisions().stream().mapToLong(RevisionChanges::writtenHeapBytes).sum();
    RemovalPacker packer = new RemovalPacker(PACKING_FACTOR * written, values);
    return after.with(after.pages.packed(packer, openPage()), after.open);
  }

  /**
   * Closes the open page. A snapshot derives the last index of a revision in the open page from the
   * number of its parts, which is wrong for revisions that were imported from etcd.
   */
  public PagedHistory sealed(ValueKeeper values) {
    return open.isEmpty() ? this : closed(values);
  }

  private int pageBytes() {
    return Math.clamp(bytesMax / PAGE_DIVISOR, HeapBytes.SHARED_VALUE_BYTES_MIN, PAGE_BYTES_MAX);
  }

  private PagedHistory closed(ValueKeeper values) {
    return closed(
        open.revisions().stream().map(RevisionChanges::expanded).toList(), open.size(), values);
  }

  private PagedHistory closed(
      List<RevisionChanges> revisions, HistorySize size, ValueKeeper values) {
    Page page = PageCodec.pack(revisions, pageBytes() + pageBytes() / 4, values);
    long objectBytes = Math.max(0, size.heapBytes() - page.sizeOfRemovals().heapBytes());
    Pages.Recent objects = new Pages.Recent(revisions, objectBytes);
    Pages longer = pages.append(page, objects, Math.min(bytesMax, RECENT_BYTES_MAX));
    return with(longer.compactedBefore(first), OpenPage.EMPTY);
  }

  /** Existing pages stay as they are. */
  @Override
  public ChangeHistory resized(HistoryLimits limits) {
    return new PagedHistory(
        limits.bytesMax(), first, compacted, pages, open, retention, directoryTtlsFrom);
  }

  @Override
  public ChangeHistory compact(long revision, boolean allowsGap) {
    long end = endsLargePage(revision) ? revision + 1 : lastBefore(revision) + 1;
    return compact(revision, end, allowsGap);
  }

  /**
   * Like {@link #compact}, from command version 9 on. A watch can always start at {@code revision}.
   * A large delete at that revision loses only the previous states of its keys.
   */
  public PagedHistory compactKeepingEvents(long revision) {
    PagedHistory after = compact(revision, lastBefore(revision) + 1, true);
    long number = pageOf(revision);
    return revision >= first && endsLargePage(revision) && !page(number).removals().isEmpty()
        ? after.with(after.pages.withRemovals(number, RemovalPacker::withoutStates), after.open)
        : after;
  }

  /**
   * @param end the revision after the last change that is dropped
   */
  private PagedHistory compact(long revision, long end, boolean allowsGap) {
    long kept = firstAfterCompaction(Math.max(first, end), revision, allowsGap);
    RetainedRange longer = retention.extendedTo(end);
    Pages rest = pages.compactedBefore(kept);
    return new PagedHistory(
            bytesMax, kept, revision, rest, open.compactedBefore(kept), longer, directoryTtlsFrom)
        .releasedBefore(rest.releaseNeededBefore(bytesMax));
  }

  /**
   * Whether a compaction to {@code revision} also frees what that revision has deleted. Otherwise a
   * mass delete and a compaction to the current revision would free nothing.
   */
  private boolean endsLargePage(long revision) {
    long number = pageOf(revision);
    return number < openPage()
        && page(number).last() == revision
        && page(number).size().bytes() > LARGE_PAGE_BYTES;
  }

  /** Drops the changes before {@code revision}, also from the open page, and retains none. */
  public PagedHistory discardedBefore(long revision) {
    long kept = Math.max(first, revision);
    OpenPage rest = OpenPage.EMPTY;
    for (RevisionChanges changes : open.revisions()) {
      rest = changes.revision() < kept ? rest : rest.append(changes, kept);
    }
    Pages later = pages.compactedBefore(kept).releasedBefore(kept);
    return new PagedHistory(
        bytesMax, kept, compacted, later, rest, RetainedRange.of(kept, kept), directoryTtlsFrom);
  }

  /**
   * Returns the history for a backup, in which the oldest page has lost its compacted changes. If
   * the revision {@code byClient} of a client's compaction has replaced values, it is dropped too.
   * This may block on the disk.
   */
  public PagedHistory withoutCompacted(long byClient) {
    boolean hasReplaced =
        from(byClient)
            .filter(changes -> changes.revision() == byClient && changes.replacedHeapBytes() > 0)
            .isPresent();
    PagedHistory rest = discardedBefore(hasReplaced ? byClient + 1 : first);
    Pages kept = Pages.none(0);
    for (Page page : rest.pages.log().toList()) {
      kept = kept.append(page.first() < rest.first ? page.from(rest.first) : page);
    }
    return rest.with(kept, rest.open);
  }

  @Override
  public ChangeHistory releasedAt(long clusterTime, long firstNeeded) {
    return retention.isEmpty() ? this : retaining(retention.at(clusterTime, firstNeeded));
  }

  private PagedHistory releasedBefore(long revision) {
    return retaining(retention.from(revision));
  }

  private PagedHistory retaining(RetainedRange rest) {
    if (rest.equals(retention)) {
      return this;
    }
    Pages kept = rest.first() > retention.first() ? pages.releasedBefore(rest.first()) : pages;
    return new PagedHistory(bytesMax, first, compacted, kept, open, rest, directoryTtlsFrom);
  }

  /** Reverts all later changes if they are fewer than the keys that a search would visit. */
  @Override
  void rollBack(KeyRange range, Rollback rollback) {
    long revision = rollback.revision();
    if (newestRevision() <= revision) {
      return;
    }
    if (lastIndex() - revision > KeyCount.of(rollback.live(), range)) {
      new KeySearch(this, range, rollback).run();
      return;
    }
    long firstPage = pageOf(revision + 1);
    for (long number = openPage(); number >= firstPage; number--) {
      boolean decoded = !hasObjects(number);
      for (RevisionChanges changes : changesOf(number, range).reversed()) {
        if (changes.revision() > revision) {
          rollback.undo(changes, range, decoded);
        }
      }
    }
  }

  /** The compacted revisions of the open page are included, because they will be in its blob. */
  @Override
  public void writeTo(StoredChanges to) {
    to.changesFrom(first, compacted);
    to.paged();
    for (long number = pages.oldestKept(); number < openPage(); number++) {
      page(number).writeTo(to);
    }
    open.revisions().forEach(changes -> changes.writeTo(to));
  }
}
