package io.conclave.member;

import static io.conclave.member.LoopbackCluster.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.KeySpaceActor;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.metrics.Metrics;
import io.conclave.metrics.Repair;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.repairs.ExpectsRepair;
import io.conclave.watch.WatchCursor;
import io.conclave.watch.WatchQuery;
import io.conclave.watch.WatchRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ActorSelection;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** One part of one member fails; the cluster goes on and loses nothing. */
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
@Order(1)
@Tag("gate")
final class ClusterFaultTest {
  private static final String QUICK =
      "conclave.raft.restarts { max = 3, backoff-min = 10 ms, backoff-max = 20 ms }\n";

  /** Short in the build; {@code -Dconclave.dead-peer-seconds=60} tries it for a minute. */
  private static final int DEAD_SECONDS = Integer.getInteger("conclave.dead-peer-seconds", 10);

  /**
   * Limits the writes regardless of the duration: three members and their disks share one JVM's
   * heap.
   */
  private static final int ROUNDS_WHILE_DEAD = 60;

  @Test
  void aFollowerWhoseDiskFailsEndsAndTheOthersGoOn() {
    try (LoopbackCluster cluster = new LoopbackCluster(3, "").start()) {
      LoopbackMember broken = cluster.follower();
      // Looked up first: an entry of the start may end the follower, which then knows no leader.
      LoopbackMember leader = cluster.leader();
      broken.disk.set(JournalDisk.Fault.WRITE_FAILS);
      leader.put("/a", "1");
      await("its end", () -> broken.exits.equals(List.of(ExitCode.JOURNAL_FAILED)));
      broken.kill();
      cluster.leader().put("/b", "2");
      broken.exits.clear();
      broken.start();
      cluster.awaitEverywhere("/b", "2");
    }
  }

  @Test
  void aLeaderWhoseDiskFailsEndsAndAcknowledgesOnlyWhatTheOthersHave() {
    try (LoopbackCluster cluster = new LoopbackCluster(3, "").start()) {
      LoopbackMember broken = cluster.leader();
      broken.disk.set(JournalDisk.Fault.WRITE_FAILS);
      CompletableFuture<MemberReply<Outcome>> lost = broken.propose(SingleMember.set("/a", "1"));
      MemberReply<Outcome> reply = LoopbackMember.get(lost);
      await("its end", () -> broken.exits.equals(List.of(ExitCode.JOURNAL_FAILED)));
      broken.kill();
      LoopbackMember next = cluster.leader();
      next.put("/b", "2");
      broken.start();
      cluster.awaitEverywhere("/b", "2");
      String outcome = next.read("/a");
      if (reply instanceof MemberReply.Failed<Outcome> failed) {
        assertEquals(new MemberReply.Failed<>(new Failure.Stopped()), failed);
      } else {
        assertEquals("1", outcome);
      }
      cluster.awaitEverywhere("/a", outcome);
    }
  }

  @Test
  @ExpectsRepair("restarted_actor: journal")
  void aJournalThatCrashesStartsAgainUnderAnotherBoot() {
    try (LoopbackCluster cluster = new LoopbackCluster(3, QUICK).start()) {
      LoopbackMember crashing = cluster.follower();
      crashing.disk.set(JournalDisk.Fault.CRASH);
      cluster.leader().put("/a", "1");
      await("restart", () -> crashing.disk.recoveries() == 2);
      cluster.awaitReady();
      cluster.awaitEverywhere("/a", "1");
      crashing.put("/b", "2");
      cluster.awaitEverywhere("/b", "2");
      assertEquals(List.of(), crashing.exits);
    }
  }

  @Test
  @ExpectsRepair("restarted_actor: journal")
  void actorsThatRestartAheadOfTheirJournalRepeatNoEvent() {
    try (LoopbackCluster cluster = new LoopbackCluster(3, QUICK + LoopbackCluster.CALM).start()) {
      LoopbackMember slow = cluster.follower();
      slow.put("/before", "0");
      long first = slow.tree().index() + 1;
      var watch =
          new WatchCursor(new WatchQuery(KeyPath.ROOT, true, false, true, first), 100, () -> true);
      var classic = Adapter.toClassic(slow.system());
      TestProbe<WatchRequest.Reply> replies = TestProbe.create(slow.system());
      classic
          .actorSelection("/user/watch")
          .tell(new WatchRequest.Subscribe(watch, replies.getRef()), classic.deadLetters());
      replies.receiveMessage(LoopbackMember.PATIENCE);

      slow.disk.set(JournalDisk.Fault.HANGS);
      slow.put("/a", "1");
      slow.put("/a", "2");
      assertEquals("2", slow.read("/a"));
      slow.disk.set(JournalDisk.Fault.NONE);
      classic
          .actorSelection("/user/raft/journal")
          .tell(org.apache.pekko.actor.PoisonPill.getInstance(), classic.deadLetters());
      await("restart", () -> slow.disk.recoveries() == 2);
      assertEquals("2", slow.value("/a"));
      cluster.leader().put("/last", "3");

      List<Long> indexes = new ArrayList<>();
      await(
          "three events",
          () -> {
            watch.next().ifPresent(event -> indexes.add(event.index()));
            return indexes.size() == 3;
          });
      assertEquals(indexes.stream().distinct().sorted().toList(), indexes);
      assertEquals("3", slow.value("/last"));

      assertStopCompletesTheJournal(slow);
    }
  }

