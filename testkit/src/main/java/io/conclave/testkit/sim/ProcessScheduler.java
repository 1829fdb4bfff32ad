package io.conclave.testkit.sim;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Schedules the actions of one simulated process, from its start to its end. Actions never run
 * after the end. During a pause they are queued, and afterwards they run in order.
 */
final class ProcessScheduler {
  private final SimClock clock;
  private final Deque<Runnable> deferred = new ArrayDeque<>();
  private long pausedUntilMicros;
  private boolean over;

  /** Unwinds an action whose process has crashed in the middle of it. */
  static final class Crashed extends Error {
    private static final long serialVersionUID = 1;

    Crashed() {
      super(null, null, false, false);
    }
  }

  ProcessScheduler(SimClock clock) {
    this.clock = clock;
  }

  void after(long micros, Runnable action) {
    clock.after(micros, () -> run(action));
  }

  /** Runs the action now, queues it if the process is paused, or drops it if it has ended. */
  void run(Runnable action) {
    if (isPaused() || !deferred.isEmpty()) {
      deferred.add(action);
    } else if (!over) {
      runUntilCrash(action);
    }
  }

  private static void runUntilCrash(Runnable action) {
    try {
      action.run();
    } catch (Crashed expected) {
      // The host has already ended the process.
    }
  }

  boolean isPaused() {
    return clock.nowMicros() < pausedUntilMicros;
  }

  /**
   * @param micros duration of the pause; 0 resumes the process
   */
  void pause(long micros) {
    pausedUntilMicros = clock.nowMicros() + micros;
    clock.after(micros, this::resume);
  }

  private void resume() {
    while (!isPaused() && !deferred.isEmpty()) {
      Runnable next = deferred.peek();
      if (!over) {
        runUntilCrash(next);
      }
      deferred.remove();
    }
  }

  void end() {
    over = true;
  }
}
