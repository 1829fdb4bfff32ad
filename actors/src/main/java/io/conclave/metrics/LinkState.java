package io.conclave.metrics;

import java.util.concurrent.atomic.AtomicLong;

/** The latest observations about the connections to one peer. Thread-safe. */
public final class LinkState {
  private final AtomicLong deliveries = new AtomicLong();
  private volatile long roundTripMicros;
  private volatile String error = "";

  /** Records that the peer has confirmed more data on the connection for entries and snapshots. */
  public void delivered() {
    deliveries.incrementAndGet();
  }

  public long deliveries() {
    return deliveries.get();
  }

  public void measured(long roundTripNanos) {
    roundTripMicros = Math.max(1, roundTripNanos / 1000);
  }

  /** Returns the last round trip, or 0 if none was measured. */
  public long roundTripMicros() {
    return roundTripMicros;
  }

  /** Records why no connection can be opened, or "" if one can. */
  public void setError(String cause) {
    error = cause;
  }

  public String error() {
    return error;
  }
}
