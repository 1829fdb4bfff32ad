package io.conclave.testkit.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ThreadTimesTest {
  private static ThreadTimes times(String compiler, long compilerNanos, long otherNanos) {
    return new ThreadTimes(
        Map.of(
            Path.of(compiler),
            new ThreadTimes.Usage("C2 CompilerThre\n", compilerNanos, 0),
            Path.of("1"),
            new ThreadTimes.Usage("journal\n", otherNanos, 0)));
  }

  @Test
  void aServerIsWarmIfItsCompilersTookLessThanATenthOfTheLastTurn() {
    ThreadTimes before = times("2", 1000, 100);
    assertTrue(times("2", 1009, 191).since(before).isWarm());
    assertFalse(times("2", 1010, 190).since(before).isWarm());
    assertFalse(before.since(before).isWarm(), "a server without load");
  }

  @Test
  void aCompilerThreadThatEndedDoesNotHideItsSuccessor() {
    assertEquals(0.5, times("3", 50, 150).since(times("2", 1000, 100)).compilerShare());
  }
}
