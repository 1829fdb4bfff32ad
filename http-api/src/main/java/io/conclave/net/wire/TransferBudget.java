package io.conclave.net.wire;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A memory budget that is shared by requests while they are received, or by responses while they
 * are sent. If the budget is exhausted, a transfer evicts those whose clients have stalled. So a
 * stalled client keeps its memory only while no other transfer needs it. A transfer that still does
 * not fit is refused, or waits with {@link #whenAvailable}. Thread-safe.
 */
public final class TransferBudget {
  /**
   * Number of bytes that {@link Reservation#hold} does not count, so that large requests can never
   * lock out a small one.
   */
  public static final int OWN_BYTES = 4 << 10;

  /** Number of bytes that a client must send or receive to count as making progress. */
  private static final int STEP_BYTES = 64 << 10;

  private static final int IDLE_TIMEOUT_DIVISOR = 100;
  private static final long STALL_NANOS_MIN = 1_000_000_000;

  /**
   * How long the sum of stalled bytes is cached, because there may be many reservations to scan.
   */
  private static final long COUNT_NANOS = 50_000_000;

  /** Delays the next check of whether waiters can evict stalled transfers. */
  private static final Executor STALL_TIMER =
      CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS, Thread::startVirtualThread);

  private final ByteBudget budget;
  private final long stallNanos;
  private final LongSupplier nanoTime;
  private final Set<Reservation> evictable = ConcurrentHashMap.newKeySet();
  private final WaitingList waiting =
      new WaitingList(this::freeBytes, this::stalledBytes, Thread::startVirtualThread, STALL_TIMER);
  private volatile Count counted;

  /** The bytes that stalled transfers held, and the time at which they were counted. */
  private record Count(long bytes, long nanos) {}

  /**
   * @param idleTimeout the server's idle timeout. A transfer can be evicted after it has stalled
   *     for a hundredth of that, but at least a second
   */
  public TransferBudget(long bytesMax, Duration idleTimeout, LongSupplier nanoTime) {
    this.budget = new ByteBudget(bytesMax);
    this.stallNanos = Math.max(STALL_NANOS_MIN, idleTimeout.toNanos() / IDLE_TIMEOUT_DIVISOR);
    this.nanoTime = nanoTime;
    this.counted = new Count(0, nanoTime.getAsLong() - COUNT_NANOS);
  }

  long nanoTime() {
    return nanoTime.getAsLong();
  }

  /**
   * Creates an empty reservation.
   *
   * @param onEvicted runs when the reservation is evicted, on the evicting thread; it must free the
   *     transfer's memory immediately
   */
  public Reservation newReservation(Runnable onEvicted) {
    return new Reservation(onEvicted);
  }

  /** Reserves exactly {@code bytes}. Returns empty if they do not fit. */
  public Optional<Reservation> reserve(long bytes) {
    Reservation reservation = new Reservation(() -> {});
    return reservation.resizeOrEvict(bytes) ? Optional.of(reservation) : Optional.empty();
  }

  /** Reserves exactly {@code bytes}, even if that exceeds the budget. */
  public Reservation reserveAnyway(long bytes) {
    Reservation reservation = new Reservation(() -> {});
    if (!reservation.resizeOrEvict(bytes)) {
      reservation.reserved = bytes;
      budget.overdraw(bytes);
    }
    return reservation;
  }

  /**
   * Returns a future that completes when it is worth trying again to {@link #reserve} {@code
   * bytes}. A caller that no longer waits must cancel or complete the future.
   */
  public CompletableFuture<Void> whenAvailable(long bytes) {
    return waiting.add(bytes);
  }

  private long freeBytes() {
    return budget.bytesMax() - budget.reserved();
  }

  private long stalledBytes() {
    return count(stalled());
  }

  private List<Reservation> stalled() {
    long since = nanoTime.getAsLong() - stallNanos;
    return evictable.stream().filter(each -> each.movedNanos - since < 0).toList();
  }

  /** Sums the bytes of stalled transfers, and caches the sum. */
  private long count(List<Reservation> stalled) {
    long bytes = stalled.stream().mapToLong(each -> each.reserved).sum();
    counted = new Count(bytes, nanoTime.getAsLong());
    return bytes;
  }

  /** Returns the size of the shared budget, which excludes each transfer's {@link #OWN_BYTES}. */
  public long bytesMax() {
    return budget.bytesMax();
  }

  /** Returns the bytes of the shared budget that are reserved. */
  public long reserved() {
    return budget.reserved();
  }

  /** The reservation of one request or response. Must be used by one thread at a time. */
  public final class Reservation {
    private volatile Runnable onEvicted;
    private volatile long reserved;
    private volatile boolean evicted;
    private long sinceStepBytes;
    private volatile long movedNanos = nanoTime.getAsLong();

    private Reservation(Runnable onEvicted) {
      this.onEvicted = onEvicted;
    }

    /** Records that the client has sent or received {@code bytes} more. */
    public void recordProgress(int bytes) {
      sinceStepBytes += bytes;
      if (sinceStepBytes >= STEP_BYTES) {
        sinceStepBytes = 0;
        movedNanos = nanoTime.getAsLong();
      }
    }

    /** Returns whether this reservation has been evicted. */
    public boolean isEvicted() {
      return evicted;
    }

    /**
     * Grows or shrinks the reservation to cover {@code bytes}, less {@link #OWN_BYTES}. Returns
     * false if they do not fit, or the reservation has been evicted. After a failure to grow it
     * keeps its size until {@link #release}.
     *
     * @param awaits whether the transfer is waiting for the client, and so may be evicted if it
     *     stalls
     */
    public boolean hold(long bytes, boolean awaits) {
      long shared = Math.max(0, bytes - OWN_BYTES);
      if (!resizeOrEvict(shared)) {
        return false;
      }
      if (awaits && shared > 0) {
        evictable.add(this);
      } else {
        evictable.remove(this);
      }
      return true;
    }

    /**
     * Enlarges the reservation by bytes that are useful but not necessary. It succeeds only while
     * half of the budget stays free for other transfers.
     */
    public boolean tryGrow(long more) {
      return budget.reserved() + more <= bytesMax() / 2 && resize(reserved + more);
    }

    /**
     * Like {@link #tryGrow(long)}, within a fraction of the budget. It may be called from any
     * thread, and fails if the reservation has been released.
     */
    public synchronized boolean tryGrow(long more, int divisor) {
      return reserved > 0 && budget.reserved() + more <= bytesMax() / divisor && tryGrow(more);
    }

    /**
     * Marks a response as waiting for the client to read it, which makes it eligible for eviction.
     *
     * @param discard runs on any thread if the reservation is evicted, and must discard the
     *     response
     */
    public synchronized void awaitReader(Runnable discard) {
      onEvicted = discard;
      if (reserved > 0) {
        evictable.add(this);
      }
    }

    /**
     * Like {@link #awaitReader(Runnable)}, for one piece of a response: {@code offered} bytes are
     * waiting, and the client has read all earlier ones.
     */
    public void awaitReader(int offered, Runnable discard) {
      awaitReader(discard);
      recordProgress(offered);
    }

    /** Releases the whole reservation. Idempotent, and may be called from any thread. */
    public synchronized void release() {
      evictable.remove(this);
      resize(0);
    }

    private boolean resizeOrEvict(long shared) {
      return resize(shared) || !evicted && evictStalled(shared);
    }

    private synchronized boolean resize(long shared) {
      if (evicted || shared > reserved && !budget.reserve(shared - reserved)) {
        return false;
      }
      if (shared < reserved) {
        budget.release(reserved - shared);
        waiting.onRelease();
      } else if (reserved == 0) {
        movedNanos = nanoTime.getAsLong();
      }
      reserved = shared;
      return true;
    }

    /** Evicts stalled transfers, but only if that frees enough memory. */
    private boolean evictStalled(long shared) {
      long now = nanoTime.getAsLong();
      long lacking = budget.reserved() + shared - reserved - bytesMax();
      Count last = counted;
      if (now - last.nanos < COUNT_NANOS && last.bytes < lacking) {
        return false;
      }
      List<Reservation> stalled = stalled().stream().filter(each -> each != this).toList();
      if (count(stalled) < lacking) {
        return false;
      }
      for (Reservation other : stalled) {
        if (evictable.remove(other)) {
          other.evict();
          if (resize(shared)) {
            waiting.onRelease(); // the evicted transfers may have held more than this one needs
            return true;
          }
        }
      }
      return false;
    }

    private void evict() {
      synchronized (this) {
        evicted = true;
        budget.release(reserved);
        reserved = 0;
      }
      onEvicted.run();
    }
  }
}
