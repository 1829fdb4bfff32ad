package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.AppliedTree;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.CompactionPolicy;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.Retention;
import io.conclave.keyspace.TreeLimit;
import io.conclave.keyspace.VersionPolicy;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.Boot;
import io.conclave.member.peer.IdentityRefusal;
import io.conclave.member.peer.Incarnation;
import io.conclave.member.peer.Origin;
import io.conclave.member.peer.PeerDirectory;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerHandshakes;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage;
import io.conclave.member.peer.Pins;
import io.conclave.raft.core.BootstrapEntry;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.NewCore;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.ProposalTracker;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.RaftOptions;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.Role;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

/** Tests the rules of {@link MemberLoop} that need a peer, in one thread and virtual time. */
final class TwoLoopsTest {
  private static final long TICK = 10_000_000;
  private static final int SETTLE_TICKS = 500;
  private static final CompactionPolicy FOR_DISK_SPACE =
      new CompactionPolicy(Retention.UNLIMITED, new TreeLimit(-1, 1L << 40), 1L << 60, 0);

  private static final int PREVIOUS = CommandCodec.PREVIOUS_RELEASE_VERSION;

  /** It publishes the previous version whatever its cluster has, but here it does not exit. */
  private static final VersionPolicy PREVIOUS_RELEASE =
      new VersionPolicy(PREVIOUS, PREVIOUS, false);

  private final Queue<Runnable> pending = new ArrayDeque<>();
  private long nanos;
  private boolean isCut;
  private List<Host> hosts =
      List.of(
          new Host(1, VersionPolicy.DEFAULT, founder(1), founder(2)),
          new Host(2, VersionPolicy.DEFAULT, founder(1), founder(2)));

  @Test
  void aPeerIsTrustedOnlyOnceItsIdentityIsSaved() {
    Host host = hosts.getFirst();
    host.savesPins = false;
    pass(SETTLE_TICKS);
    assertFalse(host.directory.peer(host.other().id).isPresent());
    host.savesPins = true;
    pass(SETTLE_TICKS);
    assertTrue(host.directory.peer(host.other().id).isPresent());
  }

  @Test
  void aHandOverThatNobodyAcceptsEndsAtItsDeadline() {
    Host leader = elect();
    isCut = true;
    AtomicInteger ends = new AtomicInteger();
    leader.loop.take(
        new Request.HandOver(leader.other().id, nanos + 10 * TICK, ends::incrementAndGet));
    pass(9);
    assertEquals(0, ends.get());
    pass(1);
    assertEquals(1, ends.get());
  }

  @Test
  void aFailedHandOverDoesNotWaitForADistantDeadline() {
    Host leader = elect();
    isCut = true;
    int electionTicks = RaftOptions.Timing.DEFAULT.electionTicks();
    AtomicInteger ends = new AtomicInteger();
    leader.loop.take(
        new Request.HandOver(
            leader.other().id, nanos + 7 * TICK * electionTicks, ends::incrementAndGet));
    pass(2 * electionTicks);
    assertEquals(0, ends.get());
    pass(electionTicks);
    assertEquals(1, ends.get());
  }

  @Test
  void aFollowerThatIsShortOfSpaceCompactsTheHistory() {
    Host leader = elect();
    var put = new KeyOperation.Put(Bytes.utf8("a"), Bytes.utf8("v"), false, false, false);
    for (int i = 0; i < 1000; i++) {
      leader.loop.take(
          new Request.Propose(
              CommandCodec.encode(new Command.Operate(put)), Long.MAX_VALUE, new MustSucceed()));
    }
    pass(SETTLE_TICKS);
    long compacted = leader.state.tree().changes().compacted();
    leader.other().spareBytes = 0;
    pass(SETTLE_TICKS);
    assertTrue(leader.state.tree().changes().compacted() > compacted);
  }

  @Test
  void aLearnerOfThePreviousReleaseGetsNoVoteInAClusterWithNewFormats() {
    assertFalse(getsAVote(VersionPolicy.DEFAULT, PREVIOUS_RELEASE));
  }

  @Test
  void aLearnerOfThePreviousReleaseGetsAVoteInAHeldCluster() {
    assertTrue(getsAVote(VersionPolicy.of(true), PREVIOUS_RELEASE));
  }

  @Test
  void aHeldLearnerGetsAVoteInAClusterWithNewFormats() {
    assertTrue(getsAVote(VersionPolicy.DEFAULT, VersionPolicy.of(true)));
  }

  private boolean getsAVote(VersionPolicy ofLeader, VersionPolicy ofLearner) {
    pending.clear(); // It has the greetings of the two founders.
    hosts = List.of(new Host(1, ofLeader, founder(1)), new Host(2, ofLearner, founder(1)));
    Host leader = elect();
    var learner = Membership.Member.named(new MemberId(2), "m2", List.of("http://m:2"));
    leader.loop.take(
        new Request.Propose(
            new Proposal.Change(new Membership.Change.Add(learner), false),
            Long.MAX_VALUE,
            new MustSucceed()));
    pass(2 * SETTLE_TICKS);
    assertEquals(List.of("http://c:2"), leader.state.tree().members().getLast().clientUrls());
    return leader.state.tree().membership().isVoter(leader.other().id);
  }

