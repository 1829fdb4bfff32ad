package io.conclave.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.conclave.keyspace.KeySpaceActor;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.LocalPeer;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage;
import io.conclave.metrics.Metrics;
import io.conclave.raft.core.BootstrapEntry;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.Role;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.testkit.typed.Effect;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.internal.InterceptorImpl;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Runs the behaviours of one member of three on the test's thread. The test plays the other
 * members, the timer and the journal.
 */
final class RoleBehaviorTest {
  private static final MemberId THIRD = new MemberId(3);
  private static ActorTestKit kit;

  private final SingleMember single = new SingleMember(kit, "conclave.raft.election-timeout=500ms");
  private final LocalPeer self = new LocalPeer(SingleMember.SELF.value());
  private final LocalPeer peer = new LocalPeer(2);
  private final TestInbox<Journal.Command> journal = TestInbox.create();
  private final BehaviorTestKit<MemberCommand> member = start();

  /** The names of the children that were spawned and not stopped. */
  private final Set<String> children = new TreeSet<>();

  private long durableSeq;

  @BeforeAll
  static void startSystem() {
    kit = ActorTestKit.create("RoleBehaviorTest", ConfigFactory.load());
  }

  @AfterAll
  static void stopSystem() {
    kit.shutdownTestKit();
  }

  @Test
  void aMemberStartsAsAFollowerWithoutChildren() {
    settle();
    assertBehavior(FollowerBehavior.class);
    assertEquals(Set.of(), children);
  }

  @Test
  void aFollowerCountsTheEntriesOfItsLeaderAndRespondsDirectly() {
    LogEntry entry =
        new LogEntry(
            new LogPosition(2, 2), RequestId.NONE, Stamp.ZERO, new LogEntry.Payload.Empty());
    receive(new RaftMessage.AppendEntries(2, 1, new LogPosition(1, 1), List.of(entry), 1));
    assertBehavior(FollowerBehavior.class);
    assertEquals(1, single.published.replication().received().read(single.clock.nanos()).total());
    assertTrue(sentToPeer().contains(new RaftMessage.AppendEntriesResponse(2, 1, 2)));
  }

  @Test
  void oneCandidateBehaviourLastsThroughPreVoteAndElection() {
    tickUntil(() -> view().role() == Role.PRE_CANDIDATE);
    assertBehavior(CandidateBehavior.class);
    receive(new RaftMessage.PreVoteResponse(2, true));
    assertEquals(Role.CANDIDATE, view().role());
    assertBehavior(CandidateBehavior.class);
    assertTrue(sentToPeer().contains(new RaftMessage.RequestVote(2, new LogPosition(1, 1), false)));
    assertEquals(Set.of(), children);
  }

  @Test
  void aCandidateThatFindsALeaderBecomesAFollower() {
    campaign();
    receive(new RaftMessage.Heartbeat(view().term(), 1, 1));
    assertBehavior(FollowerBehavior.class);
    assertEquals(peer.id(), view().leader());
  }

  @Test
  void aLeaderSpawnsTheExpirySchedulerAndAReplicatorForEachFollower() {
    lead();
    assertEquals(3, children.size(), children::toString);
    assertEquals(1, named("expiry-").size());
    assertEquals(1, named("replicator-" + peer.id()).size());
    assertEquals(1, named("replicator-" + THIRD).size());
  }

  @Test
  void aLeaderSendsThroughItsReplicators() {
    lead();
    assertFalse(sentToPeer().stream().anyMatch(RaftMessage.AppendEntries.class::isInstance));
    assertEquals(2, lastAppend().term());
  }

  @Test
  void aLeaderPublishesTheProgressOfItsFollowersUntilItStepsDown() {
    lead();
    acknowledge();
    assertEquals(Set.of(peer.id()), single.published.replication().followers().keySet());
    tickUntil(() -> single.published.progress().get().size() == 2);
    receive(new RaftMessage.Heartbeat(3, 1, 1));
    assertEquals(List.of(), single.published.progress().get());
  }

  @Test
  void aLeaderStopsTheReplicatorOfARemovedMember() {
    lead();
    acknowledge();
    var unused =
        single.access.change(
            new Proposal.Change(new Membership.Change.Remove(THIRD), false),
            deadlineNanos(),
            Requester.PATIENT);
    settle();
    assertEquals(List.of(), named("replicator-" + THIRD));
    assertEquals(2, children.size(), children::toString);
  }

  @Test
  void aLeaderThatSeesAHigherTermStopsItsChildrenAndRespondsAsAFollower() {
    lead();
    receive(new RaftMessage.Heartbeat(3, 7, 1));
    assertBehavior(FollowerBehavior.class);
    assertEquals(Set.of(), children);
    assertTrue(sentToPeer().contains(new RaftMessage.HeartbeatResponse(3, 7)));
  }

  @Test
  void aLeaderWithoutAQuorumStopsItsChildren() {
    lead();
    tickUntil(() -> !view().isLeader());
    assertBehavior(FollowerBehavior.class);
    assertEquals(Set.of(), children);
  }

  @Test
  void theChildrenOfALaterTermHaveNewNames() {
    lead();
    Set<String> first = Set.copyOf(children);
    receive(new RaftMessage.Heartbeat(3, 1, 1));
    lead();
    assertEquals(3, children.size());
    assertTrue(first.stream().noneMatch(children::contains));
  }

