package io.conclave.net.transport;

import io.netty.util.concurrent.EventExecutor;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/**
 * A queue of jobs that together occupy one slot in an event loop's task queue. However many jobs
 * wait here, sockets and other tasks are delayed by at most a millisecond plus one job. Must be
 * used on the loop's thread.
 */
public final class SharedTaskQueue {
  private final EventExecutor loop;
  private final Runnable afterEach;
  private final SequencedSet<Runnable> jobs = new LinkedHashSet<>(2);
  private final Runnable runBatch = this::runBatch;
  private boolean scheduled;

  /**
   * @param afterEach runs after each batch of jobs
   */
  public SharedTaskQueue(EventExecutor loop, Runnable afterEach) {
    this.loop = loop;
    this.afterEach = afterEach;
  }

  /** Appends {@code job}. A job that is already queued keeps its position. */
  public void add(Runnable job) {
    jobs.add(job);
    schedule();
  }

  void addFirst(Runnable job) {
    jobs.addFirst(job);
    schedule();
  }

  public void remove(Runnable job) {
    jobs.remove(job);
  }

  boolean isEmpty() {
    return jobs.isEmpty();
  }

  private void schedule() {
    if (!scheduled && !jobs.isEmpty() && !loop.isShutdown()) {
      scheduled = true;
      loop.execute(runBatch);
    }
  }

  private void runBatch() {
    long endNanos = System.nanoTime() + EventLoops.TASKS_NANOS_MAX;
    try {
      for (boolean inTime = true; inTime && !jobs.isEmpty(); ) {
        jobs.removeFirst().run();
        inTime = !jobs.isEmpty() && System.nanoTime() - endNanos < 0;
      }
      afterEach.run();
    } finally {
      scheduled = false;
      schedule();
    }
  }
}
