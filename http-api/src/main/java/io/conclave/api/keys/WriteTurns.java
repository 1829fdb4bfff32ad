package io.conclave.api.keys;

import io.conclave.net.wire.Waiter;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/**
 * Limits the writes of one kind that Raft has at a time, in total and for each client. The clients
 * with further writes take turns, and the writes of each keep their order. Thread-safe.
 */
final class WriteTurns {
  /**
   * The limits on the weights of the writes in progress. A write that exceeds one runs by itself.
   *
   * @param alone the limit of a client that is the only one to write
   * @param shared the limit of each client while several write
   * @param heldBytes the limit on the memory of the running and waiting writes
   */
  record Limits(long total, long alone, long shared, long heldBytes) {}

  /** One write. It must be passed to {@link #finish} unless it is refused. */
  record Turn(String client, long weight, long heldBytes, Runnable start) {}

  /** The result of {@link #add}. */
  enum Admission {
    /** The caller starts the write. */
    RUNS,
    WAITS,
    REFUSED
  }

  private static final class Lane {
    final Queue<Turn> waiting = new ArrayDeque<>(0);
    long running;
    long heldBytes;
    boolean hasTurn;
  }

  private final Limits limits;
  private final BooleanSupplier isContended;
  private final Executor executor;
  private final Map<String, Lane> lanes = new HashMap<>();

  /** The lanes with waiting writes, except for those that wait for their own running ones. */
  private final Queue<Lane> turns = new ArrayDeque<>();

  private long running;
  private long heldBytes;
  private boolean isServing;

  /**
   * Creates an empty queue.
   *
   * @param executor starts the waiting writes, so that the member's thread never does
   */
  WriteTurns(Limits limits, BooleanSupplier isContended, Executor executor) {
    this.limits = limits;
    this.isContended = isContended;
    this.executor = executor;
  }

  Admission add(Turn turn) {
    synchronized (this) {
      Lane lane = lanes.getOrDefault(turn.client(), new Lane());
      if (!Waiter.fits(turn.heldBytes(), lane.heldBytes, heldBytes, limits.heldBytes())) {
        return Admission.REFUSED;
      }
      lanes.put(turn.client(), lane);
      lane.heldBytes += turn.heldBytes();
      heldBytes += turn.heldBytes();
      if (lane.waiting.isEmpty() && turns.isEmpty() && fitsLane(lane, turn) && fitsTotal(turn)) {
        run(lane, turn);
        return Admission.RUNS;
      }
      lane.waiting.add(turn);
      if (!offerTurn(lane)) {
        return Admission.WAITS;
      }
    }
    executor.execute(this::serve);
    return Admission.WAITS;
  }

  synchronized boolean hasWaiting(String client) {
    Lane lane = lanes.get(client);
    return lane != null && !lane.waiting.isEmpty();
  }

  void finish(Turn turn) {
    synchronized (this) {
      Lane lane = Objects.requireNonNull(lanes.get(turn.client()));
      running -= turn.weight();
      lane.running -= turn.weight();
      heldBytes -= turn.heldBytes();
      lane.heldBytes -= turn.heldBytes();
      if (lane.heldBytes == 0) {
        lanes.remove(turn.client());
      }
      if (!offerTurn(lane)) {
        return;
      }
    }
    executor.execute(this::serve);
  }

  /** Queues the lane if its next write fits it. Returns whether the caller must begin to serve. */
  private boolean offerTurn(Lane lane) {
    if (!lane.hasTurn && !lane.waiting.isEmpty() && fitsLane(lane, lane.waiting.element())) {
      lane.hasTurn = true;
      turns.add(lane);
    }
    boolean begins = !isServing && mayServe();
    isServing |= begins;
    return begins;
  }

  private boolean mayServe() {
    return !turns.isEmpty() && fitsTotal(turns.element().waiting.element());
  }

  /** A write stays in its lane until it has started, so that no later one passes it. */
  private void serve() {
    for (Optional<Turn> next = next(); next.isPresent(); next = next()) {
      try {
        next.get().start().run();
      } finally {
        onStarted();
      }
    }
  }

  private synchronized Optional<Turn> next() {
    isServing = mayServe();
    if (!isServing) {
      return Optional.empty();
    }
    Lane lane = turns.element();
    run(lane, lane.waiting.element());
    return Optional.of(lane.waiting.element());
  }

  private synchronized void onStarted() {
    Lane lane = turns.remove();
    lane.waiting.remove();
    lane.hasTurn = false;
    offerTurn(lane);
  }

  private void run(Lane lane, Turn turn) {
    running += turn.weight();
    lane.running += turn.weight();
  }

  private boolean fitsLane(Lane lane, Turn turn) {
    long limit = isContended.getAsBoolean() ? limits.shared() : limits.alone();
    return lane.running == 0 || lane.running + turn.weight() <= limit;
  }

  private boolean fitsTotal(Turn turn) {
    return running == 0 || running + turn.weight() <= limits.total();
  }
}
