package io.conclave.cluster;

import io.conclave.base.Bytes;
import io.conclave.metrics.CountedSupervision;
import io.conclave.raft.core.MemberId;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.ddata.typed.javadsl.DistributedData;
import org.apache.pekko.cluster.ddata.typed.javadsl.Replicator;
import org.apache.pekko.cluster.ddata.typed.javadsl.ReplicatorMessageAdapter;

/**
 * The actor that publishes this member's status with Distributed Data, and copies the status of the
 * other members to the {@link StatusBoard}. It writes only to the local replica, which gossip
 * spreads, so it needs no quorum.
 */
final class StatusExchange {
  private static final Duration PUBLISH_INTERVAL = Duration.ofSeconds(2);

  /** The actor's messages, all of them local. */
  sealed interface Command {}

  private enum Clock implements Command {
    PUBLISH
  }

  private record TableChanged(Replicator.SubscribeResponse<StatusTable> change)
      implements Command {}

  private StatusExchange() {}

  static Behavior<Command> create(StatusBoard board) {
    Behavior<Command> exchange =
        Behaviors.withTimers(timers -> {
          timers.startTimerWithFixedDelay(Clock.PUBLISH, Duration.ZERO, PUBLISH_INTERVAL);
          return Behaviors.setup(context -> running(context, board));
        });
    return CountedSupervision.of(exchange, SupervisorStrategy.resume());
  }

  private static Behavior<Command> running(ActorContext<Command> context, StatusBoard board) {
    ActorRef<Replicator.Command> replicator = DistributedData.get(context.getSystem()).replicator();
    new ReplicatorMessageAdapter<Command, StatusTable>(context, replicator, PUBLISH_INTERVAL)
        .subscribe(StatusTable.KEY, TableChanged::new);
    return Behaviors.receiveMessage(command -> {
      switch (command) {
        case Clock.PUBLISH -> {
          MemberId self = board.self();
          Bytes status = StatusCodec.encode(board.measureOwn());
          replicator.tell(
              new Replicator.Update<>(
                  StatusTable.KEY,
                  StatusTable.EMPTY,
                  Replicator.writeLocal(),
                  context.getSystem().ignoreRef(),
                  table -> table.with(self, status)));
        }
        case TableChanged(var change) -> {
          if (change instanceof Replicator.Changed<StatusTable> changed) {
            board.update(changed.dataValue());
          }
        }
      }
      return Behaviors.same();
    });
  }
}
