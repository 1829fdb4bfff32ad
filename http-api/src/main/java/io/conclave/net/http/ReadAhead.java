package io.conclave.net.http;

import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.reading.ReadThreads;
import io.conclave.reading.ReadThreads.Pool;
import io.conclave.reading.ValueLoader;
import io.conclave.reading.ValueReads;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.ToLongFunction;

/**
 * Loads the values of one long response in batches, as its encoder reaches them. The current batch
 * is counted in the budget for responses, so a stalled client holds one batch at most and can be
 * evicted. The iterators block; they throw {@link CancellationException} if the thread is
 * interrupted or the response is evicted.
 */
public final class ReadAhead implements ValueLoader {
  /** A batch ends when it reaches this size. It amortizes the switch to a reading thread. */
  private static final long BATCH_BYTES = 128 << 10;

  private static final long BUDGET_WAIT_SECONDS = 30;

  private final ReadThreads threads;
  private final ResponseBudget budget;
  private final Runnable evict;
  private volatile Reservation batchOrNull;

  /**
   * @param evict ends the response, when it has stalled or finds no memory
   */
  public ReadAhead(ResponseBudget budget, Runnable evict, ReadThreads threads) {
    this.threads = threads;
    this.budget = budget;
    this.evict = evict;
  }

  @Override
  public <T> Iterator<T> loaded(
      Iterator<T> elements,
      ToLongFunction<T> storedBytes,
      BiFunction<T, ValueReads, T> withValuesOrNull) {
    return new Iterator<>() {
      private final Queue<T> ready = new ArrayDeque<>();

      @Override
      public boolean hasNext() {
        return !ready.isEmpty() || elements.hasNext();
      }

      @Override
      public T next() {
        if (ready.isEmpty()) {
          T first = elements.next();
          if (storedBytes.applyAsLong(first) == 0) {
            return first;
          }
          loadBatch(first);
        }
        return ready.remove();
      }

      /** An element without stored values ends the batch, because it may load batches itself. */
      private void loadBatch(T first) {
        List<T> batch = new ArrayList<>(List.of(first));
        long bytes = storedBytes.applyAsLong(first);
        for (long last = bytes; last > 0 && bytes < BATCH_BYTES && elements.hasNext(); ) {
          batch.add(elements.next());
          last = storedBytes.applyAsLong(batch.getLast());
          bytes += last;
        }
        reserve(bytes);
        ready.addAll(threads.await(() -> batch.stream().map(this::read).toList(), Pool.VALUES));
        batchOrNull.awaitReader(evict);
      }

      private T read(T element) {
        return storedBytes.applyAsLong(element) == 0
            ? element
            : withValuesOrNull.apply(element, ValueReads.UNCACHED);
      }
    };
  }

  private void reserve(long bytes) {
    release();
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(BUDGET_WAIT_SECONDS);
    while ((batchOrNull = budget.reserveBatch(bytes).orElse(null)) == null) {
      CompletableFuture<?> available = budget.whenBatchAvailable(bytes);
      try {
        available.get(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
      } catch (InterruptedException | ExecutionException | TimeoutException ended) {
        available.cancel(false);
        evict.run();
        throw new CancellationException();
      }
    }
  }

  /** Records that the connection has taken a piece of the response. */
  public void recordProgress(int pieceBytes) {
    Reservation batch = batchOrNull;
    if (batch != null) {
      batch.recordProgress(pieceBytes);
    }
  }

  /** Releases the memory of the current batch. */
  public void release() {
    Reservation batch = batchOrNull;
    if (batch != null) {
      batch.release();
    }
  }
}
