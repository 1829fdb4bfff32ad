package io.conclave.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.persistence.disk.DiskReserve;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class DiskWatchTest {
  @Test
  @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void callersGetTheLastMeasurementWhileTheDiskHangs() throws InterruptedException {
    var disk = new FreeSpace(1000);
    var watch = new DiskWatch(new DiskReserve(List.of(disk), 100), () -> 0);
    disk.responds = new CompletableFuture<>();
    disk.usable = 0;
    for (int i = 0; i < 3; i++) {
      assertTrue(watch.hasSpace());
      assertFalse(watch.isLow());
      assertEquals(900, watch.spareBytes());
    }
    disk.responds.complete(true);
    while (watch.hasSpace()) {
      Thread.sleep(1);
    }
    assertTrue(watch.isLow());
  }
}
