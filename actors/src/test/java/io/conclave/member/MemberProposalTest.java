package io.conclave.member;

import static io.conclave.member.SingleMember.await;
import static io.conclave.member.SingleMember.set;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.Refusal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests proposals while the journal is slow, refuses writes or is full. */
final class MemberProposalTest {
  private static final Duration QUIET = Duration.ofMillis(200);
  private static ActorTestKit kit;

  @BeforeAll
  static void startSystem() {
    kit = ActorTestKit.create("MemberProposalTest", ConfigFactory.load());
  }

  @AfterAll
  static void stopSystem() {
    kit.shutdownTestKit();
  }

  @Test
  void aProposalIsAnsweredOnlyAfterItIsDurable() {
    MemberRig rig = MemberRig.start(kit, "");
    rig.confirmUntilReady();
    TestProbe<MemberReply<Outcome>> reply = rig.single.propose(set("/a", "v"));
    Journal.Append append = rig.nextAppend();
    reply.expectNoMessage(QUIET);
    assertEquals(3, rig.single.published.tree().get().index());
    rig.confirm(append);
    MemberReply.Done<Outcome> applied = SingleMember.done(reply);
    LogEntry entry = MemberRig.entries(append).getFirst();
    assertEquals(entry.position(), applied.position());
    assertEquals(4, ((Outcome.Changed) applied.result()).event().index());
    assertEquals(0, rig.single.access.proposals());
    assertTrue(rig.single.published.view().get().commitIndex() >= entry.index());
  }

  @Test
  void whatArrivesDuringASyncBecomesOneEvent() {
    MemberRig rig = MemberRig.start(kit, "");
    rig.confirmUntilReady();
    rig.single.propose(set("/first", "v"));
    Journal.Append first = rig.nextAppend();
    List<TestProbe<MemberReply<Outcome>>> replies = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      replies.add(rig.single.propose(set("/" + i, "v")));
    }
    assertEquals(List.of(), rig.appendsWithin(QUIET));
    rig.confirm(first);
    Journal.Append second = rig.nextAppend();
    assertEquals(50, MemberRig.entries(second).size());
    rig.confirm(second);
    replies.forEach(reply -> SingleMember.done(reply));
  }

  @Test
  void aRefusalOfTheStoreIsAnOutcome() {
    MemberRig rig = MemberRig.start(kit, "");
    rig.confirmUntilReady();
    TestProbe<MemberReply<Outcome>> reply =
        rig.single.propose(new Command.Delete(KeyPath.of("/none"), false, false));
    rig.confirm(rig.nextAppend());
    MemberReply.Done<Outcome> applied = SingleMember.done(reply);
    assertEquals(100, ((Outcome.Refused) applied.result()).error().code().number());
  }

  @Test
  void aChangeOfTheConfigurationIsToldOnceItIsApplied() {
    MemberRig rig = MemberRig.start(kit, "");
    rig.confirmUntilReady();
    List<String> moved = List.of("http://b:2380");
    TestProbe<MemberReply<Outcome>> reply =
        rig.change(new Membership.Change.UpdatePeerUrls(SingleMember.SELF, moved));
    Journal.Append append = rig.nextAppend();
    reply.expectNoMessage(QUIET);
    rig.confirm(append);
    assertEquals(
        MemberRig.entries(append).getFirst().position(), SingleMember.done(reply).position());
    assertEquals(moved, rig.single.published.tree().get().members().getFirst().peerUrls());
    rig.change(new Membership.Change.Remove(new MemberId(6)))
        .expectMessage(new MemberReply.Failed<>(new Failure.Refused(Refusal.MEMBER_UNKNOWN)));
    assertEquals(0, rig.single.access.proposals());
  }

  @Test
  void aProposalWhoseSyncNeverEndsIsUnknownAtItsDeadline() {
    MemberRig rig = MemberRig.start(kit, "");
    rig.confirmUntilReady();
    TestProbe<MemberReply<Outcome>> reply = rig.single.propose(set("/a", "v"));
    Journal.Append append = rig.nextAppend();
    rig.single.clock.advance(SingleMember.PATIENCE);
    reply.expectMessage(new MemberReply.Failed<>(new Failure.Unknown(false, false)));
    assertEquals(0, rig.single.access.proposals());
    assertEquals(0, rig.single.access.proposalBytes());
    rig.confirm(append);
    await(
        "the write is applied all the same", () -> rig.single.published.tree().get().index() == 4);
  }

  @Test
  void aFullDiskRefusesWritesServesReadsAndHealsByItself() {
    MemberRig rig = MemberRig.start(kit, "");
    rig.confirmUntilReady();
    rig.diskHasSpace.set(false);
    MemberReply.Failed<Outcome> full =
        new MemberReply.Failed<>(new Failure.Refused(Refusal.NO_SPACE));
    await("refusal", () -> full.equals(answered(rig)));
    assertEquals(0, rig.single.access.proposals());
    SingleMember.done(rig.read());
    rig.diskHasSpace.set(true);
    await("writing again", () -> answered(rig) instanceof MemberReply.Done<Outcome>);
  }

  /** The reply to a write; all that is appended until it comes is confirmed. */
  private static MemberReply<Outcome> answered(MemberRig rig) {
    long deadline = rig.single.clock.nanos() + SingleMember.PATIENCE.toNanos();
    CompletableFuture<MemberReply<Outcome>> reply =
        rig.single
            .access
            .propose(CommandCodec.encode(set("/a", "v")), deadline)
            .toCompletableFuture();
    while (!reply.isDone()) {
      rig.appendsWithin(Duration.ofMillis(20)).forEach(rig::confirm);
    }
    return reply.join();
  }
}
