package io.conclave.net.wire;

import io.conclave.net.wire.TransferBudget.Reservation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/**
 * The requests that wait for memory of a {@link TransferBudget}. Their clients take turns, and so
 * do the connections of each client. The list reserves the memory for the request whose turn it is,
 * and skips none, so that a large one does not starve.
 *
 * <p>Memory also becomes available without a release, when the client that holds it stalls. One
 * timer, which runs only while the list has waiters, checks for that. Before the list is full, it
 * also drops the requests whose clients have gone.
 *
 * <p>Thread-safe. The timer is called outside this list's monitor, because it takes a lock of its
 * own.
 */
final class WaitingList {
  private final LongFunction<Optional<Reservation>> reserve;
  private final LongSupplier heldBytesMax;
  private final Executor executor;
  private final Executor timer;

  private final Map<Object, Group> groups = new HashMap<>();

  /** The groups in the order of their next turns. An empty one is removed when its turn comes. */
  private final Deque<Group> turns = new ArrayDeque<>();

  /** The number of events that {@link #serve} has yet to take account of. */
  private final AtomicInteger events = new AtomicInteger();

  private volatile int size;
  private volatile long heldBytes;
  private boolean timerRuns;

  /** The waiting requests of one client. */
  private static final class Group {
    private final Object client;

    /** The requests of each connection, in the order of the connections' next turns. */
    private final SequencedMap<Identity, SequencedSet<Entry>> lines = new LinkedHashMap<>(2);

    private long heldBytes;

    private Group(Object client) {
      this.client = client;
    }
  }

  private record Identity(Object connection) {
    @Override
    public boolean equals(Object other) {
      return other instanceof Identity that && connection == that.connection;
    }

    @Override
    public int hashCode() {
      return System.identityHashCode(connection);
    }
  }

  private record Entry(
      long bytes, Waiter waiter, CompletableFuture<Optional<Reservation>> result) {}

  /**
   * @param reserve reserves bytes if they fit, if need be after evicting stalled transfers
   * @param heldBytesMax the limit on the memory of the waiting requests themselves
   * @param executor serves the waiters, so that a thread that releases memory never runs their code
   * @param timer runs a task after the interval between two checks for stalled transfers
   */
  WaitingList(
      LongFunction<Optional<Reservation>> reserve,
      LongSupplier heldBytesMax,
      Executor executor,
      Executor timer) {
    this.reserve = reserve;
    this.heldBytesMax = heldBytesMax;
    this.executor = executor;
    this.timer = timer;
  }

  int size() {
    return size;
  }

  /** Returns the memory that the waiting requests themselves take. */
  long heldBytes() {
    return heldBytes;
  }

  /** Returns the bytes that the request whose turn is next waits for, or 0. */
  long nextBytes() {
    return size == 0 ? 0 : next().map(Entry::bytes).orElse(0L);
  }

  /** See {@link TransferBudget#await}. */
  CompletableFuture<Optional<Reservation>> add(long bytes, Waiter waiter) {
    var entry = new Entry(bytes, waiter, new CompletableFuture<>());
    boolean startsTimer;
    synchronized (this) {
      Group known = groups.get(waiter.client());
      long ownBytes = known == null ? 0 : known.heldBytes;
      if (!Waiter.fits(waiter.heldBytes(), ownBytes, heldBytes, heldBytesMax.getAsLong())) {
        return CompletableFuture.completedFuture(Optional.empty());
      }
      Group group = groupOf(waiter);
      group
          .lines
          .computeIfAbsent(new Identity(waiter.connection()), first -> new LinkedHashSet<>(2))
          .add(entry);
      group.heldBytes += waiter.heldBytes();
      heldBytes += waiter.heldBytes();
      size++;
      startsTimer = !timerRuns;
      timerRuns = true;
    }
    var unused =
        entry.result.exceptionally(canceled -> {
          remove(entry);
          onRelease(); // the next request may need less
          return Optional.empty();
        });
    if (startsTimer) {
      timer.execute(this::check);
    }
    onRelease(); // memory may have been released since the waiter's attempt failed
    return entry.result;
  }

  private Group groupOf(Waiter waiter) {
    return groups.computeIfAbsent(
        waiter.client(),
        client -> {
          var group = new Group(client);
          if (waiter.isRepeated()) {
            turns.addFirst(group);
          } else {
            turns.addLast(group);
          }
          return group;
        });
  }

  private synchronized void remove(Entry entry) {
    Group group = groups.get(entry.waiter.client());
    var connection = new Identity(entry.waiter.connection());
    SequencedSet<Entry> line = group == null ? null : group.lines.get(connection);
    if (line != null && line.remove(entry)) {
      heldBytes -= entry.waiter.heldBytes();
      group.heldBytes -= entry.waiter.heldBytes();
      size--;
      if (line.isEmpty()) {
        group.lines.remove(connection);
      } else if (group.lines.firstEntry().getValue() == line) {
        group.lines.putLast(connection, line);
      }
      if (turns.peekFirst() == group) {
        turns.addLast(turns.removeFirst());
      }
    }
    if (size == 0) {
      for (Group empty = turns.poll(); empty != null; empty = turns.poll()) {
        groups.remove(empty.client);
      }
    }
  }

  private synchronized Optional<Entry> next() {
    while (!turns.isEmpty() && turns.getFirst().lines.isEmpty()) {
      groups.remove(turns.removeFirst().client);
    }
    return Optional.ofNullable(turns.peekFirst())
        .map(group -> group.lines.firstEntry().getValue().getFirst());
  }

  /** Must be called after each release. Without waiters, it only reads one field. */
  void onRelease() {
    if (size > 0 && events.getAndIncrement() == 0) {
      executor.execute(this::serve);
    }
  }

  /** Runs on one thread at a time. */
  private void serve() {
    int seen;
    do {
      seen = events.get();
      while (next().filter(this::grant).isPresent()) {}
    } while (events.addAndGet(-seen) > 0);
  }

  /** Returns whether the entry has left the list. */
  private boolean grant(Entry entry) {
    boolean hasGone = entry.waiter.hasGone().getAsBoolean();
    Optional<Reservation> memory = hasGone ? Optional.empty() : reserve.apply(entry.bytes);
    if (!hasGone && memory.isEmpty()) {
      return false;
    }
    remove(entry);
    if (!entry.result.complete(memory)) {
      memory.ifPresent(Reservation::release);
    }
    return true;
  }

  private void check() {
    List<Entry> all = new ArrayList<>();
    synchronized (this) {
      timerRuns = size > 0;
      if (!timerRuns) {
        return;
      }
      if (heldBytes > heldBytesMax.getAsLong() / 2) {
        turns.forEach(group -> group.lines.values().forEach(all::addAll));
      }
    }
    timer.execute(this::check);
    all.stream().filter(entry -> entry.waiter.hasGone().getAsBoolean()).forEach(this::grant);
    onRelease();
  }
}
