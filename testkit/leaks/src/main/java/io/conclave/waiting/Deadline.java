package io.conclave.waiting;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/** The moment at which a test stops waiting and fails. */
public final class Deadline {
  private static final long PAUSE_MILLIS_MAX = 160;

  private final long startNanos = System.nanoTime();
  private final Duration limit;

  private Deadline(Duration limit) {
    this.limit = limit;
  }

  public static Deadline after(Duration limit) {
    return new Deadline(limit);
  }

  public boolean hasPassed() {
    return elapsed().compareTo(limit) >= 0;
  }

  /** Fails the test with the message if the deadline has passed. */
  public void check(Supplier<String> message) {
    if (hasPassed()) {
      throw new AssertionError("after " + limit.toSeconds() + " s: " + message.get());
    }
  }

  /** Polls until the fact holds. An exception or the deadline fails the test. */
  public void await(String what, Callable<Boolean> fact) {
    await(() -> what, fact);
  }

  /** Like {@link #await(String, Callable)}, but describes the fact only after a failure. */
  public void await(Supplier<String> what, Callable<Boolean> fact) {
    try {
      while (!fact.call()) {
        check(() -> "waited in vain for " + what.get());
        // The pauses grow, because each poll takes processor time from other tests.
        Thread.sleep(Math.clamp(elapsed().toMillis() / 8, 1, PAUSE_MILLIS_MAX));
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while waiting for " + what.get(), interrupted);
    } catch (Exception failure) {
      throw new AssertionError("failed while waiting for " + what.get(), failure);
    }
  }

  private Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }
}
