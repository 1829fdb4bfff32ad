package io.conclave.http.wire;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * The memory that requests share while they come in, or answers while they go out. Each has {@link
 * #OWN_BYTES} for itself, so that no number of large ones keeps a small one out. A large one that
 * finds no room gets that of those whose client has stood still, if any does: who stops in the
 * middle keeps what he holds only as long as nobody else wants it. Safe for any thread.
 */
public final class TransferRoom {
  /** What each may hold without asking. */
  public static final int OWN_BYTES = 4 << 10;

  /** A client that sends or takes less than this in some time stands still. */
  private static final int STEP_BYTES = 64 << 10;

  private static final int PATIENCES_IN_IDLE_TIMEOUT = 100;
  private static final long PATIENCE_NANOS_MIN = 1_000_000_000;

  /** For so long a count of what stands still is believed: there may be very many to look at. */
  private static final long COUNT_NANOS = 50_000_000;

  private final ByteBudget budget;
  private final long patienceNanos;
  private final LongSupplier nanoTime;
  private final Set<Guest> awaited = ConcurrentHashMap.newKeySet();
  private volatile Count counted;

  /** Of the bytes that those hold whose client stands still. */
  private record Count(long bytes, long nanos) {}

  /**
   * @param idleTimeout a hundredth of it, and at least a second, is how long a client may stand
   *     still while others want the room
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
   * @param crowdedOut runs on another guest's thread when this one has lost its room: what it holds
   *     has to go at once
   */
  public Guest guest(Runnable crowdedOut) {
    return new Guest(crowdedOut);
  }

  /** All that may be held beyond what each may have anyway. */
  public long bytesMax() {
    return budget.bytesMax();
  }

  /** Bytes of it that are held. */
  public long taken() {
    return budget.taken();
  }

  /** One request or answer; used by one thread at a time. */
  public final class Guest {
    private final Runnable crowdedOut;
    private volatile long taken;
    private volatile boolean out;
    private long sinceStepBytes;
    private volatile long movedNanos = nanoTime.getAsLong();

    private Guest(Runnable crowdedOut) {
      this.crowdedOut = crowdedOut;
    }

    /** The client has sent or taken so many bytes. */
    public void moved(int bytes) {
      sinceStepBytes += bytes;
      if (sinceStepBytes >= STEP_BYTES) {
        sinceStepBytes = 0;
        movedNanos = nanoTime.getAsLong();
      }
    }

    /** Another one has got the room. */
    public boolean isOut() {
      return out;
    }

    /**
     * Takes or gives back room until it is enough for {@code bytes}. False if there is none, or
     * this guest has lost what it had; it keeps what it has until it leaves.
     *
     * @param awaits it's the client's turn, so that this guest may be crowded out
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

    /** Holds {@code bytes} in a guest that holds nothing yet, even if that exceeds the budget. */
    public synchronized void overdraw(long bytes) {
      taken = Math.max(0, bytes - OWN_BYTES);
      budget.overdraw(taken);
    }

    /** Gives everything back. */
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

    /** Nobody loses his room in vain. */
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
