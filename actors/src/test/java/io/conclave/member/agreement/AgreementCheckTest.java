package io.conclave.member.agreement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.member.agreement.Agreement.Verdict;
import io.conclave.member.agreement.DivergingCluster.Member;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class AgreementCheckTest {
  private static final CheckSchedule OFTEN =
      new CheckSchedule(CheckSchedule.AtStart.WAIT, 15 * DivergingCluster.ELECTION_TICKS, 0);

  private static DivergingCluster agreeing(int size, long seed) {
    var cluster = new DivergingCluster(size, seed, OFTEN, CommandCodec.VERSION);
    await(cluster, cluster.members, Verdict.AGREES);
    return cluster;
  }

  private static void await(DivergingCluster cluster, List<Member> members, Verdict verdict) {
    cluster.runUntil(
        verdict.name(), () -> members.stream().allMatch(one -> one.result.verdict() == verdict));
  }

  private static void assertWritesGoOn(DivergingCluster cluster) {
    long before = cluster.leader().tree().index();
    cluster.run(3);
    assertTrue(cluster.leader().tree().index() > before);
  }

  @Test
  @Tag("gate")
  void aMinorityGetsTheStateOfTheMajority() {
    for (int seed = 0; seed < 30; seed++) {
      var cluster = agreeing(seed % 3 == 0 ? 5 : 3, seed);
      List<Member> wrong =
          switch (seed % 3) {
            case 0 -> List.of(cluster.leader(), cluster.followers().getFirst());
            case 1 -> List.of(cluster.leader());
            default -> List.of(cluster.followers().getFirst());
          };
      wrong.forEach(member -> member.plantBug("x"));
      cluster.runUntil(
          "installs of seed " + seed, () -> wrong.stream().allMatch(one -> one.installs > 0));
      await(cluster, cluster.members, Verdict.AGREES);
      for (Member member : cluster.members) {
        assertEquals(0, member.tree().treeBytes(KeyPath.of("/bug")), "seed " + seed);
        assertEquals(wrong.contains(member), member.installs > 0, "seed " + seed);
      }
    }
  }

  @Test
  void equalMembersRaiseNoAlarmWhileTheyComeAndGo() {
    var cluster = agreeing(3, 1);
    for (int outage = 0; outage < 9; outage++) {
      cluster.members.get(outage % 3).isUp = false;
      cluster.run(5 * outage);
      cluster.members.get(outage % 3).isUp = true;
    }
    assertTrue(cluster.members.stream().noneMatch(member -> member.hadAlarm));
  }

  @Test
  void withoutAMajorityThereIsOnlyAnAlarm() {
    var cluster = agreeing(3, 2);
    Member down = cluster.followers().getFirst();
    Member wrong = cluster.followers().getLast();
    down.isUp = false;
    wrong.plantBug("x");
    await(cluster, List.of(cluster.leader(), wrong), Verdict.NO_MAJORITY);
    assertWritesGoOn(cluster);
    assertEquals(0, wrong.installs);

    down.isUp = true;
    await(cluster, cluster.members, Verdict.AGREES);
    assertEquals(1, wrong.installs);
  }

  @Test
  void aMemberThatDiffersStoresEntriesAgainIfTheQuorumNeedsIt() {
    var cluster = agreeing(3, 3);
    Member down = cluster.followers().getFirst();
    Member wrong = cluster.followers().getLast();
    wrong.plantBug("x");
    await(cluster, List.of(wrong), Verdict.DIFFERS);
    down.isUp = false;
    cluster.run(6);
    for (int round = 0; round < 20; round++) {
      assertWritesGoOn(cluster);
      assertTrue(wrong.check.differs());
    }
    down.isUp = true;
    await(cluster, cluster.members, Verdict.AGREES);
  }

  @Test
  void nothingIsCheckedBeforeAllMembersAreUpgraded() {
    var cluster = new DivergingCluster(3, 4, OFTEN, CommandVersion.AGREEMENT.number - 1);
    cluster.run(40);
    cluster.members.forEach(member -> assertEquals(Agreement.UNCHECKED, member.result));
  }

  @Test
  void theFirstCheckDelaysAStartOnlyBrieflyWithoutPeers() {
    var cluster = new DivergingCluster(3, 5, OFTEN, CommandCodec.VERSION);
    Member alone = cluster.members.getFirst();
    cluster.members.forEach(member -> member.isUp = member == alone);
    cluster.run(1);
    assertTrue(alone.check.delaysStart(alone.tree()));
    cluster.run(2);
    assertFalse(alone.check.delaysStart(alone.tree()));
  }

  @Test
  void aCompactionShortensTheInterval() {
    var schedule = new CheckSchedule(CheckSchedule.AtStart.OFF, 0, 10);
    assertTrue(schedule.isDue(10, true));
    assertFalse(schedule.isDue(9, true));
    assertFalse(schedule.isDue(1000, false));
  }
}
