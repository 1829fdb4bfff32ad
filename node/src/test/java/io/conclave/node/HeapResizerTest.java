package io.conclave.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.node.HeapResizer.Ratios;
import io.conclave.node.HeapResizer.Resize;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HeapResizerTest {
  @ParameterizedTest
  @CsvSource({
    "50, 110, GROW",
    "50, 135, KEEP",
    "50, 160, SHRINK",
    "2000, 2900, GROW",
    "2000, 3500, KEEP",
    "2000, 4100, SHRINK"
  })
  void theHeapIsSteeredTowardTheLiveData(long liveMib, long heapMib, Resize expected) {
    assertEquals(expected, Resize.of(liveMib << 20, liveMib << 20, heapMib << 20));
  }

  @ParameterizedTest
  @CsvSource({
    "225, 247, SHRINK_TO_USED",
    "156, 247, SHRINK_TO_USED",
    "155, 247, SHRINK",
    "175, 192, KEEP"
  })
  void anOversizedHeapReturnsAllFreeSpaceIfItsGarbageLeavesEnoughRoom(
      long oldMib, long heapMib, Resize expected) {
    assertEquals(expected, Resize.of(72 << 20, oldMib << 20, heapMib << 20));
  }

  @ParameterizedTest
  @CsvSource({
    "65, 65, 100",
    "65, 80, 100",
    "65, 99, 100",
    "1300, 1700, 2000",
    "65, 140, 140", // G1 cannot return what is still used
    "650, 65, 100" // large arrays were freed after the last marking
  })
  void underALightLoadGarbageDoesNotEnlargeTheHeap(long liveMib, long oldMib, long heapMib) {
    Ratios ratios = Ratios.underLightLoad(liveMib << 20, oldMib << 20);

    assertEquals(heapMib, oldMib * 100 / (100 - ratios.freeMin()));
    assertEquals(heapMib, oldMib * 100 / (100 - ratios.freeMax()));
  }
}
