package io.conclave.watch.range;

import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.history.RevisionChanges;
import io.conclave.keyspace.key.KeyRange;
import java.util.Iterator;

/**
 * The specification of a v3 watch: which changes the client wants to receive, and in which form.
 *
 * @param id the id of the watch within its stream
 * @param previous whether events include the previous values
 * @param fragments whether long responses are split into fragments
 * @param progressNotify whether the client wants periodic progress notifications
 */
public record WatchSpec(
    long id,
    KeyRange keys,
    boolean puts,
    boolean deletes,
    boolean previous,
    boolean fragments,
    boolean progressNotify) {
  /** Returns the changes of one revision that the client wants. */
  Iterator<KeyChange> select(RevisionChanges revision) {
    return revision.iterator(keys, puts, deletes, previous);
  }

  public long bytes() {
    return HistoryLimits.EVENT_BYTES + 2L * (keys.key().length() + keys.end().length());
  }

  WatchSpec withId(long newId) {
    return new WatchSpec(newId, keys, puts, deletes, previous, fragments, progressNotify);
  }
}
