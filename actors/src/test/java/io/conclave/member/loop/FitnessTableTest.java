package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.member.peer.Fitness;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FitnessTableTest {
  private static final MemberId LEADER = new MemberId(1);
  private static final MemberId SELF = new MemberId(2);
  private static final MemberId OTHER = new MemberId(3);
  private static final Membership VOTERS =
      Membership.of(
          Stream.of(LEADER, SELF, OTHER)
              .map(id -> new Membership.Member(id, "", List.of("http://m" + id + ":2380"), false))
              .toList());

  @Test
  void aMemberThatCatchesUpIsNotLeftBehindAlthoughItsLeaderHadReportedThatCommit() {
    var table = new FitnessTable(reports(20, 10), Set.of(SELF), true);
    assertTrue(standsStill(table, 10));
    assertFalse(standsStill(table, 20));
  }

  @Test
  void onlyACommitThatTheLeaderHasNotReportedDisprovesALackingQuorum() {
    var table = new FitnessTable(reports(20, 10), Set.of(SELF, OTHER), false);
    assertTrue(standsStill(table, 20));
    assertFalse(standsStill(table, 21));
  }

  private static boolean standsStill(FitnessTable table, long commitIndex) {
    return table.standstill(VOTERS, SELF, LEADER, commitIndex).isPresent();
  }

  private static Map<MemberId, Fitness> reports(long leaderCommit, long ownCommit) {
    return Map.of(LEADER, report(leaderCommit), SELF, report(ownCommit));
  }

  private static Fitness report(long commitIndex) {
    return new Fitness(
        Fitness.Condition.FIT, Map.of(), Set.of(), Set.of(), commitIndex, Fitness.Departure.NONE);
  }
}
