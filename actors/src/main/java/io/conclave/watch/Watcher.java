package io.conclave.watch;

import io.conclave.keyspace.history.LiveEvent;

/** A watch that is registered with the hub. Instances are compared by identity. */
final class Watcher {
  private final WatchQuery query;
  private final WatchSink sink;
  private final long first;

  /**
   * @param first the lowest store index whose events this watcher receives
   */
  Watcher(WatchQuery query, WatchSink sink, long first) {
    this.query = query;
    this.sink = sink;
    this.first = first;
  }

  WatchQuery query() {
    return query;
  }

  WatchSink sink() {
    return sink;
  }

  /** Returns whether the event matches the query and is not before the watcher's first index. */
  boolean isConcernedBy(LiveEvent live) {
    return Long.compareUnsigned(first, live.event().index()) <= 0
        && live.concerns(query.key(), query.recursive(), query.hidden());
  }
}
