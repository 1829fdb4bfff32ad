package io.conclave.testkit.golden;

import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Measures the longest time for which this JVM has not run, as a stalled machine causes it. */
final class Standstills implements AutoCloseable {
  private static final long TICK_MILLIS = 100;

  private final ScheduledExecutorService ticker = Executors.newSingleThreadScheduledExecutor();
  private final LongSupplier nanos;
  private long lastTick;
  private long longest;

  // The ticks end with the executor, and cannot fail.
  @SuppressWarnings("FutureReturnValueIgnored")
  Standstills(LongSupplier nanos) {
    this.nanos = nanos;
    this.lastTick = nanos.getAsLong();
    ticker.scheduleWithFixedDelay(this::longest, TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Returns the longest time between two ticks so far. Each call counts as a tick. */
  synchronized Duration longest() {
    long now = nanos.getAsLong();
    longest = Math.max(longest, now - lastTick);
    lastTick = now;
    return Duration.ofNanos(longest);
  }

  @Override
  public void close() {
    ticker.shutdownNow();
  }
}
