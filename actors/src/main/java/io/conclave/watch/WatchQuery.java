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
 * @param acceptsCompacted whether the client takes an event without the value that it replaced, in
 *     place of an error. It then misses only values that a later event has replaced in turn
 */
public record WatchQuery(
    KeyPath key,
    boolean recursive,
    boolean hidden,
    boolean stream,
    long waitIndex,
    boolean file,
    boolean acceptsCompacted) {
  public WatchQuery(
      KeyPath key, boolean recursive, boolean hidden, boolean stream, long waitIndex) {
    this(key, recursive, hidden, stream, waitIndex, true, false);
  }

  /** Returns the query of a v1 watch, which has no error for events that are gone. */
  public static WatchQuery ofV1(KeyPath key, long waitIndex) {
    return new WatchQuery(key, true, true, false, waitIndex, true, true);
  }

  /** Returns this query without the file at its key, if {@code rights} do not cover that. */
  public WatchQuery limitedTo(PathRights rights) {
    return new WatchQuery(
        key, recursive, hidden, stream, waitIndex, rights.readsKey(), acceptsCompacted);
  }

  /** Whether {@code rights} cover all events that match. */
  public boolean isCoveredBy(PathRights rights) {
    return (!file || rights.readsKey()) && (!recursive || rights.readsBelow());
  }

  boolean matches(LiveEvent live) {
    return live.concerns(key, recursive, hidden)
        && (file || !showsFile(live.event()))
        && !(acceptsCompacted && hasLostItsValue(live.event()));
  }

  /** Whether a watch must end at an event that matches, because the history lacks a part of it. */
  boolean cannotPass(LiveEvent live) {
    return live.isOmitted() || (!acceptsCompacted && live.event().isCompacted());
  }

  private static boolean hasLostItsValue(KeyEvent event) {
    return event.action() == KeyEvent.Action.COMPACTED && !event.node().hasValue();
  }

  private boolean showsFile(KeyEvent event) {
    return event.key().equals(key)
        && (event.node().hasValue()
            || event.isCompacted()
            || event.prevNode().filter(before -> !before.dir()).isPresent());
  }
}
