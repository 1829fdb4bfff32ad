package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.PeerProgress;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StuckPeersTest {
  private static final MemberId PEER = new MemberId(2);
  private static final long LAST_INDEX = 100;

  private final StuckPeers stuck = new StuckPeers(10);

  @Test
  void aPeerThatOnlyRespondsToHeartbeatsIsStuckUntilItAdvances() {
    for (int round = 0; round < 10; round++) {
      assertEquals(Set.of(), lead(7, true, 0));
    }
    assertEquals(Set.of(PEER), lead(7, true, 0));
    assertEquals(Set.of(), lead(8, true, 0));
  }

  @Test
  void aTransferThatMovesAndAnIdleLogAreNoFaults() {
    for (int round = 0; round < 50; round++) {
      assertEquals(Set.of(), lead(7, true, round / 4));
    }
    for (int round = 0; round < 50; round++) {
      assertEquals(Set.of(), lead(LAST_INDEX, true, 0));
    }
  }

  @Test
  void aPeerThatDoesNotRespondIsStuckAlthoughItsConnectionMoves() {
    for (int round = 0; round <= 10; round++) {
      lead(LAST_INDEX, false, round);
    }
    assertEquals(Set.of(PEER), lead(LAST_INDEX, false, 11));
  }

  private Set<MemberId> lead(long match, boolean isActive, long deliveries) {
    return stuck.tick(
        List.of(new PeerProgress(PEER, match, isActive)), LAST_INDEX, peer -> deliveries);
  }
}
