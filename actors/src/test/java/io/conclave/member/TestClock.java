package io.conclave.member;

import io.conclave.member.loop.Clocks;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;

/** Real time that a test can push forward, or stop. */
final class TestClock {
  private final AtomicLong aheadNanos = new AtomicLong();

  private OptionalLong stoppedNanos = OptionalLong.empty();

  Clocks clocks() {
    return new Clocks(this::nanos, () -> System.currentTimeMillis() + aheadNanos.get() / 1_000_000);
  }

  synchronized long nanos() {
    return stoppedNanos.orElseGet(System::nanoTime) + aheadNanos.get();
  }

  /** From now on only {@link #advance} lets time pass. */
  synchronized void stop() {
    stoppedNanos = OptionalLong.of(System.nanoTime());
  }

  void advance(Duration by) {
    aheadNanos.addAndGet(by.toNanos());
  }
}
