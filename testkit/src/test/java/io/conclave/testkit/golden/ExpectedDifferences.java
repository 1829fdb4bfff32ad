package io.conclave.testkit.golden;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The steps of recordings that differ on purpose, with the reason. A line reads {@code scenario
 * step reason}, the step being a number or a range such as {@code 3-9}; {@code #} begins a comment.
 */
public final class ExpectedDifferences {
  /** Nothing may differ. */
  public static final ExpectedDifferences NONE = new ExpectedDifferences(Map.of());

  private record StepId(String scenario, int step) {}

  private final Map<StepId, String> reasons;

  private ExpectedDifferences(Map<StepId, String> reasons) {
    this.reasons = Map.copyOf(reasons);
  }

  /**
   * Reads a list.
   *
   * @throws IllegalArgumentException naming the line that has no step or no reason
   */
  public static ExpectedDifferences read(Path path) throws IOException {
    Map<StepId, String> reasons = new HashMap<>();
    for (String line : Files.readAllLines(path)) {
      String entry = line.split("#", 2)[0].strip();
      if (entry.isEmpty()) {
        continue;
      }
      String[] words = entry.split("\\s+", 3);
      if (words.length < 3 || !words[1].matches("\\d{1,6}(-\\d{1,6})?")) {
        throw new IllegalArgumentException(path + ": expected 'scenario step reason': " + line);
      }
      String[] range = words[1].split("-");
      int last = Integer.parseInt(range[range.length - 1]);
      for (int step = Integer.parseInt(range[0]); step <= last; step++) {
        reasons.put(new StepId(words[0], step), words[2]);
      }
    }
    return new ExpectedDifferences(reasons);
  }

  /** Returns the differences of both lists. */
  ExpectedDifferences and(ExpectedDifferences others) {
    Map<StepId, String> both = new HashMap<>(reasons);
    both.putAll(others.reasons);
    return new ExpectedDifferences(both);
  }

  public Optional<String> reason(String scenario, int step) {
    return Optional.ofNullable(reasons.get(new StepId(scenario, step)));
  }
}
