package io.conclave.log;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** For what may happen thousands of times a second, and is worth one line. Any thread. */
public final class LogInterval {
  private final long nanos;
  private final AtomicLong dueNanos = new AtomicLong(System.nanoTime());

  public LogInterval(Duration length) {
    this.nanos = length.toNanos();
  }

  /** True at first, and then for one caller in each interval. */
  public boolean isDue() {
    long now = System.nanoTime();
    long due = dueNanos.get();
    return now - due >= 0 && dueNanos.compareAndSet(due, now + nanos);
  }
}
