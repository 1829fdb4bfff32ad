package io.conclave.node.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class QueuedOutputTest {
  private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

  @Test
  void aBlockedOutputLosesOnlyItsOwnLinesAndLearnsHowMany() throws InterruptedException {
    var reader = new CompletableFuture<Boolean>();
    List<String> blocked = new CopyOnWriteArrayList<>();
    List<String> healthy = new CopyOnWriteArrayList<>();
    LogOutputs.Output waiting =
        (level, text) -> {
          reader.join();
          blocked.add(text);
        };
    LogOutputs outputs =
        LogOutputs.withoutRepetition(
            List.of(waiting, (level, text) -> healthy.add(text)), false, false);
    String line = "x".repeat(400_000);
    long deadline = System.nanoTime() + PATIENCE_NANOS;
    for (int i = 1; i <= 10; i++) {
      outputs.write('I', line);
      while (healthy.size() < i) {
        assertTrue(System.nanoTime() - deadline < 0, "the healthy output lacks a line");
        Thread.sleep(1);
      }
    }
    reader.complete(true);
    while (blocked.size() < 4 && System.nanoTime() - deadline < 0) {
      outputs.flush();
    }
    assertEquals(List.of(line, line, line), blocked.subList(0, 3));
    assertTrue(blocked.getLast().contains("has lost 7 lines"), blocked::getLast);
  }
}
