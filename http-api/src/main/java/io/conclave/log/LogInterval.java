package io.conclave.log;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits a log message to one per interval, for events that may occur thousands of times a second.
 * Thread-safe.
 */
public final class LogInterval {
  private final long nanos;
  private final AtomicLong dueNanos = new AtomicLong(System.nanoTime());

  public LogInterval(Duration length) {
    this.nanos = length.toNanos();
  }

  /** Returns true for the first call, and then for at most one call in each interval. */
  public boolean isDue() {
    long now = System.nanoTime();
    long due = dueNanos.get();
    return now - due >= 0 && dueNanos.compareAndSet(due, now + nanos);
  }
}
