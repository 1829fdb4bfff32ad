package io.conclave.member;

import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.KeySpaceActor;
import io.conclave.keyspace.ValueStore;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.Boot;
import io.conclave.member.peer.Incarnation;
import io.conclave.member.peer.Origin;
import io.conclave.member.peer.PeerDirectory;
import io.conclave.member.peer.SnapshotFiles;
import io.conclave.member.repair.RepairSettings;
import io.conclave.metrics.Metrics;
import io.conclave.raft.core.BootstrapEntry;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.RecoveredState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A single member whose journal is played by the test. Its writes arrive at a probe, and become
 * durable when the test confirms them.
 */
final class MemberRig {
  final AtomicBoolean diskHasSpace = new AtomicBoolean(true);
  final SingleMember single;
  final TestProbe<Journal.Command> journal;
  final ActorRef<MemberCommand> member;
  private final ActorTestKit kit;
  private long confirmed;

  private MemberRig(ActorTestKit kit, String overrides) {
    this.kit = kit;
    single = new SingleMember(kit, overrides);
    journal = kit.createTestProbe();
    JournalEvent.Appended first =
        BootstrapEntry.event(SingleMember.NotedFounding.INITIAL.members().values());
    RecoveredState founded =
        new RecoveredState(first.hardState(), Optional.empty(), first.before(), first.entries());
    ActorRef<KeySpaceActor.Command> keySpace =
        kit.spawn(
            KeySpaceActor.create(
                KeySpace.initial(1000),
                LogPosition.ORIGIN,
                single.published.tree(),
                single.feed,
                ValueStore.IN_HEAP));
    var self = new Origin(7, SingleMember.SELF, new Incarnation(1, 1), new Boot(1, 7), 0);
    RaftMember.Environment environment =
        new RaftMember.Environment(
            single.setup,
            Metrics.of(kit.system()),
            new Disk(diskHasSpace),
            journal.getRef(),
            keySpace,
            Runnable::run,
            new PeerDirectory(self),
            NoHandshakes::new,
            kit.<RaftSupervisor.Command>createTestProbe().getRef());
    member =
        kit.spawn(
            RaftMember.create(
                environment, new RecoveryOutcome.Run(founded, 0, KeySpace.initial(1000), true)));
  }

  /** A disk without snapshots, for tests that play the journal themselves. */
  record Disk(AtomicBoolean diskHasSpace) implements JournalFactory {
    @Override
    public Props create(ActorRef<Journal.Reply> owner, ExitHandler exit) {
      throw new UnsupportedOperationException("the test is the journal");
    }

    @Override
    public SnapshotFiles snapshots() {
      return new MemorySnapshots();
    }

    @Override
    public boolean hasSpace() {
      return diskHasSpace.get();
    }

    @Override
    public ValueStore values() {
      return ValueStore.IN_HEAP;
    }

    @Override
    public Optional<RepairSettings> repair() {
      return Optional.empty();
    }

    @Override
    public long spareBytes() {
      return Long.MAX_VALUE;
    }
  }

  /**
   * @param overrides of {@code reference.conf}
   */
  static MemberRig start(ActorTestKit kit, String overrides) {
    return new MemberRig(kit, overrides);
  }

  /** Confirms all appends until the member is ready. */
  void confirmUntilReady() {
    while (!single.published.view().get().ready()) {
      List<Journal.Append> appends = appendsWithin(Duration.ofMillis(20));
      appends.forEach(this::confirm);
    }
  }

  /** Reads the journal's mailbox until it stays empty for {@code quiet}. */
  List<Journal.Append> appendsWithin(Duration quiet) {
    List<Journal.Append> appends = new ArrayList<>();
    long end = System.nanoTime() + quiet.toNanos();
    for (long left = quiet.toNanos(); left > 0; left = end - System.nanoTime()) {
      try {
        if (journal.receiveMessage(Duration.ofNanos(left)) instanceof Journal.Append append) {
          appends.add(append);
        }
      } catch (AssertionError nothingCame) {
        return appends;
      }
    }
    return appends;
  }

  Journal.Append nextAppend() {
    while (true) {
      if (journal.receiveMessage() instanceof Journal.Append append) {
        return append;
      }
    }
  }

  void confirm(Journal.Append append) {
    append.replyTo().tell(new Journal.Appended(++confirmed));
  }

  TestProbe<MemberReply<KeySpace>> read() {
    return single.answered(single.access.read(deadlineNanos()));
  }

  TestProbe<MemberReply<Outcome>> change(Membership.Change change) {
    return single.answered(
        single.access.change(
            new Proposal.Change(change, false), deadlineNanos(), Requester.PATIENT));
  }

  private long deadlineNanos() {
    return single.clock.nanos() + SingleMember.PATIENCE.toNanos();
  }

  static List<LogEntry> entries(Journal.Append append) {
    return ((JournalEvent.Appended) append.event()).entries();
  }

  static Command command(LogEntry entry) {
    return CommandCodec.decode(((LogEntry.Payload.Command) entry.payload()).bytes());
  }
}