  /** A handled input queues a flush, so an empty mailbox shows that the message was dropped. */
  @Test
  void onlyALeaderHandlesTheMessagesForALeader() {
    List<MemberCommand> commands =
        List.of(new MemberCommand.SyncDue(), new MemberCommand.ChunkFetched(peer.id()));
    settle();
    commands.forEach(member::run);
    assertFalse(member.selfInbox().hasMessages());
    campaign();
    commands.forEach(member::run);
    assertFalse(member.selfInbox().hasMessages());
    receive(new RaftMessage.RequestVoteResponse(view().term(), true));
    for (MemberCommand command : commands) {
      member.run(command);
      assertTrue(member.selfInbox().hasMessages());
      settle();
    }
  }

  @Test
  void aLeaderThatIsStoppedFailsItsPendingRequests() {
    lead();
    var read = single.access.read(deadlineNanos()).toCompletableFuture();
    settle();
    member.signal(PostStop.instance());
    assertEquals(new MemberReply.Failed<KeySpace>(new Failure.Stopped()), read.getNow(null));
  }

  private BehaviorTestKit<MemberCommand> start() {
    single.clock.stop();
    self.meet(peer);
    List<Membership.Member> members = new ArrayList<>();
    for (MemberId id : List.of(self.id(), peer.id(), THIRD)) {
      members.add(new Membership.Member(id, "m" + id, List.of("http://m" + id + ":2380"), false));
    }
    JournalEvent.Appended first = BootstrapEntry.event(members);
    var log =
        new RecoveredState(first.hardState(), Optional.empty(), first.before(), first.entries());
    var environment =
        new RaftMember.Environment(
            single.setup,
            Metrics.of(kit.system()),
            new MemberRig.Disk(new AtomicBoolean(true)),
            journal.getRef(),
            TestInbox.<KeySpaceActor.Command>create().getRef(),
            Runnable::run,
            self.directory(),
            NoHandshakes::new,
            TestInbox.<RaftSupervisor.Command>create().getRef());
    var started =
        BehaviorTestKit.create(
            RaftMember.create(
                environment, new RecoveryOutcome.Run(log, 0, KeySpace.initial(1000), true)));
    // The tests send the ticks themselves.
    for (Effect effect : started.getAllEffects()) {
      if (effect instanceof Effect.Spawned<?> child) {
        assertEquals("ticker", child.childName());
        started.childTestKit(child.ref()).signal(PostStop.instance());
      }
    }
    return started;
  }

  private void campaign() {
    receive(new RaftMessage.TimeoutNow(Math.max(1, view().term())));
    assertBehavior(CandidateBehavior.class);
  }

  private void lead() {
    campaign();
    receive(new RaftMessage.RequestVoteResponse(view().term(), true));
    assertBehavior(LeaderBehavior.class);
  }

  /** Lets the peer acknowledge the leader's newest AppendEntries. */
  private void acknowledge() {
    RaftMessage.AppendEntries append = lastAppend();
    receive(
        new RaftMessage.AppendEntriesResponse(append.term(), append.number(), append.lastIndex()));
  }

  private RaftMessage.AppendEntries lastAppend() {
    TestInbox<RaftMessage> replicator =
        member.childInbox(named("replicator-" + peer.id()).getFirst());
    return replicator.getAllReceived().stream()
        .filter(RaftMessage.AppendEntries.class::isInstance)
        .map(RaftMessage.AppendEntries.class::cast)
        .toList()
        .getLast();
  }

  private void receive(RaftMessage message) {
    member.run(
        new MemberCommand.FromPeer(
            new PeerEnvelope(
                peer.directory().origin(),
                self.directory().origin().boot(),
                1,
                new PeerMessage.Raft(message, List.of()))));
    settle();
  }

  private void tickUntil(BooleanSupplier fact) {
    SingleMember.await(
        "the result of the ticks",
        () -> {
          single.clock.advance(single.setup.raft().tick());
          member.run(new MemberCommand.Tick());
          settle();
          return fact.getAsBoolean();
        });
  }

  /** Runs the member's mailbox and confirms its appends, until nothing is left to do. */
  private void settle() {
    while (member.selfInbox().hasMessages() || journal.hasMessages()) {
      if (member.selfInbox().hasMessages()) {
        member.runOne();
      } else if (journal.receiveMessage() instanceof Journal.Append append) {
        append.replyTo().tell(new Journal.Appended(++durableSeq));
      }
    }
    for (Effect effect : member.getAllEffects()) {
      switch (effect) {
        case Effect.Spawned<?> spawned -> children.add(spawned.childName());
        case Effect.Stopped stopped -> children.remove(stopped.childName());
        default -> {}
      }
    }
  }

  /** The test kit wraps the behaviour in an interceptor, which applies the message adapters. */
  private void assertBehavior(Class<? extends RoleBehavior> expected) {
    Behavior<?> current = member.currentBehavior();
    while (current instanceof InterceptorImpl<?, ?> wrapper) {
      current = wrapper.nestedBehavior();
    }
    assertInstanceOf(expected, current);
  }

  private List<String> named(String prefix) {
    return children.stream().filter(name -> name.startsWith(prefix)).toList();
  }

  private List<RaftMessage> sentToPeer() {
    return List.of(PeerLane.MEMBER, PeerLane.BULK).stream()
        .flatMap(lane -> peer.received(lane).stream())
        .map(PeerEnvelope::message)
        .filter(PeerMessage.Raft.class::isInstance)
        .map(raft -> ((PeerMessage.Raft) raft).message())
        .toList();
  }

  private MemberView view() {
    return single.published.view().get();
  }

  private long deadlineNanos() {
    return single.clock.nanos() + SingleMember.PATIENCE.toNanos();
  }
}
