package io.conclave.persistence.snapshot;

import static java.util.Objects.requireNonNull;

import io.conclave.base.Bytes;
import io.conclave.libc.ThreadPriority;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.NavigableSet;
import java.util.SequencedMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Produces the consecutive parts of a long stream before their readers need them. The export of a
 * snapshot in the order of its keys reads all over the disk, which only parallel reads do quickly.
 * Several readers may be at different offsets. Not thread-safe.
 */
final class ReadAhead implements AutoCloseable {
  private static final int THREADS_MAX = 16;
  private static final long AHEAD_BYTES = Math.min(16 << 20, Runtime.getRuntime().maxMemory() / 64);
  private static final int READERS_MAX = 4;

  private final NavigableSet<Long> bounds;
  private final Parts source;
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          THREADS_MAX,
          THREADS_MAX,
          1,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          ReadAhead::newThread);

  /** The parts by their offsets, with the one that a reader has needed last at the end. */
  private final SequencedMap<Long, FutureTask<Bytes>> parts = new LinkedHashMap<>();

  private long heldBytes;

  /** Produces a part. It is called on several threads at once. */
  interface Parts {
    Bytes read(long begin, int length) throws IOException;
  }

  /**
   * @param bounds the offsets at which the parts begin, and the end of the last one
   */
  ReadAhead(NavigableSet<Long> bounds, Parts source) {
    this.bounds = bounds;
    this.source = source;
    threads.allowCoreThreadTimeOut(true);
  }

  /** With the normal priority, so many busy threads would delay each step of a request. */
  private static Thread newThread(Runnable work) {
    return Thread.ofPlatform()
        .name("conclave-read-ahead")
        .daemon()
        .unstarted(() -> {
          ThreadPriority.lower(ThreadPriority.OWN);
          work.run();
        });
  }

  /** Fills {@code target} with the bytes from {@code offset} on. */
  void read(long offset, ByteBuffer target) throws IOException {
    for (long at = offset; target.hasRemaining(); ) {
      long begin = requireNonNull(bounds.floor(at));
      Bytes part = await(begin);
      int from = (int) (at - begin);
      int length = Math.min(target.remaining(), part.length() - from);
      part.view(from, from + length).writeTo(target);
      at += length;
      if (at == begin + part.length()) {
        drop(begin);
      }
    }
  }

  private Bytes await(long begin) throws IOException {
    request(begin);
    FutureTask<Bytes> needed = requireNonNull(parts.get(begin));
    for (long next = endOf(begin);
        next < bounds.last() && endOf(next) - begin <= AHEAD_BYTES;
        next = endOf(next)) {
      request(next);
    }
    while (heldBytes > READERS_MAX * AHEAD_BYTES && parts.firstEntry().getKey() != begin) {
      drop(parts.firstEntry().getKey());
    }
    needed.run(); // This does nothing if a thread of the pool has begun.
    try {
      return needed.get();
    } catch (ExecutionException failed) {
      drop(begin);
      Throwable cause = requireNonNull(failed.getCause());
      throw new IOException(cause.getMessage(), cause);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the member stops");
    }
  }

  private void request(long begin) {
    FutureTask<Bytes> part = parts.get(begin);
    if (part == null) {
      int length = Math.toIntExact(endOf(begin) - begin);
      part = new FutureTask<>(() -> source.read(begin, length));
      heldBytes += length;
      threads.execute(part);
    }
    parts.putLast(begin, part);
  }

  private long endOf(long begin) {
    return requireNonNull(bounds.higher(begin));
  }

  private void drop(long begin) {
    requireNonNull(parts.remove(begin)).cancel(false); // An interrupt would close the file.
    heldBytes -= endOf(begin) - begin;
  }

  @Override
  public void close() {
    List.copyOf(parts.keySet()).forEach(this::drop);
    threads.shutdown();
  }
}
