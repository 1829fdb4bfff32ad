package io.conclave.net.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class WaitingListTest {
  private final Queue<Runnable> timer = new ArrayDeque<>();
  private long free;
  private long stalled;
  private boolean scheduledInMonitor;
  private final WaitingList list =
      new WaitingList(() -> free, () -> stalled, Runnable::run, this::schedule);

  private void schedule(Runnable task) {
    scheduledInMonitor |= Thread.holdsLock(list);
    timer.add(task);
  }

  private void release(long bytes) {
    free += bytes;
    list.onRelease();
  }

  @Test
  void aReleaseWakesTheOldestWaitersThatFit() {
    var waiters = Stream.of(500, 60, 60, 40).map(list::add).toList();
    release(100);
    assertEquals(
        List.of(false, true, false, true),
        waiters.stream().map(CompletableFuture::isDone).toList());
  }

  @Test
  void aReleaseJustBeforeTheWaitIsNotMissed() {
    release(100);
    assertTrue(list.add(100).isDone());
  }

  @Test
  void aCanceledWaiterTakesNoMemoryFromTheNextOne() {
    var gone = list.add(100);
    var next = list.add(100);
    gone.cancel(false);
    release(100);
    assertTrue(next.isDone());
  }

  @Test
  void theTimerPassesOnStalledAndUnusedMemory() {
    var first = list.add(100);
    var second = list.add(100);
    stalled = 100;
    timer.remove().run();
    assertTrue(first.isDone());
    assertFalse(second.isDone());
    timer.remove().run();
    assertTrue(second.isDone());
  }

  /** Blocking inside the monitor could deadlock virtual threads on Java 21. */
  @Test
  void theTimerIsCalledOutsideTheMonitor() {
    list.add(100);
    timer.remove().run();
    assertEquals(1, timer.size());
    assertFalse(scheduledInMonitor);
  }

  @Test
  void oneTimerRunsAndOnlyWhileThereAreWaiters() {
    release(1);
    assertEquals(0, timer.size());
    var waiters = List.of(list.add(100), list.add(100));
    assertEquals(1, timer.size());
    waiters.forEach(waiter -> waiter.cancel(false));
    timer.remove().run();
    assertEquals(0, timer.size());
    list.add(100);
    assertEquals(1, timer.size());
  }

  @Test
  void competingThreadsLoseNoWakeUpEvenWithoutTheTimer() throws Exception {
    var budget = new ByteBudget(1);
    var shared =
        new WaitingList(
            () -> 1 - budget.reserved(), () -> 0, ForkJoinPool.commonPool(), unused -> {});
    Runnable compete =
        () -> {
          for (int i = 0; i < 2_000; i++) {
            while (!budget.reserve(1)) {
              shared.add(1).join();
            }
            Thread.yield();
            budget.release(1);
            shared.onRelease();
          }
        };
    var threads =
        Stream.generate(() -> CompletableFuture.runAsync(compete, Thread::startVirtualThread))
            .limit(8)
            .toList();
    for (CompletableFuture<Void> thread : threads) {
      thread.get(1, TimeUnit.MINUTES);
    }
    assertEquals(0, budget.reserved());
  }
}
