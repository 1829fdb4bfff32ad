package io.conclave.testkit.recovery;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Forces members of a cluster with two sites in each way of {@link TakeoverPlan}, and checks that
 * the side with the writes serves in the end.
 */
public final class TakeoverCheckTest {
  /** Tries the plans of the campaign, until one fails. */
  public static final class Search implements LongFunction<Optional<String>> {
    @Override
    public Optional<String> apply(long seed) {
      return violations(regular()).findFirst();
    }
  }

  @Test
  @Tag("gate")
  void someTakeovers() {
    check(regular().subList(0, 30));
  }

  @Test
  @Tag("gate")
  void aStaggeredStartStopsNoSideWithNewWrites() {
    check(
        staggered(3, 2)
            .filter(plan -> plan.writers().size() == 2 && !plan.writesEarly())
            .filter(plan -> plan.firstSite() != TakeoverPlan.FirstSite.REMOVES_FORCED)
            .toList());
  }

  @Test
  @Tag("campaign")
  void allStaggeredStarts() {
    check(Stream.of(staggered(1, 2), staggered(3, 2), staggered(3, 3)).flatMap(s -> s).toList());
  }

  @Test
  @Tag("campaign")
  void takeoversOfEachSize() {
    check(regular());
  }

  @Test
  @Tag("campaign")
  void aLearnerJoinsOnlyTheSideThatContinues() {
    check(
        TakeoverPlan.all(3, 2).stream()
            .filter(plan -> Set.of(List.of(0, 3), List.of(0, 4)).contains(plan.forced()))
            .filter(plan -> plan.firstSite() == TakeoverPlan.FirstSite.REMOVES_FORCED)
            .toList());
  }

  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void allTakeoversOfOneOrTwoMembers() {
    check(all().stream().filter(plan -> plan.forced().size() <= 2).toList());
  }

  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void plantedFaultsAreFound() throws IOException {
    RecoveryRulesTest.assertFound("takeover-mutants", Search.class);
  }

  /** Samples each number of forced members, because large sets are by far the most plans. */
  static List<TakeoverPlan> regular() {
    List<TakeoverPlan> plans = new ArrayList<>(all());
    Collections.shuffle(plans, new SplittableRandom(1));
    List<TakeoverPlan> chosen = new ArrayList<>();
    plans.stream().filter(plan -> plan.forced().size() == 1).limit(250).forEach(chosen::add);
    plans.stream().filter(plan -> plan.forced().size() == 2).limit(110).forEach(chosen::add);
    plans.stream().filter(plan -> plan.forced().size() > 2).limit(40).forEach(chosen::add);
    Collections.shuffle(chosen, new SplittableRandom(1));
    return chosen;
  }

  static List<TakeoverPlan> all() {
    return Stream.of(
            TakeoverPlan.all(1, 2),
            TakeoverPlan.all(3, 1),
            TakeoverPlan.all(3, 2),
            TakeoverPlan.all(3, 3))
        .flatMap(List::stream)
        .toList();
  }

  private static Stream<TakeoverPlan> staggered(int voters, int learners) {
    return TakeoverPlan.all(voters, learners).stream()
        .filter(plan -> plan.aftermath().isStaggered() && plan.forced().equals(List.of(voters)));
  }

  private static Stream<String> violations(List<TakeoverPlan> plans) {
    return plans.stream().flatMap(plan -> TakeoverTrial.violation(plan).stream());
  }

  private static void check(List<TakeoverPlan> plans) {
    RecoveryRulesTest.assertNone(violations(plans).toList(), plans.size());
  }
}
