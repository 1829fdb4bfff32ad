package io.conclave.watch;

import io.conclave.keyspace.command.V2Error;
import org.apache.pekko.actor.typed.ActorRef;

/** The messages that request handlers send to the {@link WatcherHub}. */
public sealed interface WatchRequest extends WatcherHub.Command {

  /**
   * Registers a watch; the hub replies immediately. Matching events from the history are passed to
   * the sink before the reply is sent, so a sink must accept as many events as the history keeps,
   * and some more.
   */
  record Subscribe(WatchQuery query, WatchSink sink, ActorRef<Reply> replyTo)
      implements WatchRequest {}

  /** Cancels the watch of a client that has gone. Unknown sinks are ignored. */
  record Cancel(WatchSink sink) implements WatchRequest {}

  /** The reply to {@link Subscribe}. */
  sealed interface Reply {
    /**
     * The watch was accepted.
     *
     * @param index the store index at the start of the watch, for X-Etcd-Index
     */
    record Watching(long index) implements Reply {}

    record Refused(V2Error error) implements Reply {}

    /** The limit on watchers is reached. */
    record TooMany(int watchersMax) implements Reply {}
  }
}
