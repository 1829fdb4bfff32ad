package io.conclave.net.http;

import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
import io.conclave.collection.BlockingIterator;
import io.conclave.collection.LazyList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The ways in which a response gets the bytes of a {@link Value}, and the threads that may block on
 * the disk for that. These are platform threads: a virtual thread that reads a file occupies one of
 * the few carriers.
 */
public enum ValueReads {
  /** Takes only bytes that are in the heap. It never blocks. */
  CACHED,

  /** Reads past the cache, for scans. */
  UNCACHED,

  /** Reads through the cache, for values that other clients are likely to need soon. */
  SHARED;

  /** Runs reads of a few megabytes at most. */
  public static final Executor SHORT = threads("value-read-", 8);

  /** Runs work that may read all values of the store, so that it does not delay short reads. */
  public static final Executor LONG = threads("value-scan-", 4);

  /**
   * Creates a pool whose threads end when idle. Each queued task belongs to a request, and those
   * are limited.
   */
  public static Executor threads(String name, int count) {
    var pool =
        new ThreadPoolExecutor(
            count,
            count,
            30,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name(name, 1).factory());
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /** Returns the list such that a virtual thread leaves its blocking steps to {@link #LONG}. */
  public static <T> List<T> offCarriers(List<T> list) {
    return list instanceof LazyList<T>
        ? new LazyList<>(list.size(), () -> offCarriers(list.iterator()))
        : list;
  }

  /** Runs a long read on {@link #LONG} if this thread is virtual, and otherwise at once. */
  public static <T> T readOffCarriers(Supplier<T> read) {
    return Thread.currentThread().isVirtual() ? await(read, LONG) : read.get();
  }

  private static <T> Iterator<T> offCarriers(Iterator<T> elements) {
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
        return steps.nextMayBlock() ? readOffCarriers(steps::next) : steps.next();
      }
    };
  }

  /**
   * Runs a read on one of {@code threads} and waits for it.
   *
   * @throws CancellationException if the waiting thread is interrupted
   */
  static <T> T await(Supplier<T> read, Executor threads) {
    CompletableFuture<T> result = CompletableFuture.supplyAsync(read, threads);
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

  /**
   * Returns the bytes of a key's value. Only {@link #CACHED} returns null.
   *
   * @throws UnreadableValue with the key in its message
   */
  public Bytes bytesOrNull(Bytes key, Value value) {
    try {
      return switch (this) {
        case CACHED -> value.cachedOrNull();
        case UNCACHED -> value.read();
        case SHARED -> value.readAndCache();
      };
    } catch (UnreadableValue unreadable) {
      throw unreadable.ofKey(key);
    }
  }

  /**
   * Returns the length of a value that may be on disk, and 0 for one that is always in the heap.
   */
  public static int storedBytes(Value value) {
    return value instanceof Bytes ? 0 : value.length();
  }

  /** Whether a future failed because a value was compacted away. */
  public static boolean isReleased(Throwable failure) {
    return unreadable(failure)
        .filter(value -> value.reason() == UnreadableValue.Reason.RELEASED)
        .isPresent();
  }

  /** Returns the unreadable value that made a future fail, if that is the cause. */
  public static Optional<UnreadableValue> unreadable(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof UnreadableValue value ? Optional.of(value) : Optional.empty();
  }
}