  private static void assertStopCompletesTheJournal(LoopbackMember member) {
    member.disk.set(JournalDisk.Fault.SLOW);
    member.put("/a", "being synced");
    member.put("/a", "queued");
    long answered = member.view().commitIndex();
    member.stop();
    var last = (JournalEvent.Appended) member.disk.events().getLast();
    assertTrue(last.entries().getLast().index() >= answered);
  }

  @Test
  @ExpectsRepair("restarted_actor: journal")
  void aLeaderWhoseJournalCrashesComesBackAsAnybody() {
    try (LoopbackCluster cluster = new LoopbackCluster(3, QUICK).start()) {
      LoopbackMember crashing = cluster.leader();
      crashing.put("/a", "1");
      crashing.disk.set(JournalDisk.Fault.CRASH);
      LoopbackMember.get(crashing.propose(SingleMember.set("/unknown", "?")));
      await("restart", () -> crashing.disk.recoveries() == 2);
      cluster.awaitReady();
      cluster.leader().put("/b", "2");
      cluster.awaitEverywhere("/a", "1");
      cluster.awaitEverywhere("/b", "2");
    }
  }

  @Test
  @ExpectsRepair("restarted_actor: replicator")
  void aCrashedReplicatorIsReplacedAndNothingIsMissing() {
    try (LoopbackCluster cluster = new LoopbackCluster(3, LoopbackCluster.CALM).start()) {
      LoopbackMember leader = cluster.leader();
      long term = leader.view().term();
      ActorSelection replicators =
          Adapter.toClassic(leader.system()).actorSelection("/user/raft/member/replicator-*");
      for (int i = 0; i < 20; i++) {
        replicators.tell("no message", org.apache.pekko.actor.ActorRef.noSender());
        leader.put("/" + i, "v");
      }
      cluster.awaitEverywhere("/19", "v");
      assertEquals(term, leader.view().term(), "it still leads");
      assertTrue(Metrics.of(leader.system()).repairs.tallies().containsKey(Repair.RESTARTED_ACTOR));
    }
  }

  @Test
  @ExpectsRepair("restarted_actor: expiry")
  void aCrashedExpirySchedulerIsReplacedAndKeysStillEnd() {
    try (LoopbackCluster cluster = new LoopbackCluster(3, LoopbackCluster.CALM).start()) {
      LoopbackMember leader = cluster.leader();
      ActorSelection scheduler =
          Adapter.toClassic(leader.system()).actorSelection("/user/raft/member/expiry-*");
      for (int i = 0; i < 5; i++) {
        scheduler.tell("no message", org.apache.pekko.actor.ActorRef.noSender());
      }
      LoopbackMember.get(leader.propose(SingleMember.setFor("/a", 1)));
      await("its end", () -> leader.tree().nextExpiry().isEmpty());
    }
  }

  @Test
  void aForeignMessageAtThePathsOfTheMemberIsIgnored() {
    try (LoopbackCluster cluster = new LoopbackCluster(3, LoopbackCluster.CALM).start()) {
      LoopbackMember leader = cluster.leader();
      for (String path : List.of("member", "member-*", "peers")) {
        Adapter.toClassic(leader.system())
            .actorSelection("/user/raft/" + path)
            .tell("no message", org.apache.pekko.actor.ActorRef.noSender());
      }
      leader.put("/a", "1");
      cluster.awaitEverywhere("/a", "1");
      assertEquals(1, leader.disk.recoveries());
    }
  }

  @Test
  @ExpectsRepair("restarted_actor: member")
  void aMemberThatFailsComesBackFromItsDisk() {
    try (LoopbackCluster cluster = new LoopbackCluster(3, QUICK).start()) {
      LoopbackMember failing = cluster.leader();
      failing.put("/a", "1");
      Adapter.toClassic(failing.system())
          .actorSelection("/user/raft/member")
          .tell(
              new MemberCommand.SnapshotReceived(new SnapshotOffer(null, 0, 0, 0)),
              org.apache.pekko.actor.ActorRef.noSender());
      await("restart", () -> failing.disk.recoveries() == 2);
      cluster.awaitReady();
      cluster.leader().put("/b", "2");
      cluster.awaitEverywhere("/a", "1");
      cluster.awaitEverywhere("/b", "2");
      assertEquals(List.of(), failing.exits);
    }
  }

