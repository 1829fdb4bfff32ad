package io.conclave.testkit.soak;

import io.conclave.testkit.wire.WrongResponse;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A part of the load, which is repeated at a fixed rate. One wrong response fails it, while a few
 * rounds may find the cluster unavailable.
 */
final class Activity implements Runnable {
  /** A busy machine may cause a timeout, but a load that fails often proves nothing. */
  private static final double FAILED_SHARE_MAX = 0.01;

  private static final int PRINTED_FAILURES_MAX = 20;

  interface Step {
    void run(int round) throws IOException, InterruptedException;
  }

  final Duration interval;
  private final String name;
  private final Step step;
  private final AtomicInteger rounds = new AtomicInteger();
  private final AtomicInteger failures = new AtomicInteger();
  private final AtomicReference<String> firstError = new AtomicReference<>();

  Activity(String name, Duration interval, Step step) {
    this.name = name;
    this.interval = interval;
    this.step = step;
  }

  @Override
  public void run() {
    try {
      runRound();
    } catch (RuntimeException | Error wrong) { // The executor would drop it, and end the activity.
      if (firstError.compareAndSet(null, name + ": " + wrong)) {
        wrong.printStackTrace(System.out);
      }
    }
  }

  /** Returns the first wrong response, or the first failure of the client itself. */
  Optional<String> error() {
    return Optional.ofNullable(firstError.get());
  }

  private void runRound() {
    try {
      step.run(rounds.getAndIncrement());
    } catch (IOException failed) {
      WrongResponse.checkUnavailable(failed);
      if (failures.incrementAndGet() <= PRINTED_FAILURES_MAX) {
        System.out.println(Instant.now() + " a round of " + name + " failed: " + failed);
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Prints the counts, and returns whether no round was wrong and enough succeeded for a run of
   * this length.
   */
  boolean report(Duration length) {
    boolean isEnough =
        failures.get() <= FAILED_SHARE_MAX * rounds.get()
            && rounds.get() > length.dividedBy(interval) / 2;
    System.out.printf(
        "%-22s %7d rounds, %d failed%s%n",
        name, rounds.get(), failures.get(), isEnough ? "" : "  TOO FEW SUCCEEDED");
    error().ifPresent(wrong -> System.out.println("WRONG: " + wrong));
    return isEnough && error().isEmpty();
  }
}
