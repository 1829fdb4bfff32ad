package io.conclave.testkit.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.testkit.recovery.Combination.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Drives whole members through the rows J of ADR 18, with a mishap after every step. */
public final class JoinCheckTest {
  /** Tries the plans that every run of CI checks, until one fails. */
  public static final class Search implements LongFunction<Optional<String>> {
    @Override
    public Optional<String> apply(long seed) {
      return violations(JoinPlan.undisturbed(3))
          .findFirst()
          .or(() -> violations(wrongAddresses()).findFirst())
          .or(() -> violations(wipedFounders()).findFirst())
          .or(() -> violations(crashes()).findFirst())
          .or(() -> violations(samplesOfFive()).findFirst());
    }
  }

  @Test
  @Tag("gate")
  void allDirectoriesAndStartsOfThreeMembers() {
    check(JoinPlan.undisturbed(3));
  }

  @Test
  @Tag("campaign")
  void aCrashOfEachMemberAtEveryStepOfFoundingAndReplacing() {
    check(crashes());
  }

  @Test
  @Tag("campaign")
  void aWipeOfEachMemberAtEveryStepOfFounding() {
    check(wipedFounders());
  }

  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void everyMishapAtEveryStepOfThreeMembers() {
    check(shuffled(3, plan -> true, 1));
  }

  @Test
  @Tag("campaign")
  void samplesOfFiveMembers() {
    check(samplesOfFive());
  }

  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void plantedFaultsAreFound() throws IOException {
    RecoveryRulesTest.assertFound("join-mutants", Search.class);
  }

  @Test
  @Tag("campaign")
  void theAddressOfEachMemberLeadsToAnother() {
    check(wrongAddresses());
  }

  @Test
  @Tag("campaign")
  void theOldVolumeReturnsAtEveryStepOfAnOperatorsReplacement() {
    check(
        shuffled(3, plan -> plan.admission() == JoinPlan.Admission.BY_OPERATOR, 1).stream()
            .filter(plan -> plan.mishap() == JoinPlan.Mishap.OLD_VOLUME)
            .toList());
  }

  private static List<JoinPlan> wrongAddresses() {
    return JoinPlan.undisturbed(3).stream()
        .flatMap(plan -> plan.disturbed(0).stream())
        .filter(plan -> plan.mishap() == JoinPlan.Mishap.WRONG_ADDRESS)
        .toList();
  }

  private static List<JoinPlan> crashes() {
    return shuffled(3, JoinCheckTest::isCommon, 1).stream()
        .filter(plan -> plan.mishap() == JoinPlan.Mishap.CRASH)
        .toList();
  }

  private static List<JoinPlan> wipedFounders() {
    return shuffled(3, plan -> isCommon(plan) && plan.founds(), 1).stream()
        .filter(plan -> plan.mishap() == JoinPlan.Mishap.WIPE)
        .toList();
  }

  private static List<JoinPlan> samplesOfFive() {
    return shuffled(5, JoinCheckTest::isCommon, 1).subList(0, 150);
  }

  private static boolean isCommon(JoinPlan plan) {
    return plan.start() == JoinPlan.Start.RUNNING && !plan.directories().contains(Kind.OLD_COPY);
  }

  private static List<JoinPlan> shuffled(int size, Predicate<JoinPlan> chosen, long seed) {
    List<JoinPlan> all = new ArrayList<>();
    for (JoinPlan plan : JoinPlan.undisturbed(size)) {
      if (chosen.test(plan)) {
        JoinTrial.Result calm = JoinTrial.run(plan);
        assertEquals(Optional.empty(), calm.violation());
        all.addAll(plan.disturbed(calm.steps()));
      }
    }
    Collections.shuffle(all, new SplittableRandom(seed));
    return all;
  }

  private static Stream<String> violations(List<JoinPlan> plans) {
    return plans.stream().flatMap(plan -> JoinTrial.run(plan).violation().stream());
  }

  private static void check(List<JoinPlan> plans) {
    RecoveryRulesTest.assertNone(violations(plans).toList(), plans.size());
  }
}
