package io.conclave.net.http;

import io.conclave.net.wire.TransferBudget;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.net.wire.Waiter;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * The memory of one attempt of a read. Only the result shows how much a read needs. If that is not
 * available, the methods throw an exception that ends the attempt, and {@link ResponseBudget#read}
 * repeats the read when the memory has been reserved for it. Must be used by one thread at a time.
 */
public final class ReadMemory {
  private final ResponseBudget budget;
  private final TransferBudget part;
  private Optional<Reservation> held;

  /** The bytes of the values from which the response is being built. */
  private long valueBytes;

  /** One attempt of a read. It must change nothing, and must not block. */
  @FunctionalInterface
  public interface Attempt<T> {
    CompletionStage<T> run(ReadMemory memory);
  }

  /** Ends an attempt. */
  private static final class Postponed extends RuntimeException {
    private static final long serialVersionUID = 1;
    private final long bytes;

    private Postponed(long bytes) {
      super("the read waits for memory", null, false, false);
      this.bytes = bytes;
    }
  }

  ReadMemory(ResponseBudget budget, TransferBudget part, Optional<Reservation> granted) {
    this.budget = budget;
    this.part = part;
    this.held = granted;
  }

  <T> CompletionStage<T> run(
      Waiter waiter, Attempt<T> attempt, Attempt<T> again, Function<String, T> refusal) {
    CompletionStage<T> result;
    try {
      result = attempt.run(this);
    } catch (RuntimeException failure) {
      result = CompletableFuture.failedFuture(failure);
    }
    if (result instanceof CompletableFuture<T> done
        && done.state() == CompletableFuture.State.SUCCESS) {
      release();
      return result;
    }
    return result
        .handle((value, failure) -> {
          Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
          if (cause instanceof Postponed postponed) {
            Waiter next =
                held.map(had -> had.waiterForMore(postponed.bytes, waiter)).orElse(waiter);
            release();
            return repeat(postponed.bytes, next, again, refusal);
          }
          release();
          return failure == null
              ? CompletableFuture.completedFuture(value)
              : CompletableFuture.<T>failedFuture(failure);
        })
        .thenCompose(last -> last);
  }

  private <T> CompletionStage<T> repeat(
      long bytes, Waiter waiter, Attempt<T> again, Function<String, T> refusal) {
    CompletionStage<Optional<Reservation>> turn =
        budget.canEverFit(bytes)
            ? part.await(bytes, waiter)
            : CompletableFuture.completedFuture(Optional.empty());
    return turn.thenCompose(granted -> {
      if (granted.isEmpty() || waiter.hasGone().getAsBoolean()) {
        granted.ifPresent(Reservation::release);
        budget.countRefusal();
        return CompletableFuture.completedFuture(refusal.apply(budget.refusalMessage(bytes)));
      }
      return new ReadMemory(budget, part, granted).run(waiter, again, again, refusal);
    });
  }

  /** Gives up the memory, as an attempt must before it starts another read. */
  public void release() {
    held.ifPresent(Reservation::release);
    held = Optional.empty();
  }

  /** Reserves at least {@code bytes} until the attempt ends. */
  public void require(long bytes) {
    if (!budget.canEverFit(bytes)) {
      throw new Postponed(bytes);
    }
    held = held.or(() -> part.reserveInTurn(bytes));
    if (held.isEmpty() || (held.get().bytes() < bytes && !held.get().tryResize(bytes))) {
      throw new Postponed(bytes);
    }
  }

  /** Reserves memory for values, and if possible for a response of the same size. */
  public void requireForValues(long bytes) {
    require(budget.canEverFit(2 * bytes) ? 2 * bytes : bytes);
    valueBytes = bytes;
  }

  /** Returns a reservation of {@code bytes} that outlasts the attempt. */
  public Reservation take(long bytes) {
    require(bytes);
    Reservation taken = held.orElseThrow();
    held = Optional.empty();
    taken.tryResize(bytes); // it only shrinks
    return taken;
  }

  /** Builds a response of at most {@code bytesMax}, whose connection releases the memory. */
  public HttpResponse build(long bytesMax, Supplier<HttpResponse> response) {
    if (bytesMax <= ResponseBudget.SMALL_BYTES) {
      return response.get();
    }
    require(valueBytes + bytesMax);
    return ResponseBudget.withReservation(response.get(), take(bytesMax));
  }

  /**
   * Returns the exception that repeats a read on a newer tree. A read that waits for a thread keeps
   * its tree alive, which it may not do for ever.
   */
  public RuntimeException stale() {
    return new Postponed(0);
  }
}
