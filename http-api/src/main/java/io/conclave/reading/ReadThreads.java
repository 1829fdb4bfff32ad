package io.conclave.reading;

import io.conclave.collection.BlockingIterator;
import io.conclave.collection.LazyList;
import io.conclave.net.clients.ClientId;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * The pools on which one member runs reads that are too long for an event loop. Each kind of read
 * has its own pool, so that it cannot delay the others. The threads are platform threads, because a
 * virtual thread that reads a file occupies one of the few carriers. They start on demand and end
 * when idle. Each queued task belongs to a request, and those are limited. Within a pool, clients
 * take {@link Turns}.
 */
public final class ReadThreads {
  private static final int SPARE_THREADS_MAX = 4;

  private final List<FairPool> pools;
  private final ClientId client;

  /** A kind of read, with its number of threads for each processor and their limit. */
  public enum Pool {
    /** Reads a few megabytes of values at most. */
    VALUES(4, 64),
    /** Visits many keys without reading the disk. */
    KEYS(1, 16),
    /** May read all values of the store. */
    SCAN(2, 16),
    /** Builds small trees of older revisions. The limit bounds their memory. */
    OLD(2, 4),
    /** Builds large trees of older revisions, of which only one fits in memory. */
    OLD_LARGE(1, 1),
    BROWSE(1, 4),
    HISTORY(1, 4),
    USAGE(1, 4),
    /** Sums the sizes in the history. These scans take turns, so that there is only one sketch. */
    HISTORY_USAGE(1, 1);

    private final int perProcessor;
    private final int limit;

    Pool(int perProcessor, int limit) {
      this.perProcessor = perProcessor;
      this.limit = limit;
    }
  }

  public ReadThreads(int processors) {
    // Even on one processor, one user's long read must leave a thread for the others.
    this(
        Arrays.stream(Pool.values()).map(pool -> create(pool, Math.max(2, processors))).toList(),
        ClientId.OTHERS);
  }

  private ReadThreads(List<FairPool> pools, ClientId client) {
    this.pools = pools;
    this.client = client;
  }

  /** Returns the same pools for the reads of one client. All other reads share their turns. */
  public ReadThreads of(ClientId reader) {
    return new ReadThreads(pools, reader);
  }

  private static FairPool create(Pool kind, int processors) {
    int count = Math.min(kind.limit, kind.perProcessor * processors);
    String name = "read-" + kind.name().toLowerCase(Locale.ROOT).replace('_', '-') + "-";
    // A pool of one thread runs reads of which only one fits in memory.
    return new FairPool(name, count, count == 1 ? 0 : Math.min(count, SPARE_THREADS_MAX));
  }

  public Executor pool(Pool kind) {
    return executor(kind, client.tenant(), false);
  }

  /** Returns a pool in which the reads of all clients with an equal owner run one at a time. */
  public Executor serialPool(Pool kind, Object owner) {
    return executor(kind, owner, true);
  }

  @SuppressWarnings("EnumOrdinal") // The list is built from values().
  private Executor executor(Pool kind, Object owner, boolean isSerial) {
    FairPool pool = pools.get(kind.ordinal());
    return read -> pool.execute(new Turns.Turn(owner, client.address(), isSerial, read));
  }

  /**
   * Ends each thread as soon as it is idle. A late task still runs, so its request gets a response.
   */
  public void release() {
    pools.forEach(FairPool::release);
  }

  /** Returns the list such that a virtual thread leaves its long steps to the pools. */
  public <T> List<T> offCarriers(List<T> list) {
    return list instanceof LazyList<T>
        ? new LazyList<>(list.size(), () -> offCarriers(list.iterator()))
        : list;
  }

  private <T> Iterator<T> offCarriers(Iterator<T> elements) {
    if (!(elements instanceof BlockingIterator<T> steps)) {
      return elements;
    }
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return steps.hasNext();
      }

      @Override
      public T next() {
        return steps.nextIsLong() && Thread.currentThread().isVirtual()
            ? await(steps::next, steps.nextMayBlock() ? Pool.SCAN : Pool.KEYS)
            : steps.next();
      }
    };
  }

  /**
   * Runs a read on a pool and waits for it.
   *
   * @throws CancellationException if the waiting thread is interrupted
   */
  public <T> T await(Supplier<T> read, Pool pool) {
    CompletableFuture<T> result = CompletableFuture.supplyAsync(read, pool(pool));
    try {
      return result.get();
    } catch (InterruptedException closed) {
      result.cancel(false);
      throw new CancellationException();
    } catch (ExecutionException failed) {
      throw failed.getCause() instanceof RuntimeException cause
          ? cause
          : new IllegalStateException(failed);
    }
  }
}
