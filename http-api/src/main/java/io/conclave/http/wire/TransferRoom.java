package io.conclave.http.wire;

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
public final class TransferRoom {
  /** Number of bytes that each transfer may hold without using the shared budget. */
  public static final int OWN_BYTES = 4 << 10;

  /** Number of bytes that a client must send or receive to count as making progress. */
  private static final int STEP_BYTES = 64 << 10;

  private static final int PATIENCES_IN_IDLE_TIMEOUT = 100;
  private static final long PATIENCE_NANOS_MIN = 1_000_000_000;

  /**
   * How long the sum of stalled bytes is cached, because there may be many reservations to scan.
   */
  private static final long COUNT_NANOS = 50_000_000;

  private final ByteBudget budget;
  private final long patienceNanos;
  private final LongSupplier nanoTime;
  private final Set<Guest> awaited = ConcurrentHashMap.newKeySet();
  private volatile Count counted;

  /** The bytes that stalled transfers held, and the time at which they were counted. */
  private record Count(long bytes, long nanos) {}

  /**
   * @param idleTimeout the server's idle timeout. A transfer can be evicted after it has stalled
   *     for a hundredth of that, but at least a second
   */
  public TransferRoom(long bytesMax, Duration idleTimeout, LongSupplier nanoTime) {
    this.budget = new ByteBudget(bytesMax);
    this.patienceNanos =
        Math.max(PATIENCE_NANOS_MIN, idleTimeout.toNanos() / PATIENCES_IN_IDLE_TIMEOUT);
    this.nanoTime = nanoTime;
    this.counted = new Count(0, nanoTime.getAsLong() - COUNT_NANOS);
  }

  long nanoTime() {
    return nanoTime.getAsLong();
  }

  /**
   * Creates an empty reservation.
   *
   * @param crowdedOut runs when the reservation is evicted, on the evicting thread; it must free
   *     the transfer's memory immediately
   */
  public Guest guest(Runnable crowdedOut) {
    return new Guest(crowdedOut);
  }

  /** Returns the size of the shared budget, which excludes each transfer's {@link #OWN_BYTES}. */
  public long bytesMax() {
    return budget.bytesMax();
  }

  /** Returns the bytes of the shared budget that are reserved. */
  public long taken() {
    return budget.taken();
  }

  /** The reservation of one request or response. Must be used by one thread at a time. */
  public final class Guest {
    private final Runnable crowdedOut;
    private volatile long taken;
    private volatile boolean out;
    private long sinceStepBytes;
    private volatile long movedNanos = nanoTime.getAsLong();

    private Guest(Runnable crowdedOut) {
      this.crowdedOut = crowdedOut;
    }

    /** Records that the client has sent or received {@code bytes} more. */
    public void moved(int bytes) {
      sinceStepBytes += bytes;
      if (sinceStepBytes >= STEP_BYTES) {
        sinceStepBytes = 0;
        movedNanos = nanoTime.getAsLong();
      }
    }

    /** Returns whether this reservation has been evicted. */
    public boolean isOut() {
      return out;
    }

    /**
     * Grows or shrinks the reservation to cover {@code bytes}. Returns false if they do not fit, or
     * the reservation has been evicted. After a failure to grow it keeps its size until {@link
     * #leave}.
     *
     * @param awaits whether the transfer is waiting for the client, and so may be evicted if it
     *     stalls
     */
    public boolean hold(long bytes, boolean awaits) {
      long shared = Math.max(0, bytes - OWN_BYTES);
      if (!take(shared) && (out || !takeFromOthers(shared))) {
        return false;
      }
      if (awaits && shared > 0) {
        awaited.add(this);
      } else {
        awaited.remove(this);
      }
      return true;
    }

    /** Reserves {@code bytes} in a reservation that is still empty, even beyond the budget. */
    public synchronized void overdraw(long bytes) {
      taken = Math.max(0, bytes - OWN_BYTES);
      budget.overdraw(taken);
    }

    /** Releases the whole reservation. */
    public void leave() {
      awaited.remove(this);
      take(0);
    }

    private synchronized boolean take(long shared) {
      if (out || shared > taken && !budget.take(shared - taken)) {
        return false;
      }
      if (shared < taken) {
        budget.giveBack(taken - shared);
      } else if (taken == 0) {
        movedNanos = nanoTime.getAsLong();
      }
      taken = shared;
      return true;
    }

    /** Evicts stalled transfers, but only if that frees enough memory. */
    private boolean takeFromOthers(long shared) {
      long now = nanoTime.getAsLong();
      long lacking = budget.taken() + shared - taken - bytesMax();
      Count last = counted;
      if (now - last.nanos < COUNT_NANOS && last.bytes < lacking) {
        return false;
      }
      long since = now - patienceNanos;
      List<Guest> still =
          awaited.stream().filter(each -> each != this && each.movedNanos - since < 0).toList();
      long theirs = still.stream().mapToLong(each -> each.taken).sum();
      counted = new Count(theirs, now);
      if (theirs < lacking) {
        return false;
      }
      for (Guest other : still) {
        if (awaited.remove(other)) {
          other.crowdOut();
          if (take(shared)) {
            return true;
          }
        }
      }
      return false;
    }

    private void crowdOut() {
      synchronized (this) {
        out = true;
        budget.giveBack(taken);
        taken = 0;
      }
      crowdedOut.run();
    }
  }
}
