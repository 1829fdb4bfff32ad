package io.conclave.testkit.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.mutation.Mutant;
import io.conclave.testkit.mutation.SourcePatch;
import java.io.IOException;
import java.nio.file.Path;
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

/** Drives whole members through the situations of ADR 18, and lets an {@link Oracle} judge them. */
public final class RecoveryRulesTest {
  private static final Path ROOT = Path.of("..");

  /** Tries the combinations in an order that the seed gives, until one fails. */
  public static final class Search implements LongFunction<Optional<String>> {
    @Override
    public Optional<String> apply(long seed) {
      return shuffled(seed).stream().flatMap(plan -> Trial.violation(plan).stream()).findFirst();
    }
  }

  @Test
  @Tag("gate")
  void someCombinationsOfThreeMembers() {
    check(shuffled(1).subList(0, 300));
  }

  @Test
  @Tag("campaign")
  void allCombinationsOfThreeMembers() {
    check(Combination.allOfThree());
  }

  @Test
  @Tag("campaign")
  void samplesOfFiveMembers() {
    check(samples(5));
  }

  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void plantedFaultsAreFound() throws IOException {
    assertFound("recovery-mutants", Search.class);
  }

  static void assertFound(String directory, Class<? extends LongFunction<Optional<String>>> search)
      throws IOException {
    List<SourcePatch> faults =
        SourcePatch.readAll(ROOT.resolve("testkit/src/test/resources/" + directory));
    assertFalse(faults.isEmpty());
    for (SourcePatch fault : faults) {
      Optional<String> violation = Mutant.compile(fault, ROOT, search).run(1);
      assertTrue(violation.isPresent(), fault.name());
      System.out.println(fault.name() + ": " + violation.get());
    }
  }

  private static List<Combination> shuffled(long seed) {
    List<Combination> all = Combination.allOfThree();
    Collections.shuffle(all, new SplittableRandom(seed));
    return all;
  }

  private static List<Combination> samples(int size) {
    var random = new SplittableRandom(size);
    return Stream.generate(() -> Combination.sample(size, random)).limit(1000).toList();
  }

  private static void check(List<Combination> plans) {
    assertNone(
        plans.stream().flatMap(plan -> Trial.violation(plan).stream()).toList(), plans.size());
  }

  static void assertNone(List<String> violations, int trials) {
    violations.forEach(System.out::println);
    assertEquals(
        List.of(), violations.stream().limit(3).toList(), violations.size() + " of " + trials);
  }
}
