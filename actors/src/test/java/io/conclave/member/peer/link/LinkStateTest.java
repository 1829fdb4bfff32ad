package io.conclave.member.peer.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class LinkStateTest {
  private static final long MILLI = 1_000_000;

  private final LinkState link = new LinkState();

  @Test
  void largePacketsAreLostOnlyWhileSmallOnesOvertakeThem() {
    link.probeBegan();
    for (int pings = 0; pings < 6; pings++) {
      assertFalse(link.dropsLargePackets());
      link.measured(MILLI);
    }
    assertTrue(link.dropsLargePackets());
    link.probeEnded(true, MILLI);
    assertFalse(link.dropsLargePackets());
  }

  @Test
  void onlyRepetitionsThatCostTimeAreLosses() {
    link.measured(150 * MILLI);
    probe(10, true, 150);
    probe(10, false, 900);
    assertFalse(link.isLossy());
    probe(3, true, 400);
    probe(19, false, 150);
    assertTrue(link.isLossy());
    probe(1, false, 150);
    assertFalse(link.isLossy());
  }

  @Test
  void onlyRepeatedLossesOfMoreThanASecondAreInterruptions() {
    link.measured(150 * MILLI);
    probe(10, true, 1100);
    probe(10, false, 3000);
    link.measured(3000 * MILLI);
    probe(2, true, 3000);
    assertFalse(link.isInterrupted());
    probe(1, true, 3000);
    probe(19, true, 400);
    assertTrue(link.isInterrupted());
    probe(1, true, 400);
    assertFalse(link.isInterrupted());
  }

  @Test
  void abandonedProbesAreInterruptionsUnlessSmallPacketsPass() {
    var narrow = new LinkState();
    narrow.probeBegan();
    for (int pings = 0; pings < 6; pings++) {
      narrow.measured(MILLI);
    }
    for (int probes = 0; probes < 3; probes++) {
      assertFalse(link.isInterrupted());
      link.probeAbandoned();
      narrow.probeAbandoned();
    }
    assertTrue(link.isInterrupted());
    assertFalse(narrow.isInterrupted());
  }

  @Test
  void onePauseDoesNotChangeTheRoundTrip() {
    link.measured(MILLI);
    link.measured(5000 * MILLI);
    link.measured(3 * MILLI);
    assertEquals(2000, link.roundTripMicros());
  }

  private void probe(int times, boolean wasRepeated, long millis) {
    for (int i = 0; i < times; i++) {
      link.probeEnded(wasRepeated, millis * MILLI);
    }
  }
}
