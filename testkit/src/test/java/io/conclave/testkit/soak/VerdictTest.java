package io.conclave.testkit.soak;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks when the long run passes. */
final class VerdictTest {
  @ParameterizedTest
  @EnumSource
  void steadyGrowthAndUnreadableFiguresFail(Resource resource) {
    assertFalse(isLevel(resource, sample -> 50 + sample));
    assertFalse(isLevel(resource, sample -> Double.NaN));
  }

  @ParameterizedTest
  @EnumSource
  void aWarmUpASawtoothAndAPeakPass(Resource resource) {
    assertTrue(isLevel(resource, sample -> 10 * Math.min(sample, 20)));
    assertTrue(isLevel(resource, sample -> 50 + 10 * (sample % 5)));
    assertTrue(isLevel(resource, sample -> sample == 60 ? 500 : 50));
  }

  @Test
  void aLoadThatFailsOrStallsFails() {
    assertTrue(after100Rounds(1).report(Duration.ofSeconds(100)));
    assertFalse(after100Rounds(2).report(Duration.ofSeconds(100)));
    assertFalse(after100Rounds(0).report(Duration.ofMinutes(5)));
  }

  private static Activity after100Rounds(int failures) {
    var activity =
        new Activity(
            "test", Duration.ofSeconds(1), round -> Activity.check(round >= failures, "planted"));
    IntStream.range(0, 100).forEach(round -> activity.run());
    return activity;
  }

  private static boolean isLevel(Resource resource, IntToDoubleFunction figure) {
    return resource.isLevel(
        Resource.Levels.of(IntStream.rangeClosed(0, 60).mapToDouble(figure).boxed().toList()));
  }
}
