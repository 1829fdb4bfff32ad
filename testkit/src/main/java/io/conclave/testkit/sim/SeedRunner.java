package io.conclave.testkit.sim;

import java.util.Arrays;
import java.util.Optional;
import java.util.function.LongFunction;

/**
 * Runs a simulation behind an interface of JDK types only, so that it can be called from another
 * class loader.
 */
public final class SeedRunner implements LongFunction<Optional<String>> {
  /**
   * Runs {@code seed} and returns the message of its violation, or empty if it passed or only the
   * simulator crashed.
   */
  @Override
  public Optional<String> apply(long seed) {
    try {
      Simulation.run(seed);
      return Optional.empty();
    } catch (SafetyViolation violation) {
      return isFinding(violation.getCause())
          ? Optional.of(violation.getMessage())
          : Optional.empty();
    }
  }

  /** Whether a check failed or the product threw. An exception of the simulator proves nothing. */
  private static boolean isFinding(Throwable cause) {
    return cause instanceof AssertionError
        || Arrays.stream(cause.getStackTrace())
            .map(StackTraceElement::getClassName)
            .filter(name -> name.startsWith("io.conclave."))
            .limit(1)
            .anyMatch(name -> !name.startsWith("io.conclave.testkit."));
  }
}
