package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.net.grpc.Reply;
import io.conclave.net.http.ResponseBudget;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class WaitingReadsTest {
  private static final Reply FOUND = Reply.of(new RangeResponse());

  private static final Reply OVER_BUDGET = new Reply.OverBudget(100);

  private final ResponseBudget budget = new ResponseBudget(100, Duration.ofMinutes(5));
  private final WaitingReads waiting = new WaitingReads(budget);

  private CompletableFuture<Reply> ask(Reply first, CompletableFuture<Reply> again) {
    return waiting
        .retryIfOverBudget(Reply.now(first), () -> false, () -> again)
        .toCompletableFuture();
  }

  @Test
  void aThousandWaitAndTheNextOneOnlyWhenTheyHaveGone() {
    var held = new CompletableFuture<Reply>();
    CompletableFuture<Reply> last = held;
    for (int i = 0; i < 1_000; i++) {
      last = ask(OVER_BUDGET, held);
    }
    assertSame(OVER_BUDGET, ask(OVER_BUDGET, held).getNow(FOUND));
    held.complete(FOUND);
    last.join();
    assertFalse(ask(OVER_BUDGET, new CompletableFuture<>()).isDone());
  }

  @Test
  void whatABusyMemberRefusesDoesNotWait() {
    Reply busy = new Reply.Failed(EtcdError.TOO_MANY_REQUESTS.status());
    assertSame(busy, ask(busy, CompletableFuture.completedFuture(FOUND)).join());
  }

  @Test
  void aReadIsRetriedOnceWhenItsMemoryIsReleased() {
    var held = budget.reserve(100).orElseThrow();
    var attempts = new AtomicInteger();
    var reply =
        waiting.retryIfOverBudget(
            Reply.now(OVER_BUDGET),
            () -> false,
            () -> {
              attempts.incrementAndGet();
              boolean fits = budget.reserve(100).isPresent();
              held.release();
              return Reply.now(fits ? FOUND : OVER_BUDGET);
            });
    assertSame(FOUND, reply.toCompletableFuture().join());
    assertEquals(2, attempts.get());
  }

  @Test
  void theReadOfAClientThatHasGoneIsNotRetried() {
    var reply =
        waiting.retryIfOverBudget(Reply.now(OVER_BUDGET), () -> true, () -> Reply.now(FOUND));
    assertSame(OVER_BUDGET, reply.toCompletableFuture().join());
  }
}
