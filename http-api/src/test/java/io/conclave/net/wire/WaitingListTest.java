package io.conclave.net.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.wire.TransferBudget.Reservation;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class WaitingListTest {
  private static final int HELD_BYTES_MAX = 10;

  private final TransferBudget endless = new TransferBudget(1L << 40, Duration.ofDays(1), () -> 0);
  private final Queue<Runnable> timer = new ArrayDeque<>();
  private final AtomicLong free = new AtomicLong();
  private final List<String> served = new ArrayList<>();
  private boolean scheduledInMonitor;
  private final WaitingList list =
      new WaitingList(this::reserve, () -> HELD_BYTES_MAX, Runnable::run, this::schedule);

  /** Only one thread reserves at a time. */
  private Optional<Reservation> reserve(long bytes) {
    if (free.get() < bytes) {
      return Optional.empty();
    }
    free.addAndGet(-bytes);
    return endless.reserve(bytes);
  }

  private void schedule(Runnable task) {
    scheduledInMonitor |= Thread.holdsLock(list);
    timer.add(task);
  }

  private void release(long bytes) {
    free.addAndGet(bytes);
    list.onRelease();
  }

  private CompletableFuture<Optional<Reservation>> add(long bytes) {
    return list.add(bytes, Waiter.admitted(new Object()));
  }

  private void add(String name, Waiter waiter) {
    list.add(1, waiter).thenAccept(granted -> served.add(name));
  }

  @Test
  void smallRequestsDoNotStarveALargeOne() {
    var waiters = Stream.of(60, 500, 40).map(bytes -> add(bytes)).toList();
    release(100);
    assertEquals(
        List.of(true, false, false), waiters.stream().map(CompletableFuture::isDone).toList());
    release(500);
    assertEquals(500, waiters.get(1).join().orElseThrow().bytes());
    assertTrue(waiters.get(2).isDone());
  }

  @Test
  void connectionsTakeTurnsAndEachKeepsItsOrder() {
    Waiter busy = Waiter.admitted(new Object());
    List.of("a1", "a2", "a3").forEach(name -> add(name, busy));
    add("b", Waiter.admitted(new Object()));
    add("repeated", busy.repeated());
    release(5);
    assertEquals(List.of("repeated", "a1", "b", "a2", "a3"), served);
  }

  @Test
  void aClientGetsNoMoreTurnsForItsConnections() {
    List.of("a1", "a2", "a3").forEach(name -> add(name, new Waiter("a", name, 1, () -> false)));
    List.of("b1", "b2").forEach(name -> add(name, new Waiter("b", this, 1, () -> false)));
    release(5);
    assertEquals(List.of("a1", "b1", "a2", "b2", "a3"), served);
  }

  @Test
  void aClientThatFillsTheListLeavesRoomForOthers() {
    var large = new WaitingList(this::reserve, () -> 160, Runnable::run, this::schedule);
    assertFalse(large.add(1, new Waiter("a", this, 160, () -> false)).isDone());
    assertEquals(Optional.empty(), large.add(1, new Waiter("a", this, 1, () -> false)).join());
    assertFalse(large.add(1, new Waiter("b", this, 10, () -> false)).isDone());
    assertFalse(large.add(1, new Waiter("c", this, 10, () -> false)).isDone());
    assertEquals(Optional.empty(), large.add(1, new Waiter("d", this, 1, () -> false)).join());
  }

  @Test
  void aReleaseJustBeforeTheWaitIsNotMissed() {
    release(100);
    assertTrue(add(100).isDone());
  }

  @Test
  void aCanceledWaiterDoesNotHoldUpTheNextOne() {
    var gone = add(500);
    var next = add(100);
    release(100);
    gone.cancel(false);
    assertTrue(next.isDone());
    assertEquals(0, list.size());
  }

  @Test
  void aFullListRefusesAtOnceUntilItsClientsHaveGone() {
    var haveGone = new AtomicBoolean();
    var first = add(1);
    for (int i = 0; i < HELD_BYTES_MAX; i++) {
      assertFalse(list.add(1, new Waiter(this, this, 1, haveGone::get)).isDone());
    }
    var late = new Waiter(this, this, 1, () -> false);
    assertEquals(Optional.empty(), list.add(1, late).join());
    assertFalse(add(1).isDone(), "admitted work is never refused");
    haveGone.set(true);
    timer.remove().run();
    assertFalse(list.add(1, late).isDone());
    assertFalse(first.isDone());
  }

  @Test
  void theTimerPassesOnMemoryThatWasFreedWithoutARelease() {
    var first = add(100);
    var second = add(100);
    free.set(100);
    timer.remove().run();
    assertTrue(first.isDone());
    assertFalse(second.isDone());
  }

  @Test
  void theTimerIsCalledOutsideTheMonitor() {
    add(100);
    timer.remove().run();
    assertEquals(1, timer.size());
    assertFalse(scheduledInMonitor);
  }

  @Test
  void oneTimerRunsAndOnlyWhileThereAreWaiters() {
    release(1);
    assertEquals(0, timer.size());
    var waiters = List.of(add(100), add(100));
    assertEquals(1, timer.size());
    waiters.forEach(waiter -> waiter.cancel(false));
    timer.remove().run();
    assertEquals(0, timer.size());
    add(100);
    assertEquals(1, timer.size());
  }

  @Test
  void competingThreadsLoseNoWakeUpEvenWithoutTheTimer() throws Exception {
    free.set(1);
    var shared = new WaitingList(this::reserve, () -> 1, ForkJoinPool.commonPool(), unused -> {});
    Runnable compete =
        () -> {
          for (int i = 0; i < 2_000; i++) {
            shared.add(1, Waiter.admitted(Thread.currentThread())).join().orElseThrow();
            Thread.yield();
            free.incrementAndGet();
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
    assertEquals(1, free.get());
  }
}
