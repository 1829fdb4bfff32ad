package io.conclave.net.wire;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** Decides when the client of a transfer of one {@link TransferBudget} has stalled. Thread-safe. */
final class StallClock {
  /** Number of bytes that a client must send or receive to count as making progress. */
  private static final int STEP_BYTES = 64 << 10;

  private static final int IDLE_TIMEOUT_DIVISOR = 100;
  private static final long STALL_NANOS_MIN = 1_000_000_000;

  /** While the queue moves, a transfer has stalled only after a time that is this much longer. */
  private static final int PATIENCE_FACTOR = 10;

  /** For this long after an eviction, the queue may move only because of it. */
  private static final long AFTER_EVICTION_NANOS = 200_000_000;

  private final long stallNanos;
  private final LongSupplier nanoTime;
  private volatile long queueMovedNanos;
  private volatile long evictedNanos;

  /**
   * @param idleTimeout the server's idle timeout. A stall takes a hundredth of that, but at least a
   *     second
   */
  StallClock(Duration idleTimeout, LongSupplier nanoTime) {
    this.stallNanos = Math.max(STALL_NANOS_MIN, idleTimeout.toNanos() / IDLE_TIMEOUT_DIVISOR);
    this.nanoTime = nanoTime;
    this.queueMovedNanos = nanoTime.getAsLong() - stallNanos;
    this.evictedNanos = queueMovedNanos;
  }

  long nanoTime() {
    return nanoTime.getAsLong();
  }

  /** Records that a waiting request has got its memory. */
  void recordTurn() {
    long now = nanoTime();
    if (now - evictedNanos > AFTER_EVICTION_NANOS) {
      queueMovedNanos = now;
    }
  }

  void recordEviction() {
    evictedNanos = nanoTime();
  }

  Timer newTimer() {
    return new Timer();
  }

  /**
   * Measures how long a client has kept one transfer waiting. Any thread may call {@link
   * #isStalled}, but only one at a time may call the other methods.
   */
  final class Timer {
    /** The time of the last progress, plus the time since then that was not the client's. */
    private volatile long movedNanos = nanoTime();

    private volatile boolean runs;
    private long pausedNanos = movedNanos;
    private long sinceStepBytes;

    /** Continues to measure, because the transfer waits for its client. */
    void resume() {
      if (!runs) {
        movedNanos = nanoTime() - Math.max(0, pausedNanos - movedNanos);
        runs = true;
      }
    }

    /** Stops measuring, because the transfer waits for the member. */
    void pause() {
      if (runs) {
        runs = false;
        pausedNanos = nanoTime();
      }
    }

    void reset() {
      movedNanos = nanoTime();
    }

    void recordProgress(int bytes) {
      sinceStepBytes += bytes;
      if (sinceStepBytes >= STEP_BYTES) {
        sinceStepBytes = 0;
        reset();
      }
    }

    /**
     * @param waitsForMember whether the member's own processor or link delays the transfer
     */
    boolean isStalled(BooleanSupplier waitsForMember) {
      long now = nanoTime();
      // The causes are sampled for a while, because one look can fall between two of them.
      if (runs && now - movedNanos > stallNanos * 2 / 3 && waitsForMember.getAsBoolean()) {
        movedNanos = now;
      }
      boolean queueMoves = now - queueMovedNanos < stallNanos;
      return runs && now - movedNanos > stallNanos * (queueMoves ? PATIENCE_FACTOR : 1);
    }
  }
}
