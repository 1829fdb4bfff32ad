package io.conclave.testkit.sim;

import java.util.Optional;
import java.util.function.LongFunction;

/**
 * Runs a simulation behind an interface of JDK types only, so that it can be called from another
 * class loader.
 */
public final class SeedRunner implements LongFunction<Optional<String>> {
  /** Runs {@code seed} and returns the message of its violation, or empty if it passed. */
  @Override
  public Optional<String> apply(long seed) {
    try {
      Simulation.run(seed);
      return Optional.empty();
    } catch (SafetyViolation violation) {
      return Optional.of(violation.getMessage());
    }
  }
}
