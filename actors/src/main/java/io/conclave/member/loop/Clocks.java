package io.conclave.member.loop;

import java.util.function.LongSupplier;

/**
 * The member's sources of time, in one place so that a test can control them.
 *
 * @param nanos monotonic, on {@link System#nanoTime}'s scale
 * @param wallMillis Unix time; used only for the times that are displayed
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
