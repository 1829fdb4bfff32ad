package io.conclave.net.wire;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * The transfers that wait for memory of a {@link TransferBudget}. When memory is released, the list
 * wakes as many waiters as fit into the free bytes, oldest first, and skips those that are too
 * large. Nothing is reserved for a woken waiter: it tries again, and rejoins the list if it fails.
 *
 * <p>Memory also becomes available without a release, when the client that holds it stalls. One
 * timer, which runs only while the list has waiters, checks for that. It also passes on memory that
 * a woken waiter has left unused.
 *
 * <p>Thread-safe. The timer is called outside this list's monitor, because it takes a lock of its
 * own. On Java 21, virtual threads that wait in or for a monitor keep their carriers, so a virtual
 * thread that is next in line for the timer's lock might never run.
 */
final class WaitingList {
  private static final long NO_WAITER = Long.MAX_VALUE;

  private final LongSupplier freeBytes;
  private final LongSupplier stalledBytes;
  private final Executor executor;
  private final Executor timer;

  /** The bytes that each waiter needs, in the order of arrival. */
  private final Map<CompletableFuture<Void>, Long> waiters = new LinkedHashMap<>();

  /** A lower bound of the bytes that any waiter needs. It is written only with the lock held. */
  private volatile long smallestBytes = NO_WAITER;

  private final AtomicBoolean wakeScheduled = new AtomicBoolean();
  private boolean timerRuns;

  /**
   * @param stalledBytes counts the bytes that a waiter could get by evicting stalled transfers
   * @param executor wakes the waiters, so that a thread that releases memory never runs their code
   * @param timer runs a task after the interval between two checks for stalled transfers
   */
  WaitingList(
      LongSupplier freeBytes, LongSupplier stalledBytes, Executor executor, Executor timer) {
    this.freeBytes = freeBytes;
    this.stalledBytes = stalledBytes;
    this.executor = executor;
    this.timer = timer;
  }

  /** Adds a waiter. It leaves the list when its future completes in any way. */
  CompletableFuture<Void> add(long bytes) {
    CompletableFuture<Void> waiter = new CompletableFuture<>();
    waiter.whenComplete((done, failure) -> remove(waiter));
    boolean startsTimer;
    synchronized (this) {
      waiters.put(waiter, bytes);
      smallestBytes = Math.min(smallestBytes, bytes);
      startsTimer = !timerRuns;
      timerRuns = true;
    }
    if (startsTimer) {
      timer.execute(this::checkStalled);
    }
    onRelease(); // memory may have been released since the waiter's attempt failed
    return waiter;
  }

  private synchronized void remove(CompletableFuture<Void> waiter) {
    waiters.remove(waiter);
    if (waiters.isEmpty()) {
      smallestBytes = NO_WAITER;
    }
  }

  /** Must be called after each release. Without waiters, it only reads one field. */
  void onRelease() {
    long smallest = smallestBytes;
    if (smallest != NO_WAITER
        && smallest <= freeBytes.getAsLong()
        && !wakeScheduled.getAndSet(true)) {
      executor.execute(
          () -> {
            wakeScheduled.set(false);
            wake(0);
          });
    }
  }

  private void checkStalled() {
    synchronized (this) {
      timerRuns = !waiters.isEmpty();
      if (!timerRuns) {
        return;
      }
    }
    timer.execute(this::checkStalled);
    wake(stalledBytes.getAsLong());
  }

  private void wake(long evictableBytes) {
    takeFitting(evictableBytes).forEach(waiter -> waiter.complete(null));
  }

  private synchronized List<CompletableFuture<Void>> takeFitting(long evictableBytes) {
    List<CompletableFuture<Void>> fitting = new ArrayList<>();
    long available = freeBytes.getAsLong() + evictableBytes;
    long smallestSkipped = NO_WAITER;
    Iterator<Map.Entry<CompletableFuture<Void>, Long>> rest = waiters.entrySet().iterator();
    while (rest.hasNext() && available >= smallestBytes) {
      Map.Entry<CompletableFuture<Void>, Long> waiter = rest.next();
      if (waiter.getValue() <= available) {
        available -= waiter.getValue();
        fitting.add(waiter.getKey());
        rest.remove();
      } else {
        smallestSkipped = Math.min(smallestSkipped, waiter.getValue());
      }
    }
    if (!rest.hasNext()) {
      smallestBytes = smallestSkipped;
    }
    return fitting;
  }
}
