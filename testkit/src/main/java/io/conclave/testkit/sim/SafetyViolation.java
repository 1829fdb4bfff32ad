package io.conclave.testkit.sim;

/** Thrown when a check of the simulation fails. */
public final class SafetyViolation extends AssertionError {
  private static final long serialVersionUID = 1;

  private final long seed;
  private final String trace;

  SafetyViolation(String message) {
    super(message);
    this.seed = 0;
    this.trace = "";
  }

  SafetyViolation(long seed, Throwable broken, String trace) {
    super("seed " + seed + ": " + broken.getMessage(), broken);
    this.seed = seed;
    this.trace = trace;
  }

  /** Returns the seed of the failed run. */
  public long seed() {
    return seed;
  }

  /** Returns a line with the command that repeats the failed run. */
  public String howToRepeat() {
    return "run it again: deploy/bin/conclave-simulate --seed " + seed + " --seeds 1 --trace";
  }

  /** Returns the last events before the failure, one per line. */
  public String trace() {
    return trace;
  }
}
