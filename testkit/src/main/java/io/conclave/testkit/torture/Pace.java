package io.conclave.testkit.torture;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * How fast one client works and until when. A rate that the event history can follow keeps watches
 * continuable after an outage; a history that nobody outruns would test nothing but its end.
 */
final class Pace {
  private final long intervalNanos;
  private volatile boolean ended;
  private volatile long endedNanos;

  /**
   * @param perSecond operations of one client
   */
  Pace(double perSecond) {
    this.intervalNanos = Math.round(TimeUnit.SECONDS.toNanos(1) / perSecond);
  }

  /** Waits for the next turn; false when there is none. */
  boolean next(RandomGenerator random) {
    return !ended && sleep(Duration.ofNanos(random.nextLong(2 * intervalNanos))) && !ended;
  }

  /** Lets clients finish what they do and begin nothing more. */
  void end() {
    endedNanos = System.nanoTime();
    ended = true;
  }

  boolean hasEnded() {
    return hasEndedFor(Duration.ZERO);
  }

  /** Whether the end is at least so long ago, or the calling thread was interrupted. */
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
