package io.conclave.watch.range;

import io.conclave.keyspace.tree.HistoryLimits;
import io.conclave.keyspace.tree.KeyChange;
import io.conclave.keyspace.tree.KeyRange;
import io.conclave.keyspace.tree.RevisionChanges;
import java.util.Iterator;

/**
 * What a client wants to be told.
 *
 * @param id of the watch within its stream
 * @param previous the values before, too
 * @param fragments long answers shall come in parts
 * @param notifies the client wants to know now and then how far it is
 */
public record Wish(
    long id,
    KeyRange keys,
    boolean puts,
    boolean deletes,
    boolean previous,
    boolean fragments,
    boolean notifies) {
  /** Returns the changes of one revision that the client wants. */
  Iterator<KeyChange> select(RevisionChanges revision) {
    return revision.iterator(keys, puts, deletes, previous);
  }

  long bytes() {
    return HistoryLimits.EVENT_BYTES + 2L * (keys.key().length() + keys.end().length());
  }

  Wish withId(long given) {
    return new Wish(given, keys, puts, deletes, previous, fragments, notifies);
  }
}
