package io.conclave.http.keys.v3;

import io.conclave.http.grpc.Reply;
import io.conclave.http.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Reads whose answer found no room, as when hundreds of clients start and list the same keys. They
 * try again one after the other, and hold no tree meanwhile. Any thread.
 */
final class WaitingReads {
  private static final int WAITING_MAX = 1_000;

  /** Less than {@code etcdctl} waits, so that its user learns the reason. */
  private static final Duration WAIT_MAX = Duration.ofSeconds(4);

  private static final Executor AFTER_PAUSE =
      CompletableFuture.delayedExecutor(10, TimeUnit.MILLISECONDS);

  /** This very one: a member with too many requests says the same, and they shall not wait. */
  static final Reply NO_ROOM = new Reply.Failed(Status.TOO_MANY_REQUESTS);

  private final Semaphore places = new Semaphore(WAITING_MAX);

  /** Done when all that wait now have their reply. */
  private CompletionStage<Void> last = CompletableFuture.completedFuture(null);

  /**
   * @param first try of a read
   * @param read tries it again: changes nothing, holds little and waits for no other member
   */
  CompletionStage<Reply> answer(
      CompletionStage<Reply> first, Supplier<CompletionStage<Reply>> read) {
    return first.thenCompose(
        reply -> reply == NO_ROOM && places.tryAcquire() ? queue(read) : Reply.now(reply));
  }

  private synchronized CompletionStage<Reply> queue(Supplier<CompletionStage<Reply>> read) {
    long endNanos = System.nanoTime() + WAIT_MAX.toNanos();
    CompletionStage<Reply> reply = last.thenComposeAsync(_ -> tryUntil(endNanos, read));
    last =
        reply.handle(
            (_, _) -> {
              places.release();
              return null;
            });
    return reply;
  }

  private static CompletionStage<Reply> tryUntil(
      long endNanos, Supplier<CompletionStage<Reply>> read) {
    if (System.nanoTime() - endNanos > 0) {
      return Reply.now(NO_ROOM);
    }
    return read.get()
        .thenCompose(
            reply ->
                reply == NO_ROOM
                    ? Reply.now(reply).thenComposeAsync(_ -> tryUntil(endNanos, read), AFTER_PAUSE)
                    : Reply.now(reply));
  }
}
