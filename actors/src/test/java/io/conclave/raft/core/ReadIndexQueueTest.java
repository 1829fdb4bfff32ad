package io.conclave.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.raft.core.ReadIndexQueue.Round;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ReadIndexQueueTest {
  private static final MemberId A = new MemberId(1);
  private static final MemberId B = new MemberId(2);

  private final ReadIndexQueue queue = new ReadIndexQueue();

  @Test
  void aRoundConfirmsOnlyTheNewestRequestsThatPrecededIt() {
    queue.add(A, 5);
    queue.add(A, 4);
    queue.add(B, 1);
    queue.begin(true, 10, 0);
    queue.add(A, 6);
    queue.begin(true, 11, 0);
    assertEquals(List.of(), queue.confirm(0, 0));
    assertEquals(List.of(new Round(1, Map.of(A, 5L, B, 1L), 10, 0)), queue.confirm(1, 0));
    assertEquals(List.of(), queue.confirm(1, 0));
    assertEquals(List.of(new Round(2, Map.of(A, 6L), 11, 0)), queue.confirm(2, 0));
  }

  @Test
  void aRoundWithoutReadsNeitherConfirmsNorDelaysThem() {
    queue.add(A, 1);
    queue.begin(false, 10, 0);
    assertTrue(queue.wantsRound());
    assertEquals(List.of(new Round(1, Map.of(), 10, 0)), queue.confirm(1, 0));
  }

  @Test
  void readsWaitForEachOtherOnlyOnAQuickNetwork() {
    for (int round = 1; round <= 9; round++) {
      queue.add(A, round);
      queue.begin(true, 10, 0);
      queue.add(B, round);
      assertEquals(round == 9, queue.wantsRound());
      queue.confirm(round, 200);
    }
  }

  @Test
  void theRoundsInProgressAreLimited() {
    for (int round = 0; round < 2000; round++) {
      queue.add(A, round);
      queue.begin(true, 10, 0);
    }
    assertEquals(1024, queue.confirm(queue.newest(), 0).size());
    assertTrue(queue.wantsRound());
  }
}
