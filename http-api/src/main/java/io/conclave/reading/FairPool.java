package io.conclave.reading;

import io.conclave.reading.Turns.Turn;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs reads on platform threads when {@link Turns} lets them start. Thread-safe. */
final class FairPool {
  private static final Logger LOG = LoggerFactory.getLogger(FairPool.class);

  private final Turns turns;
  private final ThreadPoolExecutor executor;

  FairPool(String name, int threads, int spareThreads) {
    int count = threads + spareThreads;
    turns = new Turns(threads, spareThreads, System.nanoTime());
    executor =
        new ThreadPoolExecutor(
            count,
            count,
            30,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name(name, 1).factory());
    executor.allowCoreThreadTimeOut(true);
  }

  void execute(Turn turn) {
    add(turn).forEach(this::start);
  }

  /** Ends each thread as soon as it is idle. */
  void release() {
    executor.setKeepAliveTime(1, TimeUnit.NANOSECONDS);
  }

  private void start(Turn first) {
    Runnable work = () -> work(first);
    try {
      executor.execute(work);
    } catch (OutOfMemoryError noThread) {
      // The turn counts as running, so it must not be lost. The next free thread takes it.
      LOG.warn("could not start a thread for reads", noThread);
      if (!executor.getQueue().contains(work)) {
        executor.getQueue().add(work);
      }
    }
  }

  /** Continues with the next turn on the same thread, so that a backlog stays on its processors. */
  private void work(Turn first) {
    for (List<Turn> due = List.of(first); !due.isEmpty(); due = finish(due.getFirst())) {
      due.subList(1, due.size()).forEach(this::start);
      try {
        due.getFirst().read().run();
      } catch (RuntimeException | Error failure) {
        finish(due.getFirst()).forEach(this::start);
        throw failure;
      }
    }
  }

  private synchronized List<Turn> add(Turn turn) {
    return turns.add(turn, System.nanoTime());
  }

  private synchronized List<Turn> finish(Turn turn) {
    return turns.finish(turn, System.nanoTime());
  }
}
