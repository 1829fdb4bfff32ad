package io.conclave.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Optional;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MemoryShortageTest {
  @ParameterizedTest
  @CsvSource({"192, 64, 256", "255, 104, 256", "256, 106,", "512, 362,", "512, 400, 550"})
  void aMemberNeedsTheMinimumAndRoomBesidesItsHeap(long limitMib, long heapMib, Long neededMib) {
    var launcher = new Properties();
    launcher.setProperty("conclave.memory.limit-mib", Long.toString(limitMib));
    launcher.setProperty("conclave.memory.min-mib", "256");
    launcher.setProperty("conclave.memory.fixed-mib", "150");
    assertEquals(
        Optional.ofNullable(neededMib).map(mib -> new MemoryShortage(limitMib << 20, mib << 20)),
        MemoryShortage.of(launcher, heapMib << 20));
  }

  @Test
  void anUnknownLimitIsNoShortage() {
    assertEquals(Optional.empty(), MemoryShortage.of(new Properties(), 1L << 30));
  }
}
