package io.conclave.keyspace.history;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.tree.FileNode;
import io.conclave.keyspace.tree.FlatWalk;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Rolls one range back to a revision R, and loads only about as many pages as hold changes of its
 * keys. No index of keys is needed, because every change has the key's previous state, and the mod
 * revision of that state leads to the change before.
 *
 * <p>A key that existed at R is still live, or was deleted after R, with a create revision of at
 * most R. The tree and the summaries of the pages show both kinds. If such a key was modified after
 * R, its state at R is the previous state in its first change after R.
 *
 * <p>For example, R is in page 2, and a key was last modified in page 90. Page 90 shows that the
 * change before was in page 40, whose previous state is older than R: two pages suffice. Another
 * key was modified in every page, so going backward would take 88 pages, but page 2 or 3 has its
 * first change. The search therefore alternates between both directions, for many keys at once.
 */
final class KeySearch {
  /** The heap for the keys that are searched at once. Each batch loads a page at most once. */
  private static final long BATCH_BYTES_MAX = 8 << 20;

  /** The heap of an entry in {@link #pending}, without the bytes of its key. */
  private static final int PENDING_BYTES = 88;

  private final PagedHistory history;
  private final KeyRange range;
  private final Rollback rollback;
  private final long revision;

  /** The number of the first page that has a change after {@link #revision}. */
  private final long firstPage;

  /** For each key that is searched, the page of its earliest known change after the revision. */
  private final Map<Bytes, Long> pending = new HashMap<>();

  private final TreeMap<Long, Integer> pendingCountByPage = new TreeMap<>();
  private long pendingBytes;

  KeySearch(PagedHistory history, KeyRange range, Rollback rollback) {
    this.history = history;
    this.range = range;
    this.rollback = rollback;
    this.revision = rollback.revision();
    this.firstPage = history.pageOf(revision + 1);
  }

  void run() {
    boolean existed = false;
    for (FlatWalk walk = new FlatWalk(rollback.live(), range); walk.next(); ) {
      Revisions revisions = walk.file().revisions();
      existed = revisions.created() <= revision;
      if (!existed) {
        rollback.restore(walk.key(), null, false);
      } else if (revisions.modified() > revision) {
        search(walk.key(), history.pageOf(revisions.modified()));
      }
    }
    if (!(existed && range.isOneKey())) {
      findDeletedKeys();
    }
    resolvePending();
  }

  /**
   * The first page comes last, because its summary may also show a key that was deleted before the
   * revision. Such an entry must not take the place of a later one for the same key.
   */
  private void findDeletedKeys() {
    for (RevisionChanges changes : history.changesOf(history.openPage())) {
      if (changes.revision() > revision) {
        changes.parts().forEach(this::findDeletedKeys);
      }
    }
    history.closedPages().forEachDeletingFrom(revision + 1, this::findDeletedKeys);
  }

  private void findDeletedKeys(Page page) {
    for (Page.Removal removal : page.removals()) {
      if (removal.revision() > revision) {
        findDeletedKeys(removal.part());
      }
    }
    page.deleted().forEachCreatedUpTo(revision, range, key -> search(key, numberOf(page)));
  }

  private long numberOf(Page page) {
    return history.pageOf(page.last());
  }

  private void findDeletedKeys(RevisionChanges.Part part) {
    switch (part) {
      case RevisionChanges.Changed changed -> {
        if (changed.isDelete() && range.contains(changed.key())) {
          onDeleted(new RemovedKey.InTree(changed.key(), changed.beforeOrNull()));
        }
      }
      case RevisionChanges.Removed removed -> {
        for (RemovalWalk walk = new RemovalWalk(removed, range); walk.next(); ) {
          onDeleted(walk.current());
        }
      }
    }
  }

  private void onDeleted(RemovedKey deleted) {
    Bytes key = deleted.key();
    Revisions revisions = deleted.last().orElseThrow().revisions();
    if (revisions.modified() <= revision) {
      rollback.restore(key, deleted.file(), deleted.isDecoded());
    } else if (revisions.created() <= revision) {
      search(key, history.pageOf(revisions.modified()));
    }
  }

  private void search(Bytes key, long page) {
    if (!pending.containsKey(key)) {
      addPending(key, page);
      pendingBytes += PENDING_BYTES + key.length();
      rollback.requireRoomFor(pendingBytes);
      if (pendingBytes > BATCH_BYTES_MAX) {
        resolvePending();
      }
    }
  }

  private void addPending(Bytes key, long page) {
    pending.put(key, page);
    pendingCountByPage.merge(page, 1, Integer::sum);
  }

  private void resolvePending() {
    long forward = firstPage;
    for (boolean backward = true; lastPendingPage() >= forward; backward = !backward) {
      long page = backward ? lastPendingPage() : forward++;
      visit(page);
      pendingCountByPage.remove(page);
    }
    pending.clear();
    pendingCountByPage.clear();
    pendingBytes = 0;
  }

  private long lastPendingPage() {
    return pendingCountByPage.isEmpty() ? -1 : pendingCountByPage.lastKey();
  }

  private void visit(long page) {
    boolean decoded = !history.hasObjects(page);
    for (RevisionChanges changes : history.changesOf(page, range)) {
      if (changes.revision() > revision) {
        for (RevisionChanges.Part part : changes.parts()) {
          if (part instanceof RevisionChanges.Changed changed
              && pending.getOrDefault(changed.key(), -1L) >= page) {
            onFirstChangeInPage(changed, decoded);
          }
        }
      }
    }
  }

  private void onFirstChangeInPage(RevisionChanges.Changed changed, boolean decoded) {
    pendingCountByPage.computeIfPresent(
        pending.remove(changed.key()), (page, count) -> count == 1 ? null : count - 1);
    FileNode before = changed.beforeOrNull();
    if (before == null) {
      return; // the first page showed a deletion from before the revision
    }
    if (before.revisions().modified() <= revision) {
      rollback.restore(changed.key(), before, decoded);
    } else {
      addPending(changed.key(), history.pageOf(before.revisions().modified()));
    }
  }
}
