package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.member.loop.DelayWindows.Grade;
import io.conclave.raft.core.RaftOptions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DelayWindowsTest {
  private static final long MILLI = 1_000_000;

  private long now = Long.MAX_VALUE - 500 * MILLI; // the monotonic clock may overflow
  private final DelayWindows windows =
      new DelayWindows(new RaftOptions.Timing(20, 2), 50 * MILLI, now);
  private final List<Grade> grades = new ArrayList<>();

  @Test
  void jitterAndBusyButQuickWritesAreNoDelays() {
    for (int i = 0; i < 100; i++) {
      assertFalse(windows.isPunctual());
      tick(1, 60);
      windows.writeBegan(now);
      tick(1, 40);
      windows.writeEnded(now);
    }
    assertTrue(windows.isPunctual());
  }

  @Test
  void theShareOfDelaysGradesAWindow() {
    for (int late : List.of(49, 50, 249, 250)) {
      tick(1, 50 + late);
      tick(950 - late, 1);
    }
    assertEquals(List.of(Grade.GOOD, Grade.FAIR, Grade.FAIR, Grade.BAD), grades);
  }

  @Test
  void aLongPauseDuringAWriteSpoilsOneWindow() {
    windows.writeBegan(now);
    tick(1, 60_000);
    windows.writeEnded(now);
    tick(20, 50);
    assertEquals(List.of(Grade.BAD, Grade.GOOD), grades);
  }

  @Test
  void overlappingDelaysCountOnce() {
    windows.writeBegan(now);
    tick(1, 200);
    windows.writeEnded(now);
    tick(16, 50);
    assertEquals(List.of(Grade.FAIR), grades);
  }

  @Test
  void eightBadWindowsOfTenMakeAMemberSlow() {
    tick(70, 100);
    tick(40, 50);
    assertFalse(windows.isSlow());
    tick(10, 100);
    assertTrue(windows.isSlow());
    assertTrue(windows.explain().contains("paused or busy for 40%"), windows::explain);
    tick(20, 50);
    assertFalse(windows.isSlow());
  }

  @Test
  void aWriteCountsBeforeItEnds() {
    windows.writeBegan(now);
    tick(160, 50);
    assertTrue(windows.isSlow());
    assertTrue(windows.explain().contains("journal writes for 100%"), windows::explain);
  }

  private void tick(int count, long gapMillis) {
    for (int i = 0; i < count; i++) {
      now += gapMillis * MILLI;
      windows.tick(now).ifPresent(grades::add);
    }
  }
}
