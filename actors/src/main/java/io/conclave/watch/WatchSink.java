package io.conclave.watch;

import io.conclave.keyspace.command.KeyEvent;
import java.util.List;

/** Receives the events of one watch. Only the hub calls it, and no method may block. */
public interface WatchSink {
  /**
   * Receives the matching events from the history, oldest first, for a watch that begins in the
   * past. Called at most once, before {@link #offer}. The sink must accept the whole list, whose
   * size the history bounds.
   */
  void past(List<KeyEvent> events);

  /**
   * Queues an event. Returns false if the queue is full or the client has gone; the hub then
   * removes the watcher.
   */
  boolean offer(KeyEvent event);

  /** Ends the watch. Events that were already queued are still delivered. */
  void complete();
}