  @Test
  @ExpectsRepair("restarted_actor: keyspace")
  void aKeySpaceThatFailsTakesItsMemberWithItAndBothComeBack() {
    try (LoopbackCluster cluster = new LoopbackCluster(3, QUICK).start()) {
      LoopbackMember leader = cluster.leader();
      leader.put("/a", "1");
      Adapter.toClassic(leader.system())
          .actorSelection("/user/raft/keyspace")
          .tell(
              new KeySpaceActor.Replace(leader.tree(), LogPosition.ORIGIN, null),
              org.apache.pekko.actor.ActorRef.noSender());
      await("restart", () -> leader.disk.recoveries() == 2);
      cluster.awaitReady();
      cluster.leader().put("/b", "2");
      cluster.awaitEverywhere("/a", "1");
      cluster.awaitEverywhere("/b", "2");
      assertEquals(List.of(), leader.exits);
    }
  }

  /**
   * The third member may not learn of the commit, because the members that could send it have
   * exited.
   */
  @Test
  void aCommandThatNobodyCanReadEndsAMajorityAndIsServedByNobody() {
    try (LoopbackCluster cluster = new LoopbackCluster(3, QUICK).start()) {
      LoopbackMember leader = cluster.leader();
      leader.put("/a", "1");
      cluster.awaitEverywhere("/a", "1");
      CompletableFuture<MemberReply<Outcome>> poison =
          leader.proposeBytes(Bytes.utf8("\1no command"));
      assertEquals(new MemberReply.Failed<>(new Failure.Stopped()), LoopbackMember.get(poison));
      await("the end of a majority", () -> ended(cluster) >= 2);
      await("nobody leads", () -> cluster.up().stream().noneMatch(m -> m.view().isLeader()));
      for (LoopbackMember member : cluster.up()) {
        assertEquals("1", member.value("/a"));
      }
    }
  }

  private static long ended(LoopbackCluster cluster) {
    List<ExitCode> damaged = List.of(ExitCode.DAMAGED_DATA);
    return cluster.up().stream().filter(m -> m.exits.equals(damaged)).count();
  }

  @Test
  void aLeaderThatHearsNobodyStepsDownAndTheOthersElect() {
    try (LoopbackCluster cluster = new LoopbackCluster(3, "").start()) {
      LoopbackMember deaf = cluster.leader();
      deaf.put("/a", "1");
      deaf.port.silence(true);
      await(
          "another leader",
          () -> cluster.up().stream().anyMatch(m -> m != deaf && m.view().isLeader()));
      LoopbackMember next =
          cluster.up().stream().filter(m -> m.view().isLeader() && m != deaf).findFirst().get();
      next.put("/b", "2");
      await("it does not lead", () -> !deaf.view().isLeader());
      assertEquals("", deaf.value("/b"));
      deaf.port.silence(false);
      cluster.awaitEverywhere("/b", "2");
      assertEquals("2", deaf.read("/b"));
    }
  }

  @Test
  void aFollowerThatHearsNobodyDisturbsNobody() {
    try (LoopbackCluster cluster = new LoopbackCluster(3, LoopbackCluster.CALM).start()) {
      LoopbackMember leader = cluster.leader();
      long term = leader.view().term();
      LoopbackMember deaf = cluster.follower();
      deaf.port.silence(true);
      await("it knows no leader", () -> !deaf.view().hasLeader());
      leader.put("/a", "1");
      deaf.port.silence(false);
      cluster.awaitEverywhere("/a", "1");
      assertEquals(term, cluster.leader().view().term(), "pre-vote keeps the term");
      assertTrue(leader.view().isLeader());
    }
  }

  /** The transport used to give up on a dead peer after 8 s. */
  @Test
  void aDeadPeerAndBusyLanesEndNothing() {
    try (LoopbackCluster cluster = new LoopbackCluster(3, LoopbackCluster.CALM).start()) {
      LoopbackMember dead = cluster.follower();
      dead.kill();
      LoopbackMember leader = cluster.leader();
      String large = "x".repeat(300_000);
      int writes = 0;
      Duration round = Duration.ofSeconds(DEAD_SECONDS).dividedBy(ROUNDS_WHILE_DEAD);
      while (writes < ROUNDS_WHILE_DEAD) {
        long next = System.nanoTime() + round.toNanos();
        leader.put("/large", large);
        leader.put("/small", "v" + writes++);
        await("the next round", () -> System.nanoTime() - next >= 0);
      }
      assertFalse(leader.system().whenTerminated().isCompleted());
      assertTrue(leader.view().isLeader());
      dead.start();
      cluster.awaitEverywhere("/small", "v" + (writes - 1));
      assertNotEquals("", dead.value("/large"));
    }
  }
}
