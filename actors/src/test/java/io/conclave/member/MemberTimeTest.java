package io.conclave.member;

import static io.conclave.member.SingleMember.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.conclave.keyspace.command.Command;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests cluster time and the expiry of keys. */
final class MemberTimeTest {
  private static final Duration QUIET = Duration.ofMillis(200);
  private static ActorTestKit kit;

  @BeforeAll
  static void startSystem() {
    kit = ActorTestKit.create("MemberTimeTest", ConfigFactory.load());
  }

  @AfterAll
  static void stopSystem() {
    kit.shutdownTestKit();
  }

  @Test
  void aKeyGoesWhenItsTimeHasComeAndNothingIsWrittenBefore() {
    MemberRig rig = MemberRig.start(kit, "");
    rig.confirmUntilReady();
    rig.single.clock.stop();
    rig.single.propose(SingleMember.setFor("/a", 5));
    rig.confirm(rig.nextAppend());
    await("applied", () -> rig.single.published.tree().get().index() == 4);
    rig.single.clock.advance(Duration.ofMillis(3_000));
    List<Journal.Append> early = rig.appendsWithin(QUIET);
    assertEquals(List.of(), early);
    rig.single.clock.advance(Duration.ofMillis(2_000));
    Journal.Append append = rig.nextAppend();
    assertEquals(new Command.Sync(), MemberRig.command(MemberRig.entries(append).getFirst()));
    rig.confirm(append);
    await("expired", () -> rig.single.published.tree().get().index() == 5);
    assertEquals(List.of(), rig.appendsWithin(QUIET));
  }

  @Test
  void theLogTellsTheTimeAsLongAsThereAreTtls() {
    MemberRig rig = MemberRig.start(kit, "");
    rig.confirmUntilReady();
    rig.single.clock.stop();
    rig.single.clock.advance(Duration.ofSeconds(1_000));
    assertEquals(List.of(), rig.appendsWithin(QUIET));
    rig.single.propose(SingleMember.setFor("/a", 1_000));
    Journal.Append set = rig.nextAppend();
    rig.confirm(set);
    await("applied", () -> rig.single.published.tree().get().index() == 4);
    rig.single.clock.advance(Duration.ofSeconds(6));
    Journal.Append told = rig.nextAppend();
    long before = MemberRig.entries(set).getFirst().stamp().clusterTime();
    assertTrue(MemberRig.entries(told).getFirst().stamp().clusterTime() >= before + 6_000);
    rig.confirm(told);
    assertEquals(List.of(), rig.appendsWithin(QUIET));
    assertEquals(4, rig.single.published.tree().get().index(), "clients see none of it");
  }

  @Test
  void clusterTimePassesWhileTheMemberLeads() {
    MemberRig rig = MemberRig.start(kit, "");
    rig.confirmUntilReady();
    long before = rig.single.now().clusterTime();
    rig.single.clock.advance(Duration.ofSeconds(100));
    await("a tick", () -> rig.single.now().clusterTime() >= before + 100_000);
    assertTrue(rig.single.published.now().get().advancing());
  }

  @Test
  void theCommitIndexIsNoted() {
    MemberRig rig = MemberRig.start(kit, "conclave.raft.note-interval = 100 ms");
    rig.confirmUntilReady();
    rig.single.propose(SingleMember.setFor("/a", 1000));
    rig.confirm(rig.nextAppend());
    await("applied", () -> rig.single.published.tree().get().index() == 4);
    long commit = rig.single.published.view().get().commitIndex();
    rig.journal.fishForMessage(
        SingleMember.PATIENCE,
        message ->
            message instanceof Journal.Note(long noted) && noted == commit
                ? FishingOutcomes.complete()
                : FishingOutcomes.continueAndIgnore());
  }
}
