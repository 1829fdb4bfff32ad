package io.conclave.watch;

import io.conclave.auth.PathRights;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.history.LiveEvent;
import io.conclave.keyspace.key.KeyPath;

/**
 * The parameters of a v2 watch (spec v2-keys §13).
 *
 * @param waitIndex the first index of interest, unsigned; 0 for "from now on"
 * @param recursive whether keys below {@code key} match too
 * @param hidden whether hidden keys below it, whose names begin with an underscore, match too
 * @param stream whether to keep delivering after the first event
 * @param file whether the events of a file at {@code key} itself match
 */
public record WatchQuery(
    KeyPath key, boolean recursive, boolean hidden, boolean stream, long waitIndex, boolean file) {
  public WatchQuery(
      KeyPath key, boolean recursive, boolean hidden, boolean stream, long waitIndex) {
    this(key, recursive, hidden, stream, waitIndex, true);
  }

  /** Returns this query without the file at its key, if {@code rights} do not cover that. */
  public WatchQuery limitedTo(PathRights rights) {
    return new WatchQuery(key, recursive, hidden, stream, waitIndex, rights.readsKey());
  }

  /** Whether {@code rights} cover all events that match. */
  public boolean isCoveredBy(PathRights rights) {
    return (!file || rights.readsKey()) && (!recursive || rights.readsBelow());
  }

  boolean matches(LiveEvent live) {
    return live.concerns(key, recursive, hidden) && (file || !showsFile(live.event()));
  }

  private boolean showsFile(KeyEvent event) {
    return event.key().equals(key)
        && (event.node().hasValue()
            || event.isCompacted()
            || event.prevNode().filter(before -> !before.dir()).isPresent());
  }
}
