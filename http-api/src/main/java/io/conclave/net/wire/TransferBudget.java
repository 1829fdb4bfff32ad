package io.conclave.net.wire;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * A memory budget that is shared by requests while they are received, or by responses while they
 * are sent. Each transfer gets {@link #OWN_BYTES} outside the budget, so that large transfers can
 * never lock out a small one. If the budget is exhausted, a large transfer evicts those whose
 * clients have stalled. So a stalled client keeps its memory only while no other transfer needs it.
 * Thread-safe.
 */
public final class TransferBudget {
  /** Number of bytes that each transfer may hold without using the shared budget. */
  public static final int OWN_BYTES = 4 << 10;

  /** Number of bytes that a client must send or receive to count as making progress. */
  private static final int STEP_BYTES = 64 << 10;

  private static final int IDLE_TIMEOUT_DIVISOR = 100;
  private static final long STALL_NANOS_MIN = 1_000_000_000;

  /**
   * How long the sum of stalled bytes is cached, because there may be many reservations to scan.
   */
  private static final long COUNT_NANOS = 50_000_000;

  private final ByteBudget budget;
  private final long stallNanos;
  private final LongSupplier nanoTime;
  private final Set<Reservation> evictable = ConcurrentHashMap.newKeySet();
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
    private final Runnable onEvicted;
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
     * Grows or shrinks the reservation to cover {@code bytes}. Returns false if they do not fit, or
     * the reservation has been evicted. After a failure to grow it keeps its size until {@link
     * #release}.
     *
     * @param awaits whether the transfer is waiting for the client, and so may be evicted if it
     *     stalls
     */
    public boolean hold(long bytes, boolean awaits) {
      long shared = Math.max(0, bytes - OWN_BYTES);
      if (!resize(shared) && (evicted || !evictStalled(shared))) {
        return false;
      }
      if (awaits && shared > 0) {
        evictable.add(this);
      } else {
        evictable.remove(this);
      }
      return true;
    }

    /** Reserves {@code bytes} in a reservation that is still empty, even beyond the budget. */
    public synchronized void overdraw(long bytes) {
      reserved = Math.max(0, bytes - OWN_BYTES);
      budget.overdraw(reserved);
    }

    /** Releases the whole reservation. */
    public void release() {
      evictable.remove(this);
      resize(0);
    }

    private synchronized boolean resize(long shared) {
      if (evicted || shared > reserved && !budget.reserve(shared - reserved)) {
        return false;
      }
      if (shared < reserved) {
        budget.release(reserved - shared);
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
      long since = now - stallNanos;
      List<Reservation> stalled =
          evictable.stream().filter(each -> each != this && each.movedNanos - since < 0).toList();
      long stalledBytes = stalled.stream().mapToLong(each -> each.reserved).sum();
      counted = new Count(stalledBytes, now);
      if (stalledBytes < lacking) {
        return false;
      }
      for (Reservation other : stalled) {
        if (evictable.remove(other)) {
          other.evict();
          if (resize(shared)) {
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
