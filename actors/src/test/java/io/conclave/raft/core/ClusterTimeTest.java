package io.conclave.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class ClusterTimeTest {
  private static final Stamp NEWEST = new Stamp(1_000, 50_000);

  private final ClusterTime time = new ClusterTime(NEWEST, 0);

  private void pass(long millis, long wallMillis, boolean led) {
    time.passed(new Input.TimePassed(millis, wallMillis), led);
  }

  @Test
  void goesOnFromTheNewestEntryWhileThereIsALeader() {
    pass(300, 51_300, true);
    pass(9_000, 60_300, false);
    pass(200, 60_500, true);
    assertEquals(1_500, time.now(NEWEST).clusterTime());
  }

  /**
   * Otherwise keys would expire under a later leader by time that only an earlier one has counted.
   */
  @Test
  void isForgottenWhenAnotherEntryTellsLess() {
    pass(80_000, 131_000, true);
    Stamp later = new Stamp(2_000, 50_000);
    time.received(later);
    assertEquals(2_000, time.next(later).clusterTime());
  }

  @Test
  void aJumpOfTheWallClockShowsInTheOffsetAlone() {
    pass(100, 51_100 + ClusterTime.OFFSET_TOLERANCE_MILLIS, true);
    assertEquals(new Stamp(1_100, 50_000), time.next(NEWEST));
    pass(100, 1_000, true);
    assertEquals(new Stamp(1_200, -200), time.next(NEWEST));
  }
}
