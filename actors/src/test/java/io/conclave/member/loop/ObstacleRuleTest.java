package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.raft.core.DiskState;
import io.conclave.raft.core.RaftOptions;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class ObstacleRuleTest {
  private static final int ELECTION = RaftOptions.Timing.DEFAULT.electionTicks();
  private static final int HEARTBEAT = RaftOptions.Timing.DEFAULT.heartbeatTicks();

  private final ObstacleRule rule = new ObstacleRule(RaftOptions.Timing.DEFAULT);
  private boolean hasOthers = true;
  private OptionalInt contact = OptionalInt.of(0);
  private OptionalLong leaderCommit = OptionalLong.of(10);
  private long last = 10;
  private long applied = 10;
  private boolean leads;
  private boolean isLagging;
  private boolean isStuck;
  private boolean lacksQuorum;
  private DiskState disk = DiskState.HEALTHY;
  private boolean quorumHasRoom = true;

  private Optional<Obstacle> after(int ticks) {
    for (int i = 0; i < ticks; i++) {
      rule.tick(
          new ObstacleRule.Facts(
              hasOthers,
              leads,
              contact,
              leaderCommit,
              last,
              applied,
              isLagging,
              isStuck,
              lacksQuorum,
              disk,
              quorumHasRoom));
    }
    return rule.current();
  }

  @Test
  void writesAreHeldLongBeforeClientsAreSentAway() {
    assertFalse(rule.isSilent(OptionalInt.of(3 * HEARTBEAT - 1)));
    assertTrue(rule.isSilent(OptionalInt.of(3 * HEARTBEAT)));
    leads = true;
    contact = OptionalInt.of(ELECTION - 1);
    assertEquals(Optional.empty(), after(1));
    contact = OptionalInt.of(ELECTION);
    assertEquals(Optional.of(Obstacle.NO_LEADER), after(1));
    leads = false;
    contact = OptionalInt.empty();
    assertEquals(Optional.of(Obstacle.NO_LEADER), after(1), "after stepping down");
    contact = OptionalInt.of(0);
    assertEquals(Optional.empty(), after(1));
  }

  @Test
  void theElectionAfterASilentLeaderIsNoObstacle() {
    contact = OptionalInt.of(ELECTION);
    assertEquals(Optional.empty(), after(1));
    contact = OptionalInt.empty();
    assertEquals(Optional.empty(), after(ELECTION - 1));
    assertEquals(Optional.of(Obstacle.NO_LEADER), after(1));
  }

  @Test
  void aStartedMemberServesOnceItHasAppliedWhatItsLeaderReports() {
    contact = OptionalInt.empty();
    leaderCommit = OptionalLong.empty();
    assertEquals(Optional.of(Obstacle.NO_LEADER), after(1));
    contact = OptionalInt.of(0);
    assertEquals(Optional.empty(), after(1), "an older leader may never report");
    leaderCommit = OptionalLong.of(500);
    last = 500;
    assertEquals(Optional.of(Obstacle.BEHIND), after(1));
    applied = 500;
    assertEquals(Optional.empty(), after(1));
    leaderCommit = OptionalLong.of(900);
    assertEquals(Optional.empty(), after(1));
  }

  @Test
  void aMemberThatGetsNoEntriesHoldsWritesAndThenSendsClientsAway() {
    after(1);
    leaderCommit = OptionalLong.of(11);
    after(3 * HEARTBEAT - 1);
    assertFalse(rule.isInDoubt());
    assertEquals(Optional.empty(), after(1));
    assertTrue(rule.isInDoubt());
    assertEquals(Optional.of(Obstacle.BEHIND), after(3 * ELECTION - 3 * HEARTBEAT));
    disk = DiskState.HUNG;
    assertEquals(Optional.of(Obstacle.DISK_HUNG), after(1));
  }

  @Test
  void aBusyMemberIsAnObstacleOnlyOnceItCountsAsLagging() {
    after(1);
    for (int round = 0; round < 20; round++) {
      leaderCommit = OptionalLong.of(last + 100);
      last++;
      assertEquals(Optional.empty(), after(2 * ELECTION));
    }
    isLagging = true;
    assertEquals(Optional.of(Obstacle.BEHIND), after(1));
  }

  @Test
  void aStuckMemberKeepsItsWatchesWhileItReceivesEntries() {
    after(1);
    isStuck = true;
    assertEquals(Optional.of(Obstacle.UNHEARD), after(ELECTION));
    assertTrue(rule.handsBack());
    assertFalse(Obstacle.UNHEARD.stopsLog());
    leaderCommit = OptionalLong.of(last + 1);
    assertEquals(Optional.of(Obstacle.BEHIND), after(3 * HEARTBEAT));
  }

  @Test
  void aHungDiskIsNoObstacleWhileTheMemberKeepsUp() {
    disk = DiskState.HUNG;
    assertEquals(Optional.empty(), after(10 * ELECTION));
  }

  @Test
  void aFullDiskCountsOnlyIfAQuorumHasRoom() {
    disk = DiskState.NEARLY_FULL;
    assertEquals(Optional.of(Obstacle.DISK_NEARLY_FULL), after(1));
    assertFalse(rule.handsBack());
    disk = DiskState.FULL;
    assertEquals(Optional.of(Obstacle.DISK_FULL), after(1));
    assertTrue(rule.handsBack());
    quorumHasRoom = false;
    isLagging = true;
    assertEquals(Optional.empty(), after(1));
    isLagging = false;
    disk = DiskState.NEARLY_FULL;
    assertEquals(Optional.empty(), after(1));
  }

  @Test
  void aSingleMemberHasNobodyToSendClientsTo() {
    lacksQuorum = true;
    assertEquals(Optional.of(Obstacle.NO_QUORUM), after(1));
    hasOthers = false;
    assertEquals(Optional.empty(), after(1));
  }
}
