package io.conclave.testkit.recovery;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Gives a cluster two sides in each way of {@link Split}, and checks that only the right one
 * serves.
 */
public final class SplitCheckTest {
  /** Tries the splits that every run of CI checks, until one fails. */
  public static final class Search implements LongFunction<Optional<String>> {
    @Override
    public Optional<String> apply(long seed) {
      return violations(regular()).findFirst();
    }
  }

  @Test
  @Tag("gate")
  void someSplitsOfThreeMembers() {
    check(shuffled(3).subList(0, 60));
  }

  @Test
  @Tag("campaign")
  void allStoriesWritesAndRestartsOfThreeMembers() {
    check(regular());
  }

  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void allSplitsOfThreeMembers() {
    check(Split.all(3));
  }

  @Test
  @Tag("campaign")
  void samplesOfFiveMembers() {
    check(shuffled(5).subList(0, 300));
  }

  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void plantedFaultsAreFound() throws IOException {
    RecoveryRulesTest.assertFound("split-mutants", Search.class);
  }

  /** Skews the clocks only for old copies, where they matter most. */
  private static List<Split> regular() {
    return shuffled(3).stream()
        .filter(plan ->
            plan.isMisdirected()
                && (plan.skew() == Split.Skew.NONE || plan.story() == Split.Story.OLD_COPIES))
        .toList();
  }

  private static List<Split> shuffled(int size) {
    List<Split> all = Split.all(size);
    Collections.shuffle(all, new SplittableRandom(1));
    return all;
  }

  private static Stream<String> violations(List<Split> plans) {
    return plans.stream().flatMap(plan -> SplitTrial.violation(plan).stream());
  }

  private static void check(List<Split> plans) {
    RecoveryRulesTest.assertNone(violations(plans).toList(), plans.size());
  }
}
