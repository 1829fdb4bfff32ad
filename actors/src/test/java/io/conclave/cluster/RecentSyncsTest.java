package io.conclave.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class RecentSyncsTest {
  private final RecentSyncs syncs = new RecentSyncs();
  private long millis;
  private long count;
  private long micros;

  @Test
  void manyFastSyncsDoNotHideSlowOnes() {
    run(3600, 1000, 1);
    run(15, 2, 400);
    assertEquals(400_000, syncs.slowMicros());
  }

  @Test
  void aDiskIsJudgedByTheLastMinuteOnly() {
    run(3600, 2, 400);
    run(60, 0, 0);
    assertEquals(0, syncs.slowMicros());
  }

  @Test
  void aSlowDiskIsFoundUnderALightLoad() {
    for (int i = 0; i < 10; i++) {
      run(4, 0, 0);
      run(1, 1, 80);
    }
    assertEquals(80_000, syncs.slowMicros());
  }

  @Test
  void aFewSlowSecondsAreTolerated() {
    run(5, 1, 900);
    assertEquals(0, syncs.slowMicros());
  }

  private void run(int seconds, long perSecond, long millisEach) {
    for (int i = 0; i < seconds; i++) {
      millis += 1000;
      count += perSecond;
      micros += perSecond * millisEach * 1000;
      syncs.sample(millis, count, micros);
    }
  }
}
