package io.conclave.net.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.wire.TransferBudget;
import io.conclave.net.wire.Waiter;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

final class ReadMemoryTest {
  private static final int BYTES = 1 << 20;

  private final ResponseBudget budget = new ResponseBudget(8L * BYTES, Duration.ofMinutes(1));
  private final TransferBudget part =
      new TransferBudget(BYTES, () -> BYTES, Duration.ofMinutes(1), System::nanoTime);

  private CompletableFuture<String> read(
      BooleanSupplier hasGone, ReadMemory.Attempt<String> first) {
    return new ReadMemory(budget, part, Optional.empty())
        .run(new Waiter("ann", this, 1, hasGone), first, ReadMemoryTest::takeAll, why -> "refused")
        .toCompletableFuture();
  }

  private static CompletableFuture<String> takeAll(ReadMemory memory) {
    memory.require(BYTES);
    return CompletableFuture.completedFuture("read");
  }

  @Test
  void aReadWaitsForItsMemoryAndGivesItBack() {
    var other = part.reserveAnyway(BYTES);
    CompletableFuture<String> result = read(() -> false, ReadMemoryTest::takeAll);
    assertFalse(result.isDone());
    assertEquals(1, part.waiters());
    other.release();
    assertEquals("read", result.join());
    assertEquals(0, part.reserved());
  }

  /** The memory is free again by the time of the wait, so the queue never looks at the client. */
  @Test
  void aClientThatHasGoneKeepsNoMemory() {
    var other = part.reserveAnyway(BYTES);
    ReadMemory.Attempt<String> first =
        memory -> {
          try {
            return takeAll(memory);
          } finally {
            other.release();
          }
        };
    assertEquals("refused", read(() -> true, first).join());
    assertEquals(0, part.reserved());
  }

  @Test
  void takenMemoryOutlastsItsAttempt() {
    var memory = new ReadMemory(budget, part, Optional.empty());
    memory.requireForValues(10_000);
    assertEquals(20_000, part.reserved());
    memory.require(30_000);
    assertEquals(30_000, part.reserved());
    var taken = memory.take(5_000);
    memory.release();
    assertEquals(5_000, part.reserved());
    taken.absorb(part.reserveAnyway(1_000));
    assertEquals(6_000, taken.bytes());
    assertEquals(6_000, part.reserved());
    assertTrue(taken.withSendBytes(4_000).ensureSendBytes(7_000));
    assertEquals(9_000, part.reserved());
    assertFalse(taken.ensureSendBytes(BYTES));
  }

  @Test
  void aRepeatedAttemptGivesItsFirstMemoryBack() {
    ReadMemory.Attempt<String> stale =
        memory -> {
          memory.require(BYTES);
          throw memory.stale();
        };
    assertEquals("read", read(() -> false, stale).join());
    assertEquals(0, part.reserved());
  }

  @Test
  void aFailedAttemptKeepsNoMemory() {
    ReadMemory.Attempt<String> failing =
        memory ->
            takeAll(memory)
                .thenCompose(read -> CompletableFuture.failedFuture(new IllegalStateException()));
    assertEquals(IllegalStateException.class, read(() -> false, failing).exceptionNow().getClass());
    assertEquals(0, part.reserved());
  }

  @Test
  void aReadThatCanNeverFitIsRefusedAtOnce() {
    ReadMemory.Attempt<String> huge =
        memory -> {
          memory.require(2 * budget.bytesMax());
          return CompletableFuture.completedFuture("read");
        };
    assertEquals("refused", read(() -> false, huge).resultNow());
  }
}
