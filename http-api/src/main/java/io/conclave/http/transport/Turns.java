package io.conclave.http.transport;

import io.netty.util.concurrent.EventExecutor;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/**
 * Jobs that share one place among the tasks of an event loop. However many wait here, sockets and
 * other tasks wait for a millisecond and one job at most. Used by the thread of the loop.
 */
public final class Turns {
  private final EventExecutor loop;
  private final Runnable afterEach;
  private final SequencedSet<Runnable> jobs = new LinkedHashSet<>(2);
  private final Runnable turn = this::turn;
  private boolean due;

  /**
   * @param afterEach runs at the end of each turn
   */
  public Turns(EventExecutor loop, Runnable afterEach) {
    this.loop = loop;
    this.afterEach = afterEach;
  }

  /** A job that waits already keeps its place. */
  public void add(Runnable job) {
    jobs.add(job);
    askForTurn();
  }

  void addFirst(Runnable job) {
    jobs.addFirst(job);
    askForTurn();
  }

  public void remove(Runnable job) {
    jobs.remove(job);
  }

  boolean isEmpty() {
    return jobs.isEmpty();
  }

  private void askForTurn() {
    if (!due && !jobs.isEmpty() && !loop.isShutdown()) {
      due = true;
      loop.execute(turn);
    }
  }

  private void turn() {
    long endNanos = System.nanoTime() + EventLoops.TASKS_NANOS_MAX;
    try {
      for (boolean inTime = true; inTime && !jobs.isEmpty(); ) {
        jobs.removeFirst().run();
        inTime = !jobs.isEmpty() && System.nanoTime() - endNanos < 0;
      }
      afterEach.run();
    } finally {
      due = false;
      askForTurn();
    }
  }
}
