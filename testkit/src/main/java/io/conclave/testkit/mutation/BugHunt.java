package io.conclave.testkit.mutation;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Searches for a seed whose simulation detects a deliberate bug. It tries the seed noted in the
 * patch first, then the others in order.
 */
public final class BugHunt {
  /** CPU time after which no further seed is tried. */
  public static final double SECONDS_MAX = 60;

  private BugHunt() {}

  /**
   * The result of a search.
   *
   * @param seed the seed that detects the bug; empty if none did in time
   * @param finding the violation that this seed reported
   * @param noted whether it is the seed noted in the patch
   * @param seeds number of seeds that were run
   * @param seconds CPU time of those runs
   */
  public record Result(
      SourcePatch patch,
      Optional<Long> seed,
      String finding,
      boolean noted,
      int seeds,
      double seconds) {
    /** Formats the result as a table row. */
    @Override
    public String toString() {
      String found =
          seed.isEmpty() ? "SURVIVES" : noted ? "noted " + seed.get() : "seed  " + seed.get();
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
   * @param firstSeed the seed to start from; if empty, the noted seed is tried, then 1, 2, …
   */
  public static Result hunt(SourcePatch patch, Path root, OptionalLong firstSeed)
      throws IOException {
    Mutant mutant = Mutant.compile(patch, root);
    long begun = cpuNanos();
    int seeds = 0;
    if (firstSeed.isEmpty() && patch.seed().isPresent()) {
      long noted = patch.seed().getAsLong();
      seeds++;
      Optional<String> finding = mutant.run(noted);
      if (finding.isPresent()) {
        return new Result(patch, Optional.of(noted), finding.get(), true, seeds, since(begun));
      }
    }
    for (long seed = firstSeed.orElse(1); since(begun) < SECONDS_MAX; seed++) {
      seeds++;
      Optional<String> finding = mutant.run(seed);
      if (finding.isPresent()) {
        return new Result(patch, Optional.of(seed), finding.get(), false, seeds, since(begun));
      }
    }
    return new Result(patch, Optional.empty(), "", false, seeds, since(begun));
  }

  private static double since(long begunNanos) {
    return (cpuNanos() - begunNanos) / 1e9;
  }

  /** Returns this thread's CPU time, so that a busy machine does not shorten the search. */
  private static long cpuNanos() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }
}
