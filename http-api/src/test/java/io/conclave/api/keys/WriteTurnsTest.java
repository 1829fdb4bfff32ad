package io.conclave.api.keys;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

final class WriteTurnsTest {
  private final List<String> started = new ArrayList<>();
  private final Queue<WriteTurns.Turn> running = new ArrayDeque<>();
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final WriteTurns turns =
      new WriteTurns(new WriteTurns.Limits(3, 3, 2, 1000), () -> true, tasks::add);

  /** Adds writes such as "a1", whose letter names their client. */
  private void add(int weight, String... names) {
    for (String name : names) {
      var turn = new AtomicReference<WriteTurns.Turn>();
      Runnable start =
          () -> {
            started.add(name);
            running.add(turn.get());
          };
      turn.set(new WriteTurns.Turn(name.substring(0, 1), weight, 1, start));
      if (turns.add(turn.get()) == WriteTurns.Admission.RUNS) {
        start.run();
      }
    }
  }

  private void finishAll() {
    while (!running.isEmpty()) {
      turns.finish(running.remove());
      while (!tasks.isEmpty()) {
        tasks.remove().run();
      }
    }
  }

  @Test
  void clientsTakeTurnsAndEachKeepsItsOrder() {
    add(1, "a1", "a2", "a3", "a4", "a5", "b1", "b2", "c1");
    assertEquals(List.of("a1", "a2", "b1"), started);
    assertTrue(turns.hasWaiting("a"));
    finishAll();
    assertEquals(List.of("a1", "a2", "b1", "b2", "c1", "a3", "a4", "a5"), started);
  }

  @Test
  void finishedWritesGiveTheirMemoryBack() {
    for (int i = 0; i < 30_000; i++) {
      add(1, "a");
      finishAll();
    }
    assertEquals(30_000, started.size());
  }

  @Test
  void aClientWhoseWritesHaveFinishedMayUseTheReserveAgain() {
    for (int i = 0; i < 100; i++) {
      add(1, "a");
      finishAll();
    }
    var filling = new WriteTurns.Turn("b", 1, 1000, () -> {});
    assertEquals(WriteTurns.Admission.RUNS, turns.add(filling));
    assertEquals(WriteTurns.Admission.REFUSED, turns.add(filling));
    add(1, "a");
    assertEquals(101, started.size());
    assertFalse(turns.hasWaiting("a"));
  }

  @Test
  void aWriteAboveTheLimitRunsAloneAndIsNotPassed() {
    add(1, "a1");
    add(9, "b1");
    add(1, "c1");
    assertEquals(List.of("a1"), started);
    finishAll();
    assertEquals(List.of("a1", "b1", "c1"), started);
  }

  @Test
  void aNewWriteDoesNotPassOneThatIsAboutToStart() {
    add(1, "a1", "a2", "a3");
    turns.finish(running.remove());
    add(1, "a4");
    finishAll();
    assertEquals(List.of("a1", "a2", "a3", "a4"), started);
  }
}
