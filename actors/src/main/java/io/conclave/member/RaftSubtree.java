package io.conclave.member;

import static io.conclave.member.peer.PeerLane.BULK;
import static io.conclave.member.peer.PeerLane.SNAPSHOT_RECEIVER;
import static io.conclave.member.peer.PeerLane.SNAPSHOT_SENDER;
import static io.conclave.member.peer.PeerLane.VALUES;

import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.KeySpaceActor;
import io.conclave.keyspace.Published;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.Boot;
import io.conclave.member.peer.Origin;
import io.conclave.member.peer.PeerDirectory;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerHandshakes;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerStreams;
import io.conclave.member.peer.PeerTransport;
import io.conclave.member.peer.SnapshotTransferActor;
import io.conclave.member.repair.ValueRepair;
import io.conclave.member.repair.ValueRepairActor;
import io.conclave.metrics.CountedSupervision;
import io.conclave.metrics.Metrics;
import io.conclave.watch.WatchFeed;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Spawns and holds the actors of one start of the Raft subtree, except its journal. They run at the
 * paths to which other members send ({@link io.conclave.member.peer.PeerLane}).
 */
final class RaftSubtree {
  private final ActorRef<KeySpaceActor.Command> keySpace;
  private final ActorRef<MemberCommand> member;
  private final ActorRef<PeerEnvelope> greetings;
  private final ActorRef<PeerEnvelope> arteryLane;
  private final ActorRef<ValueRepairActor.Command> repair;
  private final ActorRef<Void> bulk;
  private final ActorRef<Void> snapshots;

  RaftSubtree(
      ActorContext<RaftSupervisor.Command> context,
      MemberSetup setup,
      WatchFeed feed,
      JournalFactory journals,
      ActorRef<Journal.Command> journal,
      Boot boot,
      RecoveryOutcome.Run start) {
    Executor files =
        context
            .getSystem()
            .dispatchers()
            .lookup(DispatcherSelector.fromConfig(RaftSettings.FILES_DISPATCHER));
    DispatcherSelector dispatcher = DispatcherSelector.fromConfig(RaftSettings.DISPATCHER);
    PeerDirectory directory =
        new PeerDirectory(
            new Origin(
                setup.identity().clusterId(),
                setup.identity().self(),
                setup.peers().incarnation(),
                boot,
                start.durableSeq()));
    Behavior<ValueRepairActor.Command> repairing = repairing(setup, journals, directory);
    keySpace =
        context.spawn(
            KeySpaceActor.create(
                start.tree(),
                start.recovered().covered(),
                setup.published().tree(),
                feed,
                journals.values(),
                new ApplyMetrics(Metrics.of(context.getSystem()), setup.published()),
                new AuthLog(setup.published())),
            "keyspace",
            dispatcher);
    PeerStreams streams = setup.streams();
    ActorSystem<?> system = context.getSystem();
    ActorRef<RaftSupervisor.Command> supervisor = context.getSelf();
    Function<Consumer<Boolean>, PeerHandshakes.Effects> transport =
        onPinsSaved ->
            new PeerTransport(
                system,
                directory,
                setup.peers().pins(),
                streams,
                setup.peers().mayReach(),
                setup.peers().isMoving(),
                setup.peers().release(),
                peer -> setup.published().reachable().get().contains(peer),
                files,
                onPinsSaved,
                refused -> supervisor.tell(new RaftSupervisor.SelfRefused(refused)));
    RaftMember.Environment environment =
        new RaftMember.Environment(
            setup,
            Metrics.of(context.getSystem()),
            journals,
            journal,
            keySpace,
            files,
            directory,
            transport,
            supervisor);
    member = context.spawn(RaftMember.create(environment, start), "member", dispatcher);
    // Artery delivers bare envelopes to a path. Streams deliver to the member's mailbox directly.
    Behavior<PeerEnvelope> fromArtery = forward(member, MemberCommand.FromPeer::new);
    greetings = context.spawn(fromArtery, "peers", dispatcher);
    arteryLane = context.spawn(fromArtery, PeerLane.MEMBER.name(boot), dispatcher);
    repair =
        context.spawn(
            repairing, "repair", DispatcherSelector.fromConfig(ValueRepairActor.DISPATCHER));
    bulk =
        context.spawn(
            lanes(
                boot,
                streams,
                dispatcher,
                lane ->
                    lane == BULK
                        ? forward(member, MemberCommand.BulkFromPeer::new)
                        : forward(repair, ValueRepairActor.FromPeer::new),
                BULK,
                VALUES),
            "bulk");
    snapshots =
        context.spawn(
            lanes(
                boot,
                streams,
                DispatcherSelector.fromConfig(RaftSettings.FILES_DISPATCHER),
                lane ->
                    SnapshotTransferActor.create(
                        directory,
                        lane,
                        journals.snapshots(),
                        setup.published().replication().transfers(),
                        report -> member.tell(MemberCommand.of(report))),
                SNAPSHOT_RECEIVER,
                SNAPSHOT_SENDER),
            "snapshots",
            dispatcher);
  }

