package io.conclave.testkit.recovery;

import io.conclave.keyspace.AppliedTree;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.CompactionPolicy;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.Retention;
import io.conclave.keyspace.TreeLimit;
import io.conclave.keyspace.VersionPolicy;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.agreement.Agreement;
import io.conclave.member.agreement.AgreementPort;
import io.conclave.member.agreement.CheckSchedule;
import io.conclave.member.agreement.StateHash;
import io.conclave.member.loop.Clocks;
import io.conclave.member.loop.MemberIdentity;
import io.conclave.member.loop.MemberLoop;
import io.conclave.member.loop.MemberPort;
import io.conclave.member.loop.Request;
import io.conclave.member.peer.Boot;
import io.conclave.member.peer.Fitness;
import io.conclave.member.peer.IdentityRefusal;
import io.conclave.member.peer.Lineage;
import io.conclave.member.peer.Origin;
import io.conclave.member.peer.PeerDirectory;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerHandshakes;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage;
import io.conclave.member.peer.PeerMessage.AlarmReport;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.member.peer.Pins;
import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.ProposalTracker;
import io.conclave.raft.core.ProposalTracker.Attached;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.RaftOptions;
import io.conclave.raft.core.SnapshotMeta;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * One process: the real {@link MemberLoop}, with its handshakes and checks, on a {@link Volume}.
 */
final class MemberRun implements MemberPort, AgreementPort, PeerHandshakes.Effects {
  /** A member that misses this many writes needs a snapshot. */
  static final int SNAPSHOT_ENTRIES = 20;

  private static final long SECOND = Machines.TICKS_PER_SECOND * Machines.TICK_NANOS;
  private static final RaftOptions OPTIONS =
      new RaftOptions(
          new RaftOptions.Timing(Machines.TICKS_PER_SECOND, 1),
          RaftOptions.Batching.DEFAULT,
          new RaftOptions.Compaction(SNAPSHOT_ENTRIES, 0, 2, 1 << 20, 64 << 20, 0),
          true,
          3);

  final int place;
  final MemberLoop loop;
  private final Machines machines;
  final Volume volume;
  final PeerDirectory directory;
  private final AppliedTree applied;
  private Optional<KeySpace> received = Optional.empty();

  MemberRun(Machines machines, int place) {
    this.machines = machines;
    this.place = place;
    this.volume = machines.volumes.get(place);
    var boot = new Boot(++volume.boots, machines.random.nextLong());
    this.directory =
        new PeerDirectory(
            new Origin(volume.clusterId, volume.member, volume.incarnation, boot, volume.sequence));
    this.applied = new AppliedTree(volume.snapshotTree, volume.log().covered());
    this.loop =
        new MemberLoop(
            new MemberLoop.Settings(
                new MemberIdentity(
                    volume.member,
                    volume.clusterId,
                    "m" + place,
                    List.of("http://client"),
                    VersionPolicy.DEFAULT),
                OPTIONS,
                1 << 20,
                Volume.HISTORY,
                new CompactionPolicy(
                    Retention.UNLIMITED, new TreeLimit(-1, 1L << 40), 1L << 60, 1L << 60),
                new MemberLoop.Intervals(Machines.TICK_NANOS, SECOND, SECOND, 3 * SECOND)),
            directory,
            new MemberLoop.Start(
                volume.log(),
                volume.snapshotTree,
                volume.pins,
                Machines.address(place),
                volume.restoreFlags),
            new Clocks(() -> machines.nanos, () -> machines.wallMillis(place)),
            this,
            this,
            machines.random.split());
  }

  void soon(Consumer<MemberLoop> input) {
    machines.soon(() -> {
      if (machines.running.get(place) == this) {
        input.accept(loop);
        loop.flush();
      }
    });
  }

  KeySpace tree() {
    return applied.tree();
  }

  boolean hasAlarm() {
    return volume.alarm.problem().isPresent();
  }

  /** Writes as a client, and returns whether the write was acknowledged. */
  boolean writes(String key) {
    if (loop.core().leader().isNone() || volume.alarm.differs()) {
      return false;
    }
    List<Outcome> outcomes =
        propose(new Proposal.Command(CommandCodec.encode(Volume.set(key, key))));
    machines.settle();
    if (outcomes.isEmpty()) {
      machines.run(1);
    }
    return !outcomes.isEmpty();
  }

  /** Returns a list that gets the outcome when this member has applied the proposal. */
  List<Outcome> propose(Proposal.Content content) {
    List<Outcome> outcomes = new ArrayList<>();
    var client =
        new Proposer() {
          @Override
          public void applied(Outcome outcome, LogPosition position) {
            outcomes.add(outcome);
          }

          @Override
          public void failed(ProposalTracker.Failure why) {}
        };
    soon(member -> member.take(new Request.Propose(content, machines.nanos + SECOND, client)));
    return outcomes;
  }

  void receive(MemberRun from, PeerLane lane, PeerEnvelope envelope) {
    if (envelope.message() instanceof SnapshotOffer offer) {
      if (directory.accept(lane, envelope)
          && received.isEmpty()
          && from.volume.snapshot.equals(Optional.of(offer.meta()))) {
        received = Optional.of(from.volume.snapshotTree);
        loop.snapshotReceived(offer);
      }
    } else if (lane == PeerLane.BULK) {
      loop.receivedBulk(envelope);
    } else {
      loop.received(envelope);
    }
    loop.flush();
  }

