package io.conclave.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.settings.PlannedHeap;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EarlierHeapTest {
  @ParameterizedTest
  @CsvSource({
    "7168, -XX:ErgoHeapSizeLimit=7g, 512",
    "422, -XX:ErgoHeapSizeLimit=7g, 512",
    "200, -XX:ErgoHeapSizeLimit=7g, 300",
    "4096, -XX:ErgoHeapSizeLimit=7g -Xmx4g, 4096",
    "4096, -XX:MaxRAMPercentage=25, 4096"
  })
  void onlyTheLauncherGaveEarlierReleasesAnotherHeap(long mib, String options, long earlierMib) {
    assertEquals(
        earlierMib << 20,
        KeySpaceSettings.earlierHeapBytes(mib << 20, List.of(options.split(" "))));
  }

  @Test
  void theLaunchersPlanForTheKeysAppliesOnlyToItsOwnHeap() {
    String limit = "-XX:ErgoHeapSizeLimit=112m";
    String plan = "-Dconclave.memory.heap-for-keys-mib=80";
    assertEquals(OptionalLong.of(80 << 20), PlannedHeap.bytes(112 << 20, List.of(limit, plan)));
    assertEquals(OptionalLong.empty(), PlannedHeap.bytes(112 << 20, List.of(limit)));
    assertEquals(
        OptionalLong.empty(), PlannedHeap.bytes(112 << 20, List.of(limit, plan, "-Xmx200m")));
  }
}
