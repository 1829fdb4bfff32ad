package io.conclave.testkit.mutation;

import io.conclave.testkit.sim.Simulation;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;

/** Searches for a seed whose simulation fails with a deliberate bug, and passes without it. */
public final class BugHunt {
  /** CPU time after which no further seed is tried, unless the number of seeds is given. */
  public static final double SECONDS_MAX = 60;

  private BugHunt() {}

  /**
   * The result of a search.
   *
   * @param seed the seed that detects the bug; empty if none did in time
   * @param finding the violation that this seed reported, or else the test that the patch names
   * @param seeds number of seeds that were run
   * @param seconds CPU time of those runs
   */
  public record Result(
      SourcePatch patch, Optional<Long> seed, String finding, int seeds, double seconds) {
    /** Whether no seed detected the bug, and its patch names no test either. */
    public boolean survives() {
      return seed.isEmpty() && patch.test().isEmpty();
    }

    /** Formats the result as a table row. */
    @Override
    public String toString() {
      String found =
          survives() ? "SURVIVES" : seed.map(number -> "seed  " + number).orElse("no seed");
      return "%-38s %-12s %5d runs %6.1f s  %s"
          .formatted(patch.name(), found, seeds, seconds, shortened(finding));
    }

    private static String shortened(String text) {
      String line = text.lines().findFirst().orElse("");
      return line.length() <= 110 ? line : line.substring(0, 107) + "...";
    }
  }

  /**
   * Compiles the patch and searches for a seed that detects it.
   *
   * @param root root directory of the project's sources
   * @param seedsMax the number of seeds to try; if empty, {@link #SECONDS_MAX} ends the search
   * @throws IllegalStateException if the patch does not compile
   * @throws io.conclave.testkit.sim.SafetyViolation if a seed also fails without the patch
   */
  public static Result hunt(SourcePatch patch, Path root, long firstSeed, OptionalLong seedsMax)
      throws IOException {
    Mutant mutant = Mutant.compile(patch, root);
    long begun = cpuNanos();
    int seeds = 0;
    while (seedsMax.isPresent() ? seeds < seedsMax.getAsLong() : since(begun) < SECONDS_MAX) {
      long seed = firstSeed + seeds++;
      Optional<String> finding = mutant.run(seed);
      if (finding.isPresent()) {
        Simulation.run(seed); // The finding counts only if the unchanged code passes.
        return new Result(patch, Optional.of(seed), finding.get(), seeds, since(begun));
      }
    }
    String test = patch.test().map(name -> "left to " + name).orElse("");
    return new Result(patch, Optional.empty(), test, seeds, since(begun));
  }

  private static double since(long begunNanos) {
    return (cpuNanos() - begunNanos) / 1e9;
  }

  /** Returns this thread's CPU time, so that a busy machine does not shorten the search. */
  private static long cpuNanos() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }
}
