package io.conclave.testkit.sim;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * One life of a process. What it put off never happens after its end, and waits while the process
 * is paused; then all of it happens in its order.
 */
final class Life {
  private final SimClock clock;
  private final Deque<Runnable> deferred = new ArrayDeque<>();
  private long pausedUntilMicros;
  private boolean over;

  Life(SimClock clock) {
    this.clock = clock;
  }

  void after(long micros, Runnable action) {
    clock.after(micros, () -> run(action));
  }

  /** At once, unless it is paused or over. */
  void run(Runnable action) {
    if (isPaused() || !deferred.isEmpty()) {
      deferred.add(action);
    } else if (!over) {
      action.run();
    }
  }

  boolean isPaused() {
    return clock.nowMicros() < pausedUntilMicros;
  }

  /**
   * @param micros 0 to go on
   */
  void pause(long micros) {
    pausedUntilMicros = clock.nowMicros() + micros;
    clock.after(micros, this::goOn);
  }

  private void goOn() {
    while (!isPaused() && !deferred.isEmpty()) {
      Runnable next = deferred.peek();
      if (!over) {
        next.run();
      }
      deferred.remove();
    }
  }

  void end() {
    over = true;
  }
}
