package io.conclave.member.repair;

import io.conclave.keyspace.ValueStore;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerLane;
import io.conclave.metrics.Metrics;
import io.conclave.metrics.Repair;
import java.time.Duration;
import java.util.SplittableRandom;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Runs the {@link ValueRepair} with a {@link DamageReport}, on a dispatcher that may block. It can
 * be restarted without loss, because the {@link ValueStore} knows what is damaged.
 */
public final class ValueRepairActor extends AbstractMatchingBehavior<ValueRepairActor.Command> {
  public static final String DISPATCHER = "conclave.raft.repair-dispatcher";

  private static final Duration TICK = Duration.ofSeconds(1).dividedBy(Scrub.TICKS_PER_SECOND);

  private final TimerScheduler<Command> timers;
  private final ValueRepair repair;
  private final ValueStore store;

  /** A message to this actor. */
  public sealed interface Command {}

  /** An unchecked envelope that arrived on {@link PeerLane#VALUES}. */
  public record FromPeer(PeerEnvelope envelope) implements Command {}

  private enum Tick implements Command {
    NOW
  }

  public static Behavior<Command> create(RepairSettings settings, ValueRepair.Environment member) {
    return Behaviors.withTimers(timers ->
        Behaviors.setup(context -> new ValueRepairActor(context, timers, settings, member)));
  }

  private ValueRepairActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      RepairSettings settings,
      ValueRepair.Environment member) {
    super(context);
    this.timers = timers;
    this.store = member.store();
    var report =
        new DamageReport(member.directory().origin().member(), member.store(), settings.list());
    this.repair = new ValueRepair(member, settings.scrub(), new SplittableRandom(), report);
    timers.startSingleTimer(Tick.NOW, TICK);
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    switch (command) {
      case FromPeer(PeerEnvelope envelope) -> repair.received(envelope);
      case Tick.NOW -> {
        repair.tick();
        Metrics.of(getContext().getSystem())
            .repairs
            .add(Repair.REPAIRED_VALUE, store.takeHealed(), "values were damaged");
        timers.startSingleTimer(Tick.NOW, TICK);
      }
    }
    return this;
  }
}