  @Override
  public void append(JournalEvent event) {
    volume.append(event);
    machines.diskWrites++;
    if (event instanceof JournalEvent.Restored) {
      volume.snapshotTree = received.orElseThrow();
    }
    soon(member -> member.persisted(volume.sequence));
  }

  @Override
  public void save(Snapshot snapshot) {
    volume.snapshot = Optional.of(snapshot.meta());
    volume.snapshotTree = snapshot.tree();
    volume.dropEntriesBefore(snapshot.firstKept());
    soon(member -> member.snapshotSaved(1));
  }

  @Override
  public void save(Pins pins) {
    volume.pins = pins.withLineage(Lineage.decode(pins.lineage().encode()));
    machines.diskWrites++;
    soon(member -> member.pinsSaved(true));
  }

  @Override
  public void apply(List<Attached<Proposer>> entries) {
    soon(member -> {
      for (Attached<Proposer> each : entries) {
        Outcome outcome = applied.apply(List.of(each.entry())).outcomes().getFirst();
        each.reply().ifPresent(proposer -> proposer.applied(outcome, applied.position()));
      }
      member.applied(applied.tree(), applied.position());
    });
  }

  @Override
  public void replace(KeySpace tree, LogPosition position) {
    soon(member -> {
      applied.replace(tree, position);
      member.applied(tree, position);
    });
  }

  @Override
  public KeySpace receivedTree(SnapshotMeta meta) {
    return received.orElseThrow();
  }

  @Override
  public void discard(SnapshotMeta arrived) {
    received = Optional.empty();
  }

  @Override
  public void findSnapshot(SnapshotMeta saved, MemberId to) {
    soon(member ->
        member.snapshotFound(
            volume.snapshot.filter(saved::equals).map(meta -> new SnapshotOffer(meta, 1, 0)), to));
  }

  @Override
  public void send(MemberId to, RaftMessage message) {
    directory.send(to, message);
  }

  @Override
  public void send(String address, Boot receiver, PeerMessage message) {
    machines.send(
        this, address, PeerLane.MEMBER, new PeerEnvelope(directory.origin(), receiver, 0, message));
  }

  @Override
  public BiConsumer<PeerLane, PeerEnvelope> connect(MemberId member, Boot boot, String address) {
    return (lane, envelope) -> machines.send(this, address, lane, envelope);
  }

  @Override
  public void exit(IdentityRefusal why, String message) {
    machines.kill(place);
    machines.exits.put(place, message);
  }

  @Override
  public void removed() {
    exit(IdentityRefusal.REMOVED, "removed");
  }

  @Override
  public Optional<AlarmReport> ownAlarms() {
    return Optional.of(new AlarmReport(false, false, hasAlarm()));
  }

  @Override
  public AgreementPort agreement() {
    return this;
  }

  @Override
  public CheckSchedule schedule() {
    return new CheckSchedule(CheckSchedule.AtStart.BACKGROUND, 0, 0);
  }

  @Override
  public Agreement initial() {
    return hasAlarm() ? volume.alarm : Agreement.UNCHECKED;
  }

  @Override
  public void publish(Agreement result) {
    volume.alarm = result;
  }

  @Override
  public void hash(KeySpace tree, Consumer<OptionalLong> done) {
    soon(_ -> done.accept(OptionalLong.of(StateHash.of(tree))));
  }

  @Override
  public boolean isCopy() {
    return volume.isCopy;
  }

  @Override
  public void recordCopy(boolean isCopy, Consumer<Boolean> done) {
    volume.isCopy = isCopy;
    soon(_ -> done.accept(true));
  }

  @Override
  public void keepFiles(Consumer<Boolean> done) {
    if (volume.inspection.isEmpty() || !volume.isCopy) {
      volume.inspection = Optional.of(volume.copy());
    }
    soon(_ -> done.accept(true));
  }

  @Override
  public boolean wantsSnapshot(KeySpace tree) {
    return false;
  }

  @Override
  public boolean diskHasSpace() {
    return true;
  }

  @Override
  public long diskSpareBytes() {
    return 1L << 40;
  }

  @Override
  public void noteCommit(long commit) {}

  @Override
  public void compacting(CompactionPolicy.Due due) {}

  @Override
  public void stepped(Input input, RaftCore core) {}

  @Override
  public void drained(List<Effect> effects, RaftCore core) {}

  @Override
  public void reconnect(String address) {}

  @Override
  public void refused(MemberId peer, IdentityRefusal why, String text) {}

  @Override
  public void refusedBy(MemberId peer, IdentityRefusal why, String text) {}

  @Override
  public void backlog(Effect.OnBacklog task) {
    throw new UnsupportedOperationException("this member has no store for a backlog");
  }

  @Override
  public boolean backlogHasRoom(KeySpace tree) {
    return true;
  }

  @Override
  public boolean takeJournalProgress() {
    return false;
  }

  @Override
  public Optional<Fitness.Link> linkTo(MemberId peer) {
    return Optional.empty();
  }

  @Override
  public long deliveriesTo(MemberId peer) {
    return 0;
  }
}
