package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class RestartSnapshotsTest {
  private static final long MIB = 1 << 20;

  private final RestartSnapshots snapshots = new RestartSnapshots();

  @Test
  void aLongLogIsSavedOnceWritesHavePaused() {
    assertFalse(snapshots.isWantedInPause(50 * MIB, 200 * MIB));
    assertFalse(snapshots.isWantedInPause(51 * MIB, 200 * MIB));
    assertTrue(snapshots.isWantedInPause(51 * MIB + 500, 200 * MIB));
  }

  @Test
  void batchesOfWritesCauseFewSnapshots() {
    int saved = 0;
    long logBytes = 0;
    for (int check = 0; check < 300; check++) {
      logBytes += check % 2 == 0 ? 5 * MIB : 0;
      if (snapshots.isWantedInPause(logBytes, 30 * MIB)) {
        snapshots.snapshotEnded();
        logBytes = 0;
        saved++;
      }
    }
    assertEquals(3, saved);
  }

  @Test
  void aSnapshotUnderLoadIsNoPause() {
    assertFalse(snapshots.isWantedInPause(300 * MIB, 200 * MIB));
    assertFalse(snapshots.isWantedInPause(20 * MIB, 200 * MIB));
  }

  @Test
  void aLogThatHasRegainedItsSizeAfterASnapshotIsNoPause() {
    assertFalse(snapshots.isWantedInPause(50 * MIB, 200 * MIB));
    snapshots.snapshotEnded();
    assertFalse(snapshots.isWantedInPause(50 * MIB, 200 * MIB));
  }

  @Test
  void aShortLogIsNotWorthASnapshot() {
    for (int check = 0; check < 2; check++) {
      assertFalse(snapshots.isWantedInPause(MIB, MIB));
    }
    for (int check = 0; check < 2; check++) {
      assertFalse(snapshots.isWantedInPause(10 * MIB, 200 * MIB));
    }
    assertFalse(RestartSnapshots.isWantedAtStop(MIB, MIB));
    assertFalse(RestartSnapshots.isWantedAtStop(10 * MIB, 200 * MIB));
  }

  @Test
  void aLargeTreeIsSavedInAPauseButNotAtAStop() {
    assertTrue(RestartSnapshots.isWantedAtStop(100 * MIB, 200 * MIB));
    assertFalse(RestartSnapshots.isWantedAtStop(1000 * MIB, 2000 * MIB));
    assertFalse(snapshots.isWantedInPause(1000 * MIB, 2000 * MIB));
    assertTrue(snapshots.isWantedInPause(1000 * MIB, 2000 * MIB));
  }
}
