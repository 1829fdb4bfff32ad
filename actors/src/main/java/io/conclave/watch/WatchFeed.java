package io.conclave.watch;

import io.conclave.keyspace.history.LiveEvent;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Appends applied events to the {@link EventLog} and notifies the {@link WatcherHub}. At most one
 * notification is outstanding, so a slow hub neither blocks the apply loop nor fills its mailbox.
 *
 * <p>If the hub falls too far behind, further events are dropped. When it reaches that gap, it ends
 * all watches. Clients then watch again from their next index, and are served from the history.
 */
public final class WatchFeed {
  private final ActorRef<WatcherHub.Command> hub;
  private final EventLog log;

  /**
   * @param log the same instance that the hub was created with
   */
  public WatchFeed(ActorRef<WatcherHub.Command> hub, EventLog log) {
    this.hub = hub;
    this.log = log;
  }

  /**
   * Appends events, unless there are no watches. The publisher of the tree must call this after
   * publishing the tree that contains the events, and before responding to the clients that caused
   * them. That way a client that knows of an event never receives it from a new watch.
   */
  public void publish(List<LiveEvent> events) {
    if (!events.isEmpty() && log.hasCursors() && log.append(LiveEvent.expanded(events))) {
      hub.tell(WatcherHub.LogTask.DISPATCH);
    }
  }

  /** Ends all watches, because the store indexes after {@code index} will be used again. */
  public void rewindTo(long index) {
    log.rewindTo(index);
    breakOff();
  }

  /** Records that events are lost, so that all watches end and clients watch again. */
  public void breakOff() {
    if (log.hasCursors() && log.appendGap()) {
      hub.tell(WatcherHub.LogTask.DISPATCH);
    }
  }
}
