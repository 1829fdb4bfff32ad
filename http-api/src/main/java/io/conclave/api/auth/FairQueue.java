package io.conclave.api.auth;

import io.conclave.base.Bytes;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs slow tasks that any client can trigger, namely password hashing, on one thread. Client
 * addresses are served round-robin, so a client with many requests delays only itself, and a task
 * that would wait too long is refused.
 *
 * <p>After a wasted task (a wrong password), its address must pause before its next turn. That
 * limits the address to an eighth of a processor, provided a check takes no more than 0.14 s.
 */
final class FairQueue {
  private static final Logger LOG = LoggerFactory.getLogger(FairQueue.class);

  /**
   * Maximum number of queued tasks of an address that is guessing, which take a few seconds. Any
   * other address may fill the queue, since it may be a load balancer with many users.
   */
  static final int GUESSES_MAX = 8;

  /** An address counts as guessing after this many wasted tasks in a row. */
  static final int WASTED_IN_A_ROW = 3;

  /** Maximum number of queued tasks of all addresses together, which take over a minute. */
  static final int WAITING_MAX = 1024;

  /** Length of the pause after a wasted task, as a multiple of the task's duration. */
  private static final int PAUSE_FACTOR = 7;

  /**
   * Maximum length of a pause. On an overloaded machine a task takes seconds, of which little is
   * its own processor time.
   */
  private static final long PAUSE_NANOS_MAX = 1_000_000_000;

  private static final int IPV6_NETWORK_BYTES = 7;
  private static final long IDLE_MILLIS = 10_000;

  /** The queue of each sender, in round-robin order. */
  private final Map<Sender, SenderQueue> queues = new LinkedHashMap<>();

  private int waiting;
  private long refused;
  private boolean running;

  /** Signals that a task was refused because the queue is full. */
  static final class Full extends RuntimeException {
    private static final long serialVersionUID = 1;

    Full() {
      super(
          "too many password checks are queued, try again in a second; verified passwords"
              + " need no check",
          null,
          false,
          false);
    }
  }

  /**
   * A client address or, for IPv6, the whole network that providers assign to a household.
   *
   * @param guesses whether this is the address's queue for tasks that may be wasted
   */
  private record Sender(Bytes network, boolean guesses) {
    static Sender of(InetAddress address, boolean guesses) {
      Bytes bytes = Bytes.adopt(address.getAddress());
      return new Sender(
          address instanceof Inet6Address ? bytes.slice(0, IPV6_NETWORK_BYTES) : bytes, guesses);
    }
  }

  /** The queued tasks of one sender, and the end of its pause. */
  private static final class SenderQueue {
    final Deque<Work<?>> works = new ArrayDeque<>();
    long pausedUntilNanos = System.nanoTime();
    int wastedInARow;

    int capacity() {
      return wastedInARow < WASTED_IN_A_ROW ? WAITING_MAX : GUESSES_MAX;
    }
  }

  private record Work<T>(
      Sender from, Supplier<T> task, Predicate<T> isWasted, CompletableFuture<T> result) {
    /** Runs the task, and returns whether it was wasted. */
    boolean run() {
      try {
        T done = task.get();
        result.complete(done);
        return isWasted.test(done);
      } catch (RuntimeException failure) {
        result.completeExceptionally(failure);
        return true;
      }
    }
  }

  /**
   * Queues a task that may be wasted.
   *
   * @param isWasted whether a result means that the task was wasted
   * @return the result of {@code task}, completed on the queue's thread; fails with {@link Full}
   */
  <T> CompletionStage<T> add(InetAddress from, Supplier<T> task, Predicate<T> isWasted) {
    return add(new Work<>(Sender.of(from, true), task, isWasted, new CompletableFuture<>()));
  }

  /** Queues a task that is never wasted. Wrong passwords from the same address don't delay it. */
  <T> CompletionStage<T> add(InetAddress from, Supplier<T> task) {
    Sender sender = Sender.of(from, false);
    return add(new Work<>(sender, task, done -> false, new CompletableFuture<>()));
  }

