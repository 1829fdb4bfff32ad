package io.conclave.api.v3;

import io.conclave.net.grpc.Reply;
import io.conclave.net.http.ResponseBudget;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * A queue of reads whose responses could not reserve memory, as when hundreds of clients start and
 * list the same keys. The reads are retried one at a time, and hold no tree while they wait. Only
 * the first one is on the waiting list of the budget. Thread-safe.
 */
final class WaitingReads {
  private static final int WAITING_MAX = 1_000;

  /**
   * Maximum wait. It is shorter than the timeout of {@code etcdctl}, so that the user sees the
   * reason.
   */
  private static final Duration WAIT_MAX = Duration.ofSeconds(4);

  private final ResponseBudget budget;
  private final Semaphore slots = new Semaphore(WAITING_MAX);

  /** The tail of the queue: completes when all reads queued so far have their reply. */
  private CompletionStage<Void> last = CompletableFuture.completedFuture(null);

  WaitingReads(ResponseBudget budget) {
    this.budget = budget;
  }

  /**
   * Returns the reply of the first attempt, or queues the read if that reply is {@link
   * Reply.OverBudget}.
   *
   * @param first the first attempt of the read
   * @param clientHasGone whether the read is no longer worth a retry
   * @param read retries the read; it must change nothing, retain little memory and not wait for
   *     another member
   */
  CompletionStage<Reply> retryIfOverBudget(
      CompletionStage<Reply> first,
      BooleanSupplier clientHasGone,
      Supplier<CompletionStage<Reply>> read) {
    return first.thenCompose(
        reply ->
            reply instanceof Reply.OverBudget && slots.tryAcquire()
                ? queue(reply, clientHasGone, read)
                : Reply.now(reply));
  }

  private synchronized CompletionStage<Reply> queue(
      Reply refusal, BooleanSupplier clientHasGone, Supplier<CompletionStage<Reply>> read) {
    var queued = new QueuedRead(System.nanoTime() + WAIT_MAX.toNanos(), clientHasGone, read);
    CompletionStage<Reply> reply =
        last.thenComposeAsync(previous -> retry(queued, refusal), Thread::startVirtualThread);
    last =
        reply.handle(
            (done, failure) -> {
              slots.release();
              return null;
            });
    return reply;
  }

  private record QueuedRead(
      long endNanos, BooleanSupplier clientHasGone, Supplier<CompletionStage<Reply>> attempt) {
    private long nanosLeft() {
      return endNanos - System.nanoTime();
    }
  }

  private CompletionStage<Reply> retry(QueuedRead read, Reply refusal) {
    if (read.nanosLeft() <= 0 || read.clientHasGone.getAsBoolean()) {
      return Reply.now(refusal);
    }
    return read.attempt
        .get()
        .thenCompose(
            reply ->
                reply instanceof Reply.OverBudget(long bytes)
                    ? budget
                        .whenAvailable(bytes)
                        .completeOnTimeout(null, read.nanosLeft(), TimeUnit.NANOSECONDS)
                        .thenComposeAsync(
                            available -> retry(read, reply), Thread::startVirtualThread)
                    : Reply.now(reply));
  }
}
