package io.conclave.testkit.soak;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicInteger;

/** A part of the load, which is repeated at a fixed rate and counts its failures. */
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

  Activity(String name, Duration interval, Step step) {
    this.name = name;
    this.interval = interval;
    this.step = step;
  }

  /** Fails the current round unless the fact holds. */
  static void check(boolean fact, String otherwise) throws IOException {
    if (!fact) {
      throw new IOException(otherwise);
    }
  }

  @Override
  public void run() {
    try {
      step.run(rounds.getAndIncrement());
    } catch (IOException | RuntimeException failed) {
      if (failures.incrementAndGet() <= PRINTED_FAILURES_MAX) {
        System.out.println(Instant.now() + " a round of " + name + " failed: " + failed);
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  /** Prints the counts, and returns whether enough rounds succeeded for a run of this length. */
  boolean report(Duration length) {
    boolean isEnough =
        failures.get() <= FAILED_SHARE_MAX * rounds.get()
            && rounds.get() > length.dividedBy(interval) / 2;
    System.out.printf(
        "%-22s %7d rounds, %d failed%s%n",
        name, rounds.get(), failures.get(), isEnough ? "" : "  TOO FEW SUCCEEDED");
    return isEnough;
  }
}