  private <T> CompletionStage<T> add(Work<T> work) {
    Work<?> superfluous = put(work);
    if (superfluous != null) {
      superfluous.result().completeExceptionally(new Full());
    }
    return work.result();
  }

  /** Queues a task. Returns the task that is refused as a result, possibly the new one, or null. */
  private synchronized Work<?> put(Work<?> work) {
    SenderQueue own = queues.computeIfAbsent(work.from(), sender -> new SenderQueue());
    if (own.works.size() >= own.capacity() || !ensureWorker()) {
      refused++;
      return work;
    }
    own.works.add(work);
    waiting++;
    notifyAll();
    if (waiting <= WAITING_MAX) {
      return null;
    }
    refused++;
    waiting--;
    return queues.values().stream()
        .map(queue -> queue.works)
        .max(Comparator.comparingInt(Deque::size))
        .orElseThrow()
        .removeLast();
  }

  /** Starts the worker thread unless it runs. Returns false if no thread can be created. */
  private boolean ensureWorker() {
    try {
      if (!running) {
        Thread.ofPlatform().daemon().name("passwords").start(this::work);
        running = true;
      }
    } catch (OutOfMemoryError noThread) {
      LOG.warn("could not start a thread to check passwords", noThread);
    }
    return running;
  }

  private void work() {
    try {
      for (Work<?> next = next(); next != null; next = next()) {
        long begun = System.nanoTime();
        if (next.run()) {
          pause(next.from(), System.nanoTime() - begun)
              .forEach(excess -> excess.result().completeExceptionally(new Full()));
        } else {
          succeeded(next.from());
        }
      }
    } catch (InterruptedException unexpected) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void succeeded(Sender sender) {
    SenderQueue queue = queues.get(sender);
    if (queue != null) {
      queue.wastedInARow = 0;
    }
  }

  /** Pauses a sender after a wasted task, and returns the tasks for which it has no more room. */
  private synchronized List<Work<?>> pause(Sender sender, long workedNanos) {
    SenderQueue queue = queues.computeIfAbsent(sender, none -> new SenderQueue());
    queue.pausedUntilNanos =
        System.nanoTime() + Math.min(PAUSE_FACTOR * workedNanos, PAUSE_NANOS_MAX);
    queue.wastedInARow++;
    List<Work<?>> excess = new ArrayList<>();
    while (queue.works.size() > queue.capacity()) {
      excess.add(queue.works.removeLast());
      waiting--;
      refused++;
    }
    return excess;
  }

  /**
   * Waits for the oldest task of the sender whose turn it is. Returns null after an idle period,
   * which ends the thread.
   */
  private synchronized Work<?> next() throws InterruptedException {
    long idleSince = System.nanoTime();
    while (true) {
      long now = System.nanoTime();
      long pauseNanos = IDLE_MILLIS * 1_000_000;
      for (Iterator<Map.Entry<Sender, SenderQueue>> all = queues.entrySet().iterator();
          all.hasNext(); ) {
        Map.Entry<Sender, SenderQueue> each = all.next();
        SenderQueue queue = each.getValue();
        long restNanos = queue.pausedUntilNanos - now;
        if (restNanos > 0) {
          pauseNanos = Math.min(pauseNanos, restNanos);
        } else {
          all.remove();
          if (!queue.works.isEmpty()) {
            Work<?> next = queue.works.remove();
            waiting--;
            if (!queue.works.isEmpty()) {
              queues.put(each.getKey(), queue);
            }
            return next;
          }
        }
      }
      if (queues.isEmpty() && now - idleSince >= IDLE_MILLIS * 1_000_000) {
        running = false;
        return null;
      }
      wait(pauseNanos / 1_000_000 + 1);
    }
  }

  synchronized int waiting() {
    return waiting;
  }

  synchronized long refused() {
    return refused;
  }
}
