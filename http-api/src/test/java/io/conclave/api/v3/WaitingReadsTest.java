package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Status;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class WaitingReadsTest {
  private static final Reply FOUND = Reply.of(Message.of("RangeResponse"));

  private final WaitingReads waiting = new WaitingReads();

  private CompletableFuture<Reply> ask(Reply first, CompletableFuture<Reply> again) {
    return waiting.retryIfOverBudget(Reply.now(first), () -> again).toCompletableFuture();
  }

  @Test
  void aThousandWaitAndTheNextOneOnlyWhenTheyHaveGone() {
    var held = new CompletableFuture<Reply>();
    CompletableFuture<Reply> last = held;
    for (int i = 0; i < 1_000; i++) {
      last = ask(WaitingReads.OVER_BUDGET, held);
    }
    assertSame(WaitingReads.OVER_BUDGET, ask(WaitingReads.OVER_BUDGET, held).getNow(FOUND));
    held.complete(FOUND);
    last.join();
    assertFalse(ask(WaitingReads.OVER_BUDGET, new CompletableFuture<>()).isDone());
  }

  @Test
  void whatABusyMemberRefusesDoesNotWait() {
    Reply busy = new Reply.Failed(Status.TOO_MANY_REQUESTS);
    assertSame(busy, ask(busy, CompletableFuture.completedFuture(FOUND)).join());
  }
}
