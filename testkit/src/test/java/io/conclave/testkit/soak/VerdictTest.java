package io.conclave.testkit.soak;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.wire.WrongResponse;
import java.net.SocketTimeoutException;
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

  @Test
  void oneWrongResponseOrCrashOfTheClientFails() {
    Duration length = Duration.ofSeconds(100);
    assertFalse(
        after100Rounds(round -> WrongResponse.check(round != 50, "planted")).report(length));
    assertFalse(after100Rounds(round -> assertTrue(round != 99, "planted")).report(length));
  }

  private static Activity after100Rounds(int timeouts) {
    return after100Rounds(round -> {
      if (round < timeouts) {
        throw new SocketTimeoutException("planted");
      }
    });
  }

  private static Activity after100Rounds(Activity.Step step) {
    var activity = new Activity("test", Duration.ofSeconds(1), step);
    IntStream.range(0, 100).forEach(round -> activity.run());
    return activity;
  }

  private static boolean isLevel(Resource resource, IntToDoubleFunction figure) {
    return resource.isLevel(
        Resource.Levels.of(IntStream.rangeClosed(0, 60).mapToDouble(figure).boxed().toList()));
  }
}
