package io.conclave.net.clients;

import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;

/** The live counters of one row of the {@link ClientTable}. Counting takes no lock. Thread-safe. */
@SuppressWarnings("EnumOrdinal") // arrays keep a row small, and no ordinal leaves this class
public final class Client {
  private static final int LIMITS = Limit.values().length;
  private static final long RECENT_NANOS = Duration.ofMinutes(1).toNanos();

  private final ClientId id;
  private final AtomicLongArray held = new AtomicLongArray(LIMITS);

  /** The part of {@link #held} that came from each limit's reserve. */
  private final AtomicLongArray borrowed = new AtomicLongArray(LIMITS);

  /** The time of the latest refusal at each limit, or 0. */
  private final AtomicLongArray refusedNanos = new AtomicLongArray(LIMITS);

  private final LongAdder httpRequests = new LongAdder();
  private final LongAdder rangeWatches = new LongAdder();
  private final LongAdder leaseGrants = new LongAdder();
  private final LongAdder refusals = new LongAdder();
  private final LongAdder requests = new LongAdder();
  private final LongAdder receivedBytes = new LongAdder();
  private final LongAdder sentBytes = new LongAdder();

  // The table's lock guards the last two samples.
  private Traffic older = new Traffic(0, 0, 0);
  private Traffic newer = older;

  private volatile long activeNanos;
  private volatile boolean removed;

  private record Traffic(long requests, long receivedBytes, long sentBytes) {}

  Client(ClientId id, long nowNanos) {
    this.id = id;
    this.activeNanos = nowNanos;
  }

  public ClientId id() {
    return id;
  }

  /** Counts a request, or a message on a stream. */
  public void countRequest(long bytes) {
    requests.increment();
    receivedBytes.add(bytes);
  }

  public void countSentBytes(long bytes) {
    sentBytes.add(bytes);
  }

  public void countLeaseGrant() {
    leaseGrants.increment();
  }

  /** Changes the number of open v3 watches. */
  public void addRangeWatches(long change) {
    rangeWatches.add(change);
  }

  void addHttpRequests(int change) {
    httpRequests.add(change);
  }

  long held(Limit limit) {
    return held.get(limit.ordinal());
  }

  long borrowed(Limit limit) {
    return borrowed.get(limit.ordinal());
  }

  void hold(Limit limit, long amount) {
    held.addAndGet(limit.ordinal(), amount);
  }

  void borrow(Limit limit, long amount) {
    borrowed.addAndGet(limit.ordinal(), amount);
  }

  void repay(Limit limit, long amount) {
    if (borrowed(limit) > 0) {
      borrowed.accumulateAndGet(limit.ordinal(), amount, (owed, paid) -> Math.max(0, owed - paid));
    }
  }

  /** Counts a write that the quota of a prefix has refused. */
  public void countQuotaRefusal() {
    refusals.increment();
  }

  void countRefusal(Limit limit, long nowNanos) {
    refusals.increment();
    refusedNanos.set(limit.ordinal(), nowNanos | 1);
    markActive(nowNanos);
  }

  void markActive(long nowNanos) {
    activeNanos = nowNanos;
  }

  /**
   * Begins a new period of the rates, and returns for how many nanoseconds the client has been
   * idle.
   */
  long sample(long nowNanos) {
    older = newer;
    newer = new Traffic(requests.sum(), receivedBytes.sum(), sentBytes.sum());
    if (newer.requests != older.requests
        || httpRequests.sum() > 0
        || IntStream.range(0, LIMITS).anyMatch(limit -> held.get(limit) > 0)) {
      markActive(nowNanos);
    }
    return nowNanos - activeNanos;
  }

  void markRemoved() {
    removed = true;
  }

  /** Whether the table has dropped this row, so that a connection must look its client up again. */
  boolean isRemoved() {
    return removed;
  }

  /** Returns the current values, given the seconds since the older sample. */
  ClientReport.Row row(long nowNanos, double seconds) {
    Map<Limit, Long> holdings = new EnumMap<>(Limit.class);
    Set<Limit> refusedAt = EnumSet.noneOf(Limit.class);
    for (Limit limit : Limit.values()) {
      if (held(limit) > 0) {
        holdings.put(limit, held(limit));
      }
      long refused = refusedNanos.get(limit.ordinal());
      if (refused != 0 && nowNanos - refused < RECENT_NANOS) {
        refusedAt.add(limit);
      }
    }
    return new ClientReport.Row(
        id,
        held(Limit.CONNECTIONS),
        held(Limit.CALLS) + httpRequests.sum(),
        held(Limit.WATCHERS) + rangeWatches.sum(),
        leaseGrants.sum(),
        requests.sum(),
        refusals.sum(),
        (requests.sum() - older.requests) / seconds,
        (receivedBytes.sum() - older.receivedBytes) / seconds,
        (sentBytes.sum() - older.sentBytes) / seconds,
        holdings,
        refusedAt);
  }
}
