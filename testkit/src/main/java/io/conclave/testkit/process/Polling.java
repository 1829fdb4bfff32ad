package io.conclave.testkit.process;

import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits for a fact. The pauses grow, because each poll takes processor time from other tests. */
public final class Polling {
  private static final int FIRST_PAUSE_MILLIS = 10;
  private static final int PAUSE_MILLIS_MAX = 160;

  private Polling() {}

  /**
   * Polls until {@code fact} holds, for at most {@link ProcessCluster#PATIENCE}.
   *
   * @param what describes the fact in the timeout's message
   */
  public static void await(Supplier<String> what, BooleanSupplier fact)
      throws TimeoutException, InterruptedException {
    long deadlineNanos = System.nanoTime() + ProcessCluster.PATIENCE.toNanos();
    int pause = FIRST_PAUSE_MILLIS;
    while (!fact.getAsBoolean()) {
      if (System.nanoTime() > deadlineNanos) {
        throw new TimeoutException("waited in vain for " + what.get());
      }
      Thread.sleep(pause);
      pause = Math.min(2 * pause, PAUSE_MILLIS_MAX);
    }
  }
}
