package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class SpaceRecoveryTest {
  private final SpaceRecovery recovery = new SpaceRecovery();

  private int snapshotsAt(long roomMib, long storeMib) {
    int taken = 0;
    for (; taken < 10 && recovery.wantsSnapshot(roomMib << 20, storeMib << 20); taken++) {
      recovery.snapshotEnded();
    }
    return taken;
  }

  @Test
  void aDiskWithRoomNeedsNone() {
    assertEquals(0, snapshotsAt(100, 100));
    assertEquals(0, snapshotsAt(100, 0));
  }

  @Test
  void aFullDiskGetsTwoWheneverItFillsFurtherOrTheStoreShrinks() {
    for (int round = 0; round < 2; round++) {
      assertEquals(2, snapshotsAt(-1, 100));
      assertEquals(0, snapshotsAt(-2, 99));
      assertEquals(2, snapshotsAt(-10, 100));
      assertEquals(2, snapshotsAt(50, 0));
    }
  }
}
