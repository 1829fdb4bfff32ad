package io.conclave.raft.member;

import java.util.function.LongSupplier;

/**
 * Where a member gets its time from, in one place so that a test can hold it.
 *
 * @param nanos monotonic, on {@link System#nanoTime}'s scale
 * @param wallMillis Unix time; only for what people see
 * @param clusterNanos monotonic, on any scale; cluster time, and so every TTL, advances with it. A
 *     test can stop this clock while Raft's timers continue
 */
public record Clocks(LongSupplier nanos, LongSupplier wallMillis, LongSupplier clusterNanos) {
  /** Cluster time advances with {@code nanos}. */
  public Clocks(LongSupplier nanos, LongSupplier wallMillis) {
    this(nanos, wallMillis, nanos);
  }

  /** Whether a reader can extrapolate cluster time from {@link #nanos}. */
  boolean isClusterTimeReal() {
    return clusterNanos == nanos;
  }
}
