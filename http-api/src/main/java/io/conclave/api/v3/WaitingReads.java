package io.conclave.api.v3;

import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * A queue of reads whose responses could not reserve memory, as when hundreds of clients start and
 * list the same keys. The reads are retried one at a time, and hold no tree while they wait.
 * Thread-safe.
 */
final class WaitingReads {
  private static final int WAITING_MAX = 1_000;

  /**
   * Maximum wait. It is shorter than the timeout of {@code etcdctl}, so that the user sees the
   * reason.
   */
  private static final Duration WAIT_MAX = Duration.ofSeconds(4);

  private static final Executor AFTER_PAUSE =
      CompletableFuture.delayedExecutor(10, TimeUnit.MILLISECONDS);

  /**
   * The reply of a read that could not reserve memory. Compared by identity: an overloaded member
   * returns the same status, and those reads must not be queued.
   */
  static final Reply OVER_BUDGET = new Reply.Failed(Status.TOO_MANY_REQUESTS);

  private final Semaphore slots = new Semaphore(WAITING_MAX);

  /** The tail of the queue: completes when all reads queued so far have their reply. */
  private CompletionStage<Void> last = CompletableFuture.completedFuture(null);

  /**
   * Returns the reply of the first attempt, or queues the read if that reply is {@link
   * #OVER_BUDGET}.
   *
   * @param first the first attempt of the read
   * @param read retries the read; it must change nothing, retain little memory and not wait for
   *     another member
   */
  CompletionStage<Reply> retryIfOverBudget(
      CompletionStage<Reply> first, Supplier<CompletionStage<Reply>> read) {
    return first.thenCompose(
        reply -> reply == OVER_BUDGET && slots.tryAcquire() ? queue(read) : Reply.now(reply));
  }

  private synchronized CompletionStage<Reply> queue(Supplier<CompletionStage<Reply>> read) {
    long endNanos = System.nanoTime() + WAIT_MAX.toNanos();
    CompletionStage<Reply> reply = last.thenComposeAsync(_ -> tryUntil(endNanos, read));
    last =
        reply.handle(
            (_, _) -> {
              slots.release();
              return null;
            });
    return reply;
  }

  private static CompletionStage<Reply> tryUntil(
      long endNanos, Supplier<CompletionStage<Reply>> read) {
    if (System.nanoTime() - endNanos > 0) {
      return Reply.now(OVER_BUDGET);
    }
    return read.get()
        .thenCompose(
            reply ->
                reply == OVER_BUDGET
                    ? Reply.now(reply).thenComposeAsync(_ -> tryUntil(endNanos, read), AFTER_PAUSE)
                    : Reply.now(reply));
  }
}
