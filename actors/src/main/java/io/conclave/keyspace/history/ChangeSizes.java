package io.conclave.keyspace.history;

import io.conclave.base.Bytes;
import io.conclave.keyspace.history.RevisionChanges.Changed;
import io.conclave.keyspace.history.RevisionChanges.Part;
import io.conclave.keyspace.history.RevisionChanges.Removed;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.tree.Directory;

/** Receives the size of each change in a history, as {@link ChangeHistory#bytes} counts it. */
interface ChangeSizes {

  /** A put or delete of one key, at {@link Origin#time}. */
  void changed(Bytes key, long bytes, long time);

  /** A bulk removal of the keys below {@code root}. */
  void removed(Directory root, long time);

  /** A bulk removal that may be partly packed. */
  default void removed(Removed removed, long time) {
    for (PackedKeys some : removed.packed()) {
      for (RemovedKey each : some.keys(KeyRange.ALL)) {
        long valueBytes = each.last().map(last -> last.content().length()).orElse(0);
        changed(each.key(), each.key().length() + valueBytes, time);
      }
    }
    removed(removed.root(), time);
  }

  /** Passes on all changes that are not compacted. It reads every page, but no large value. */
  static void scan(ChangeHistory history, ChangeSizes to) {
    long next = history.first();
    if (history instanceof PagedHistory paged) {
      for (long number = paged.oldestKeptPage(); number < paged.openPage(); number++) {
        Page page = paged.page(number);
        PageCodec.scan(page, page.blob().read(), history.first(), to);
        next = page.last() + 1;
      }
    }
    history.revisionsFrom(next).forEach(changes -> scan(changes, to));
  }

  private static void scan(RevisionChanges changes, ChangeSizes to) {
    long time = changes.origin().time();
    long shared = changes.origin().user().length();
    for (Part part : changes.parts()) {
      switch (part) {
        case Changed one -> to.changed(one.key(), shared + one.size().bytes(), time);
        case Removed removed -> to.removed(removed, time);
      }
      shared = 0;
    }
  }
}
