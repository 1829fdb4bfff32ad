package io.conclave.member;

import static io.conclave.member.SingleMember.set;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.conclave.keyspace.command.Lookup;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A member from its first election to its stop, and what it reads for others meanwhile. */
final class RaftMemberTest {
  private static final Duration QUIET = Duration.ofMillis(200);
  private static ActorTestKit kit;

  @BeforeAll
  static void startSystem() {
    kit = ActorTestKit.create("RaftMemberTest", ConfigFactory.load());
  }

  @AfterAll
  static void stopSystem() {
    kit.shutdownTestKit();
  }

  @Test
  void aFreshMemberElectsItselfAndIntroducesItself() {
    MemberRig rig = MemberRig.start(kit, "");
    rig.confirmUntilReady();
    MemberView view = rig.single.published.view().get();
    assertTrue(view.isLeader());
    assertEquals(2, view.term());
    KeySpace tree = rig.single.published.tree().get();
    assertEquals(3, tree.index());
    assertEquals("2.3.0", tree.clusterVersion());
    assertEquals("one", tree.members().getFirst().name());
    assertEquals(List.of("http://a:2379"), tree.members().getFirst().clientUrls());
  }

  @Test
  void aMemberThatIsAloneHasNobodyToHandOverTo() {
    MemberRig rig = MemberRig.start(kit, "");
    rig.confirmUntilReady();
    long deadline = rig.single.clock.nanos() + SingleMember.PATIENCE.toNanos();
    LoopbackMember.get(rig.single.access.handOver(MemberId.NONE, deadline));
    assertTrue(rig.single.published.view().get().isLeader());
  }

  @Test
  void whoeverWaitsWhenTheMemberStopsIsTold() {
    MemberRig rig = MemberRig.start(kit, "");
    rig.confirmUntilReady();
    TestProbe<MemberReply<Outcome>> write = rig.single.propose(set("/a", "v"));
    rig.nextAppend();
    rig.member.tell(new MemberCommand.Stop());
    write.expectMessage(new MemberReply.Failed<>(new Failure.Stopped()));
    rig.read().expectMessage(new MemberReply.Failed<>(new Failure.Stopped()));
    assertFalse(rig.single.published.view().get().hasLeader());
    assertFalse(rig.single.published.view().get().ready());
  }

  @Test
  void anIdleMemberWritesNothing() {
    MemberRig rig = MemberRig.start(kit, "");
    rig.confirmUntilReady();
    assertEquals(List.of(), rig.appendsWithin(Duration.ofSeconds(1)));
  }

  @Test
  void aLinearizableReadSeesEveryWriteAnsweredBefore() {
    MemberRig rig = MemberRig.start(kit, "");
    rig.confirmUntilReady();
    TestProbe<MemberReply<Outcome>> write = rig.single.propose(set("/a", "v"));
    rig.confirm(rig.nextAppend());
    LogPosition written = SingleMember.done(write).position();
    TestProbe<MemberReply<KeySpace>> read = rig.read();
    MemberReply.Done<KeySpace> ready = SingleMember.done(read);
    assertTrue(ready.position().index() >= written.index());
    assertTrue(
        ready.result().get(KeyPath.of("/a"), false, false, rig.single.now().clusterTime())
            instanceof Lookup.Found);
    assertEquals(0, rig.single.access.reads());
    assertEquals(List.of(), rig.appendsWithin(QUIET));
  }

  @Test
  void withoutALeaderReadsWaitUntilTheirDeadline() {
    MemberRig rig = MemberRig.start(kit, "");
    rig.nextAppend();
    TestProbe<MemberReply<KeySpace>> read = rig.read();
    rig.single.clock.advance(SingleMember.PATIENCE);
    read.expectMessage(new MemberReply.Failed<>(new Failure.NotTaken(false, false)));
    assertEquals(0, rig.single.access.reads());
  }
}
