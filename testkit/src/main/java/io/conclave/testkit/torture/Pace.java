package io.conclave.testkit.torture;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Limits the request rate of each client and signals the end of the run. The rate must be low
 * enough for the event history to cover an outage; otherwise watches could never resume, and only
 * the error for a lost history would be tested.
 */
final class Pace {
  private final long intervalNanos;
  private volatile boolean ended;
  private volatile long endedNanos;

  /**
   * @param perSecond mean operations per second of one client
   */
  Pace(double perSecond) {
    this.intervalNanos = Math.round(TimeUnit.SECONDS.toNanos(1) / perSecond);
  }

  /** Waits until the next operation is due. Returns false when the client must stop. */
  boolean next(RandomGenerator random) {
    return !ended && sleep(Duration.ofNanos(random.nextLong(2 * intervalNanos))) && !ended;
  }

  /** Makes clients stop after their current operation. */
  void end() {
    endedNanos = System.nanoTime();
    ended = true;
  }

  boolean hasEnded() {
    return hasEndedFor(Duration.ZERO);
  }

  /** Whether the run ended at least {@code time} ago, or the calling thread was interrupted. */
  boolean hasEndedFor(Duration time) {
    return ended && System.nanoTime() - endedNanos >= time.toNanos()
        || Thread.currentThread().isInterrupted();
  }

  /** Sleeps; returns false, with the interrupt flag set, if the thread is interrupted. */
  static boolean sleep(Duration time) {
    try {
      Thread.sleep(time);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