  private Host elect() {
    pass(SETTLE_TICKS);
    return hosts.stream()
        .filter(host -> host.loop.core().role() == Role.LEADER)
        .findAny()
        .orElseThrow();
  }

  private void pass(int ticks) {
    for (int tick = 0; tick < ticks; tick++) {
      nanos += TICK;
      hosts.forEach(host -> pending.add(host.loop::tick));
      while (!pending.isEmpty()) {
        pending.remove().run();
        hosts.forEach(host -> host.loop.flush());
      }
    }
  }

  private static Membership.Member founder(int number) {
    return new Membership.Member(
        new MemberId(number), "m" + number, List.of("http://m:" + number), false);
  }

  private static final class MustSucceed implements Proposer {
    @Override
    public void applied(Outcome outcome, LogPosition position) {}

    @Override
    public void failed(ProposalTracker.Failure why) {
      throw new AssertionError(why);
    }
  }

  /** A loop with its disk, key space and connection, which finish their work within the tick. */
  private final class Host extends NoOpPort implements PeerHandshakes.Effects {
    private final MemberId id;
    private final PeerDirectory directory;
    private final MemberLoop loop;
    private final AppliedTree state = new AppliedTree(KeySpace.initial(100), LogPosition.ORIGIN);
    private boolean savesPins = true;
    private long spareBytes = Long.MAX_VALUE;
    private long durableSeq = 1;

    Host(int number, VersionPolicy versions, Membership.Member... founders) {
      id = new MemberId(number);
      directory =
          new PeerDirectory(
              new Origin(7, id, new Incarnation(1, number), new Boot(1, number), durableSeq));
      var first = BootstrapEntry.event(List.of(founders));
      var log =
          new RecoveredState(first.hardState(), Optional.empty(), first.before(), first.entries());
      var settings =
          new MemberLoop.Settings(
              new MemberIdentity(id, 7, "m" + number, List.of("http://c:" + number), versions),
              NewCore.OPTIONS,
              1 << 30,
              HistoryLimits.ofEvents(100),
              FOR_DISK_SPACE,
              new MemberLoop.Intervals(TICK, 100 * TICK, 100 * TICK, 500 * TICK));
      loop =
          new MemberLoop(
              settings,
              directory,
              new MemberLoop.Start(log, state.tree(), Pins.NONE, "m:" + number, 0),
              new Clocks(() -> nanos, () -> 77),
              this,
              this,
              new SplittableRandom(number));
    }

    private Host other() {
      return id.value() == 1 ? hosts.getLast() : hosts.getFirst();
    }

    private void transmit(PeerLane lane, PeerEnvelope envelope) {
      if (!isCut) {
        pending.add(
            lane == PeerLane.BULK
                ? () -> other().loop.receivedBulk(envelope)
                : () -> other().loop.received(envelope));
      }
    }

    @Override
    public long diskSpareBytes() {
      return spareBytes;
    }

    @Override
    public void append(JournalEvent event) {
      pending.add(() -> loop.persisted(++durableSeq));
    }

    @Override
    public void apply(List<ProposalTracker.Attached<Proposer>> entries) {
      for (var each : entries) {
        Outcome outcome = state.apply(List.of(each.entry())).outcomes().getFirst();
        each.reply().ifPresent(proposer -> proposer.applied(outcome, state.position()));
      }
      KeySpace tree = state.tree();
      LogPosition position = state.position();
      pending.add(() -> loop.applied(tree, position));
    }

    @Override
    public void send(MemberId to, RaftMessage message) {
      directory
          .peer(to)
          .ifPresent(peer -> peer.send(PeerLane.MEMBER, new PeerMessage.Raft(message, List.of())));
    }

    @Override
    public void send(String address, Boot receiver, PeerMessage message) {
      transmit(PeerLane.MEMBER, new PeerEnvelope(directory.origin(), receiver, 0, message));
    }

    @Override
    public void reconnect(String address) {}

    @Override
    public void save(Pins pins) {
      pending.add(() -> loop.pinsSaved(savesPins));
    }

    @Override
    public BiConsumer<PeerLane, PeerEnvelope> connect(MemberId member, Boot boot, String address) {
      return this::transmit;
    }

    @Override
    public void refused(MemberId peer, IdentityRefusal why, String text) {
      throw new AssertionError(text);
    }

    @Override
    public void refusedBy(MemberId peer, IdentityRefusal why, String text) {
      throw new AssertionError(text);
    }

    @Override
    public void exit(IdentityRefusal why, String message) {
      throw new AssertionError(message);
    }
  }
}
