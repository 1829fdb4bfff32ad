package io.conclave.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.raft.core.ReadIndexQueue.Confirmed;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ReadIndexQueueTest {
  private static final MemberId ONE = new MemberId(1);
  private static final MemberId TWO = new MemberId(2);

  private final ReadIndexQueue queue = new ReadIndexQueue();

  @Test
  void theNewestQuestionsOfAllMembersShareARound() {
    queue.add(ONE, 1);
    queue.add(TWO, 5);
    queue.add(ONE, 2);
    queue.begin(true, 10);
    assertEquals(
        new Confirmed(Map.of(ONE, 2L, TWO, 5L), 10), queue.confirm(queue.newest()).orElseThrow());
    assertFalse(queue.isUnderWay());
  }

  @Test
  void whatComesDuringARoundWaitsForTheNext() {
    queue.add(ONE, 1);
    queue.begin(true, 10);
    queue.add(ONE, 2);
    assertEquals(Map.of(ONE, 1L), queue.confirm(1).orElseThrow().requestNumbers());
    assertTrue(queue.hasWaiting());
    queue.begin(true, 12);
    assertTrue(queue.confirm(1).isEmpty());
    assertEquals(new Confirmed(Map.of(ONE, 2L), 12), queue.confirm(2).orElseThrow());
    assertFalse(queue.hasWaiting());
  }

  @Test
  void aLateQuestionDoesNotReplaceANewerOne() {
    queue.add(ONE, 2);
    queue.add(ONE, 1);
    queue.begin(true, 10);
    assertEquals(Map.of(ONE, 2L), queue.confirm(1).orElseThrow().requestNumbers());
  }

  @Test
  void oneRoundAtATime() {
    queue.begin(true, 10);
    assertThrows(IllegalStateException.class, () -> queue.begin(true, 11));
  }

  @Test
  void aRoundWithoutReadsLeavesThemWaiting() {
    queue.add(ONE, 1);
    queue.begin(false, 10);
    assertEquals(Map.of(), queue.confirm(1).orElseThrow().requestNumbers());
    assertTrue(queue.hasWaiting());
  }
}
