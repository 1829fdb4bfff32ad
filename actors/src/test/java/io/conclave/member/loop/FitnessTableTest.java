package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.member.peer.Fitness;
import io.conclave.raft.core.MemberId;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FitnessTableTest {
  private static final MemberId LEADER = new MemberId(1);
  private static final MemberId SELF = new MemberId(2);
  private static final MemberId OTHER = new MemberId(3);

  @Test
  void aMemberThatCatchesUpIsNotLeftBehindAlthoughItsLeaderHadReportedThatCommit() {
    var table = new FitnessTable(reports(20, 10), Set.of(SELF), true);
    assertTrue(standsStill(table, 10));
    assertFalse(standsStill(table, 20));
  }

  @Test
  void onlyACommitThatTheLeaderHasNotReportedDisprovesALackingQuorum() {
    var waiting =
        new Fitness(
            Fitness.Condition.FIT,
            Map.of(),
            Set.of(SELF, OTHER),
            Set.of(),
            20,
            Fitness.Departure.NONE,
            true,
            OptionalLong.empty());
    var table = new FitnessTable(Map.of(LEADER, waiting, SELF, report(10)), waiting.stuck(), false);
    assertTrue(standsStill(table, 20));
    assertFalse(standsStill(table, 21));
  }

  private static boolean standsStill(FitnessTable table, long commitIndex) {
    return table.standstill(SELF, LEADER, commitIndex).isPresent();
  }

  private static Map<MemberId, Fitness> reports(long leaderCommit, long ownCommit) {
    return Map.of(LEADER, report(leaderCommit), SELF, report(ownCommit));
  }

  private static Fitness report(long commitIndex) {
    return new Fitness(
        Fitness.Condition.FIT,
        Map.of(),
        Set.of(),
        Set.of(),
        commitIndex,
        Fitness.Departure.NONE,
        false,
        OptionalLong.empty());
  }
}
