package io.conclave.testkit.bench;

import java.time.Duration;

/** The size of a run. A smoke test takes every step of a full run, but its figures mean nothing. */
enum Scale {
  FULL(1),
  /** The full loads in a single round. */
  ONE_ROUND(1),
  SMOKE(200);

  private final int divisor;

  Scale(int divisor) {
    this.divisor = divisor;
  }

  Duration millis(long full) {
    return Duration.ofMillis(Math.max(50, full / divisor));
  }

  int count(int full) {
    return Math.ceilDiv(full, divisor);
  }

  int rounds(int full) {
    return this == ONE_ROUND ? 1 : count(full);
  }

  long megabytes(int full) {
    return Math.max(2, count(full)) * 1_000_000L;
  }
}