  /** Must be called before the key space actor starts, which replaces the published tree. */
  private static Behavior<ValueRepairActor.Command> repairing(
      MemberSetup setup, JournalFactory journals, PeerDirectory directory) {
    Published<KeySpace> tree = setup.published().tree();
    WeakReference<KeySpace> former = new WeakReference<>(tree.get());
    Behavior<ValueRepairActor.Command> actor =
        journals
            .repair()
            .map(settings ->
                ValueRepairActor.create(
                    settings,
                    new ValueRepair.Environment(
                        journals.values(),
                        directory,
                        tree::get,
                        () -> !former.refersTo(tree.get()),
                        setup.published().reachable()::get,
                        index -> discardHistory(setup, index))))
            .orElseGet(Behaviors::ignore);
    return CountedSupervision.of(
        actor,
        SupervisorStrategy.restartWithBackoff(Duration.ofSeconds(1), Duration.ofMinutes(1), 0));
  }

  private static void discardHistory(MemberSetup setup, long index) {
    long deadlineNanos = System.nanoTime() + Duration.ofSeconds(3).toNanos();
    setup.access().propose(CommandCodec.encode(new Command.DiscardHistory(index)), deadlineNanos);
  }

  /**
   * Returns an actor that forwards the envelopes arriving at its own path to {@code target}. It
   * ignores messages of other types, which Artery can deliver too.
   */
  private static <T> Behavior<PeerEnvelope> forward(
      ActorRef<T> target, Function<PeerEnvelope, T> as) {
    return Behaviors.receive(PeerEnvelope.class)
        .onMessage(
            PeerEnvelope.class,
            envelope -> {
              target.tell(as.apply(envelope));
              return Behaviors.same();
            })
        .build();
  }

  /**
   * Returns the parent of the receiving actors of these lanes. They can be restarted without loss:
   * a snapshot transfer resumes at the end of its file.
   */
  private static Behavior<Void> lanes(
      Boot boot,
      PeerStreams streams,
      DispatcherSelector dispatcher,
      Function<PeerLane, Behavior<PeerEnvelope>> receiver,
      PeerLane... lanes) {
    return Behaviors.setup(context -> {
      for (PeerLane lane : lanes) {
        var restarting = CountedSupervision.of(receiver.apply(lane), SupervisorStrategy.restart());
        streams.receive(boot, lane, context.spawn(restarting, lane.name(boot), dispatcher));
      }
      return Behaviors.empty();
    });
  }

  List<ActorRef<?>> actors() {
    return List.of(member, keySpace, greetings, arteryLane, bulk, snapshots, repair);
  }

  /**
   * Stops one actor. The member and the key space stop by message, so that they first handle their
   * mailbox; the others stop at once.
   */
  void stop(ActorRef<?> actor, ActorContext<?> context) {
    if (actor.equals(member)) {
      member.tell(new MemberCommand.Stop());
    } else if (actor.equals(keySpace)) {
      keySpace.tell(KeySpaceActor.Stop.NOW);
    } else {
      context.stop(actor);
    }
  }
}
