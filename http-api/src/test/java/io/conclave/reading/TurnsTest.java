package io.conclave.reading;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.reading.Turns.Turn;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class TurnsTest {
  private static final Turn A = of("a");
  private static final Turn B = of("b");
  private static final Turn C = of("c");

  private static Turn of(String name) {
    return new Turn(name, name, false, () -> {});
  }

  private static int addTen(Turns turns, Turn turn) {
    return IntStream.range(0, 10).map(i -> turns.add(turn, 0).size()).sum();
  }

  @Test
  void onlyAClientWithoutARunningReadGetsASpareThread() {
    var turns = new Turns(4, 2, 0);
    assertEquals(4, addTen(turns, A));
    assertEquals(1, addTen(turns, B));
    assertEquals(1, addTen(turns, C));
    assertEquals(0, addTen(turns, of("d")));
  }

  @Test
  void clientsTakeTurnsOnOneThread() {
    var turns = new Turns(1, 0, 0);
    assertEquals(1, addTen(turns, A) + addTen(turns, B) + addTen(turns, C));
    assertEquals(List.of(B), turns.finish(A, 0));
    assertEquals(List.of(C), turns.finish(B, 0));
    assertEquals(List.of(A), turns.finish(C, 0));
  }

  @Test
  void theHostsOfAClientTakeTurnsWithinItsShare() {
    var turns = new Turns(2, 2, 0);
    var ofSecondHost = new Turn("a", "second", false, () -> {});
    assertEquals(2, addTen(turns, A) + addTen(turns, ofSecondHost));
    assertEquals(List.of(A), turns.finish(A, 0));
    assertEquals(List.of(ofSecondHost), turns.finish(A, 0));
    assertEquals(List.of(A), turns.finish(A, 0));
  }

  @Test
  void aSerialClientRunsOneReadAndItsHostsTakeTurns() {
    var turns = new Turns(4, 0, 0);
    var first = new Turn("s", "first", true, () -> {});
    var second = new Turn("s", "second", true, () -> {});
    assertEquals(1, addTen(turns, first) + addTen(turns, second));
    assertEquals(3, addTen(turns, A));
    assertEquals(List.of(first), turns.finish(first, 0));
    assertEquals(List.of(second), turns.finish(first, 0));
  }

  @Test
  void twoBacklogsGetEqualShares() {
    var turns = new Turns(4, 1, 0);
    assertEquals(5, addTen(turns, A) + addTen(turns, B));
    assertEquals(List.of(), turns.finish(A, 0));
    assertEquals(List.of(B), turns.finish(A, 0));
    assertEquals(List.of(A), turns.finish(A, 0));
  }

  @Test
  void aBacklogLeavesAProcessorFreeUntilItIsAloneAgain() {
    var turns = new Turns(2, 2, 0);
    assertEquals(2, addTen(turns, A));
    assertEquals(List.of(B), turns.add(B, 0));
    assertEquals(List.of(), turns.finish(B, 1));
    assertEquals(List.of(), turns.finish(A, 2));
    assertEquals(List.of(A, A), turns.finish(A, Turns.CONTENTION_NANOS));
  }
}
