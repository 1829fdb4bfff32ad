package io.conclave.watch;

import io.conclave.keyspace.command.V2Error;
import org.apache.pekko.actor.typed.ActorRef;

/** The messages that request handlers send to the {@link WatcherHub}. */
public sealed interface WatchRequest extends WatcherHub.Command {

  /**
   * Registers a watch; the hub replies immediately. Once the reply has arrived, the cursor returns
   * the matching events from the history, and then new events. The sender must close the cursor
   * eventually, whatever the reply is.
   */
  record Subscribe(WatchCursor cursor, ActorRef<Reply> replyTo) implements WatchRequest {}

  /** Unregisters a watch that was ended outside the hub. Unknown cursors are ignored. */
  record Cancel(WatchCursor cursor) implements WatchRequest {}

  /** The reply to {@link Subscribe}. */
  sealed interface Reply {
    /**
     * The watch was accepted.
     *
     * @param index the store index at the start of the watch, for X-Etcd-Index
     */
    record Watching(long index) implements Reply {}

    record Refused(V2Error error) implements Reply {}
  }
}
