package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class OwnLagTest {
  private final OwnLag lag = new OwnLag(-60_000, 1500);

  private long millis(long stored, long now) {
    return lag.millis(stored, true, now).orElseThrow();
  }

  @Test
  void aMemberWithoutALeaderMayLackEverythingSinceItsLastEntry() {
    assertEquals(OptionalLong.of(65_000), lag.millis(7, false, 5000));
    assertEquals(OptionalLong.empty(), lag.millis(7, true, 5000));
    lag.leaderReported(9, 6000);
    assertEquals(66_000, millis(7, 6000));
    assertEquals(0, millis(9, 6100));
  }

  @Test
  void theLagIsTheAgeOfTheFirstReportThatTheLogHasNotReached() {
    for (int second = 0; second < 20; second++) {
      lag.leaderReported(100L * second, 1000L * second);
    }
    assertEquals(8000, millis(1050, 19_000));
    assertEquals(0, millis(1900, 20_000));
    assertEquals(11_000, millis(1900, 30_000));
  }

  @Test
  void aLongBacklogIsNeverUnderestimated() {
    for (int second = 0; second < 5000; second++) {
      lag.leaderReported(second, 1000L * second);
    }
    assertEquals(4_500_000, millis(499, 5_000_000));
    assertEquals(4_401_000, millis(4000, 5_000_000));
  }
}
