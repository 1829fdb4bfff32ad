package io.conclave.member.peer.link;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicLong;

/** The latest observations about the connections to one peer. Thread-safe. */
public final class LinkState {
  private static final int ROUND_TRIPS = 8;
  private static final long PONG_VALID_NANOS = 3_000_000_000L;

  /** A large probe is lost if this many small pings, which are a second apart, overtake it. */
  private static final int OVERTAKING_PINGS = 5;

  /** A loss that delays a probe by this much is an interruption, which can spoil an election. */
  private static final long INTERRUPTION_MICROS = 1_000_000;

  private final AtomicLong deliveries = new AtomicLong();
  private final Deque<Long> roundTrips = new ArrayDeque<>();
  private final Symptom losses = new Symptom();
  private final Symptom interruptions = new Symptom();
  private volatile long roundTripMicros;
  private volatile String error = "";
  private long pongNanos;
  private boolean awaitsProbe;
  private long overtakingPings;

  /** A link has a symptom once three of 20 probes have shown it, and until 20 have not. */
  private static final class Symptom {
    private static final int LAST_PROBES_MASK = (1 << 20) - 1;
    private static final int PROBES_MIN = 3;

    /** One bit for each of the last probes. */
    private int shown;

    private boolean isPresent;

    void record(boolean isShown) {
      shown = ((shown << 1) | (isShown ? 1 : 0)) & LAST_PROBES_MASK;
      isPresent = Integer.bitCount(shown) >= (isPresent ? 1 : PROBES_MIN);
    }
  }

  /** Records that the peer has confirmed more data on the connection for entries and snapshots. */
  public void delivered() {
    deliveries.incrementAndGet();
  }

  public long deliveries() {
    return deliveries.get();
  }

  /** Records the round trip of a small ping. */
  public synchronized void measured(long roundTripNanos) {
    roundTrips.addLast(Math.max(1, roundTripNanos / 1000));
    if (roundTrips.size() > ROUND_TRIPS) {
      roundTrips.removeFirst();
    }
    int count = Math.max(1, roundTrips.size() - 1);
    roundTripMicros =
        roundTrips.stream().mapToLong(Long::longValue).sorted().limit(count).sum() / count;
    pongNanos = System.nanoTime();
    overtakingPings += awaitsProbe ? 1 : 0;
  }

  /** Returns the recent average, or 0. It omits the longest, so that one pause does not count. */
  public long roundTripMicros() {
    return roundTripMicros;
  }

  /** Records that packets of the full size are on their way. */
  public synchronized void probeBegan() {
    awaitsProbe = true;
  }

  /**
   * Records the peer's response to them. TCP also repeats packets if a path has become longer, but
   * only a loss costs another round trip.
   */
  public synchronized void probeEnded(boolean wasRepeated, long nanos) {
    boolean isSuspect = wasRepeated && !roundTrips.isEmpty();
    long micros = nanos / 1000;
    awaitsProbe = false;
    overtakingPings = 0;
    losses.record(isSuspect && micros > roundTrips.getLast() * 3 / 2);
    // An interruption has also delayed the last ping.
    interruptions.record(isSuspect && micros > Collections.min(roundTrips) + INTERRUPTION_MICROS);
  }

  /** Records that the connection was given up while TCP was still repeating a probe. */
  public synchronized void probeAbandoned() {
    interruptions.record(!dropsLargePackets());
  }

  public synchronized boolean dropsLargePackets() {
    return overtakingPings > OVERTAKING_PINGS;
  }

  public synchronized boolean isLossy() {
    return losses.isPresent;
  }

  public synchronized boolean isInterrupted() {
    return interruptions.isPresent;
  }

  /** Records why no connection can be opened, or "" if one can. */
  public void setError(String cause) {
    error = cause;
  }

  public String error() {
    return error;
  }

  /** Whether no connection can be opened, and no older one works. */
  public synchronized boolean isClosed() {
    return !error.isEmpty()
        && (roundTrips.isEmpty() || System.nanoTime() - pongNanos > PONG_VALID_NANOS);
  }
}
