package io.conclave.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.node.HeapResizer.Ratios;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HeapResizerTest {
  @ParameterizedTest
  @CsvSource({
    "50, 50, 48, 110, 110, 123",
    "50, 50, 48, 135, 135, 135",
    "50, 50, 48, 160, 120, 125",
    "2000, 2000, 48, 2900, 2990, 3100",
    "2000, 2000, 48, 3500, 3500, 3500",
    "2000, 2000, 48, 4100, 2990, 3100",
    "72, 225, 48, 247, 225, 225", // G1 cannot return what is still used
    "50, 100, 448, 123, 440, 523",
    "50, 100, 448, 523, 523, 523",
    "50, 60, 48, 523, 120, 125"
  })
  void aMarkingLeadsToTheLiveDataPlusTheRoomForNewObjects(
      long live, long old, long young, long heap, long least, long most) {
    Ratios ratios = Ratios.underLoad(live << 20, old << 20, young << 20, heap << 20);
    long largest = ratios.freeMax() == 100 ? Long.MAX_VALUE : old * 100 / (100 - ratios.freeMax());
    long after = Math.clamp(heap, old * 100 / (100 - ratios.freeMin()), largest);
    assertTrue(least <= after && after <= most, after + " MiB");
  }

  @ParameterizedTest
  @CsvSource({
    "0, 448, 48",
    "30, 448, 48",
    "50, 448, 128",
    "900, 448, 448",
    "900, 48, 48",
    "900, 8, 48"
  })
  void theRoomForNewObjectsFollowsTheLoadUpToItsLimit(long rate, long limit, long room) {
    assertEquals(room << 20, HeapResizer.youngBytes(rate << 20, limit << 20));
  }

  @ParameterizedTest
  @CsvSource({"16, 16, 64", "16, 32, 64", "65, 65, 100"})
  void aMemberThatServesKeepsTheLeastHeap(long liveMib, long oldMib, long heapMib) {
    Ratios ratios = Ratios.underLightLoad(liveMib << 20, oldMib << 20, 64 << 20);

    assertEquals(heapMib, oldMib * 100 / (100 - ratios.freeMin()));
    assertEquals(heapMib, oldMib * 100 / (100 - ratios.freeMax()));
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
    Ratios ratios = Ratios.underLightLoad(liveMib << 20, oldMib << 20, 0);

    assertEquals(heapMib, oldMib * 100 / (100 - ratios.freeMin()));
    assertEquals(heapMib, oldMib * 100 / (100 - ratios.freeMax()));
  }
}
