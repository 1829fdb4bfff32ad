package io.conclave.testkit.sim;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.sim.LeadershipRun.Trial;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs each trial of {@link LeadershipRun}, whose checks throw a {@link SafetyViolation}. */
@Tag("campaign")
@Tag("gate")
final class LeadershipTest {
  @Test
  void anEqualFaultChangesTheLeaderAtMostOnce() {
    run(Trial.EQUAL_FAULT, 7);
  }

  @Test
  void theLeadershipComesToRestAndWritesResume() {
    run(Trial.ANY_FAULTS, 8);
  }

  @Test
  void slowDisksKeepTheirLeaderAndElectAnotherAfterAKill() {
    run(Trial.SLOW_DISKS, 6);
  }

  @Test
  void aLeaderThatCannotCommitStepsDown() {
    run(Trial.NARROW_LEADER, 4);
  }

  @Test
  void allMembersKnowAFollowerThatGetsOnlyHeartbeats() {
    run(Trial.NARROW_FOLLOWER, 2);
  }

  @Test
  void theMemberThatReachesMoreVotersLeads() {
    run(Trial.CUT_FOLLOWER, 2);
  }

  @Test
  void aFarMemberLeadsOnlyIfAnOperatorWantsIt() {
    run(Trial.FAR_LEADER, 2);
  }

  @Test
  void aDelayThatFollowsTheLeadershipMovesItOnce() {
    run(Trial.LEADING_IS_FAR, 1);
  }

  @Test
  void aReadAtTheLeaderTakesOneRoundTrip() {
    run(Trial.DISTANT_READS, 2);
  }

  @Test
  void aFullLeaderFindsAVoterWithSpace() {
    run(Trial.FULL_LEADER, 4);
  }

  @Test
  void aDiskThatKeepsFailingDoesNotGetTheLeadershipBack() {
    run(Trial.STALLING_CENTRE, 3);
  }

  @Test
  void aLeaderWithAHungJournalStaysUntilAnotherCanBeElected() {
    run(Trial.HUNG_CENTRE, 3);
  }

  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void allTrialsHoldInManyRuns() {
    for (Trial trial : Trial.values()) {
      run(trial, 100);
    }
  }

  private static void run(Trial trial, int runs) {
    for (int run = 0; run < runs; run++) {
      assertTrue(Simulation.run(LeadershipRun.seedOf(trial, run)).entries() > 0);
    }
  }
}
