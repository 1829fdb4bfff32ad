package io.conclave.watch;

import io.conclave.keyspace.history.LiveEvent;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Sends applied events from the key space to the {@link WatcherHub}. The backlog is bounded, so
 * that a slow hub neither blocks the apply loop nor lets its mailbox grow.
 *
 * <p>When the backlog is full, further events are dropped, and the hub is notified once. When it
 * reaches that notification, it ends all watches and continues from the published tree. Clients
 * then watch again from their next index, and are served from the history.
 */
public final class WatchFeed {
  private final ActorRef<WatcherHub.Command> hub;
  private final WatchBacklog backlog;

  /**
   * @param backlog the same instance that the hub was created with
   */
  public WatchFeed(ActorRef<WatcherHub.Command> hub, WatchBacklog backlog) {
    this.hub = hub;
    this.backlog = backlog;
  }

  /**
   * Sends events to the hub, unless there are no watches. The publisher of the tree must call this
   * after publishing the tree that contains the events, and before responding to the clients that
   * caused them. That way a client that knows of an event never receives it from a new watch.
   */
  public void publish(List<LiveEvent> events) {
    if (events.isEmpty() || !backlog.isWatched()) {
      return;
    }
    // If space is short, omit the removed subtrees first: one large directory could fill the
    // backlog.
    if (!trySend(events, WatchBacklog.BYTES_MAX / 2)
        && !trySend(events.stream().map(LiveEvent::asPast).toList(), WatchBacklog.BYTES_MAX)) {
      breakOff();
    }
  }

  private boolean trySend(List<LiveEvent> events, long bytesMax) {
    long bytes = events.stream().mapToLong(LiveEvent::bytes).sum();
    boolean reserved = backlog.reserve(events.size(), bytes, bytesMax);
    if (reserved) {
      hub.tell(new WatcherHub.Publish(events, bytes));
    }
    return reserved;
  }

  /** Notifies the hub that events are lost, so that all watches end and clients watch again. */
  public void breakOff() {
    if (backlog.isWatched() && backlog.breakOff()) {
      hub.tell(WatcherHub.Missed.EVENTS);
    }
  }
}
