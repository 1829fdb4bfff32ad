package io.conclave.keyspace;

import io.conclave.keyspace.state.KeySpace;
import io.conclave.metrics.CountedSupervision;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * An actor that notifies the Raft member when a {@link io.conclave.keyspace.command.Command.Sync},
 * the command that removes expired keys, is due. It exists only while this member is the leader.
 * While there are no TTLs it sends nothing, so an idle cluster writes nothing (divergence 9). It
 * polls the published tree, and so sends no messages to the key space actor.
 */
public final class ExpiryScheduler {
  private ExpiryScheduler() {}

  /** The notification. It is repeated at each check until the tree shows that no Sync is due. */
  public enum SyncDue {
    NOW
  }

  /**
   * Creates the actor. Its only message is the check that its own timer sends.
   *
   * @param interval the time between two checks
   * @param clusterTime supplies the cluster time in milliseconds. It must not be later than the
   *     stamp of an entry proposed now, or the Sync would find nothing due
   */
  public static Behavior<Runnable> create(
      Duration interval,
      Published<KeySpace> tree,
      LongSupplier clusterTime,
      ActorRef<SyncDue> member) {
    Runnable check =
        () -> {
          if (tree.get().wantsSync(clusterTime.getAsLong())) {
            member.tell(SyncDue.NOW);
          }
        };
    Behavior<Runnable> scheduler =
        Behaviors.withTimers(timers -> {
          timers.startTimerWithFixedDelay(check, interval);
          return Behaviors.receiveMessage(due -> {
            due.run();
            return Behaviors.same();
          });
        });
    return CountedSupervision.of(scheduler, SupervisorStrategy.restart());
  }
}
