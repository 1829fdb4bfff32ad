package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.member.peer.PeerMessage.StuckReport;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.PeerProgress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StuckPeersTest {
  private static final MemberId SELF = new MemberId(1);
  private static final MemberId PEER = new MemberId(2);
  private static final MemberId LEADER = new MemberId(3);
  private static final long LAST_INDEX = 100;

  private final StuckPeers stuck = new StuckPeers(SELF, 1000);

  @Test
  void aPeerThatOnlyRespondsToHeartbeatsIsStuckUntilItAdvances() {
    for (int round = 0; round < 10; round++) {
      assertEquals(Optional.empty(), lead(7, true, 0));
    }
    assertEquals(Optional.of(new StuckReport(Set.of(PEER))), lead(7, true, 0));
    assertEquals(Optional.of(new StuckReport(Set.of())), lead(8, true, 0));
    assertEquals(Optional.empty(), lead(8, true, 0));
  }

  @Test
  void aTransferThatMovesAndAnIdleLogAreNoFaults() {
    for (int round = 0; round < 50; round++) {
      assertEquals(Optional.empty(), lead(7, true, round / 4));
    }
    for (int round = 0; round < 50; round++) {
      assertEquals(Optional.empty(), lead(LAST_INDEX, true, 0));
    }
  }

  @Test
  void aPeerThatDoesNotRespondIsStuckAlthoughItsConnectionMoves() {
    for (int round = 0; round <= 10; round++) {
      lead(LAST_INDEX, false, round);
    }
    assertEquals(Set.of(PEER), stuck.current());
  }

  @Test
  void aFollowerAdoptsOnlyCurrentReportsOfItsLeader() {
    var report = new StuckReport(Set.of(SELF, PEER));
    stuck.received(PEER, report);
    stuck.follow(LEADER);
    assertEquals(Set.of(), stuck.current());
    for (int round = 1; round <= 5; round++) {
      stuck.received(LEADER, report);
      stuck.follow(LEADER);
      assertEquals(round < 5 ? Set.of(PEER) : report.members(), stuck.current());
    }
    for (int round = 0; round < 4; round++) {
      stuck.follow(LEADER);
    }
    assertEquals(Set.of(), stuck.current());
  }

  private Optional<StuckReport> lead(long match, boolean isActive, long deliveries) {
    return stuck.lead(
        List.of(new PeerProgress(PEER, match, isActive)), LAST_INDEX, peer -> deliveries);
  }
}
