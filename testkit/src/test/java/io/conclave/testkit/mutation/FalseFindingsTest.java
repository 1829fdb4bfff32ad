package io.conclave.testkit.mutation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a fault of the mutation tests themselves does not count as a found bug. */
@Tag("nightly")
@Timeout(value = 2, unit = TimeUnit.HOURS)
final class FalseFindingsTest {
  private static final Path ROOT = Path.of("..");

  @Test
  void aPatchThatDoesNotCompileIsAnError() {
    var error = assertThrows(IllegalStateException.class, () -> simulateWith("missing();"));
    assertTrue(error.getMessage().contains("does not compile"), error.getMessage());
  }

  @Test
  void aFailedCheckCountsButACrashOfTheSimulatorDoesNot() throws IOException {
    assertEquals(Optional.of("seed 1: no"), simulateWith("SafetyChecker.check(false, \"no\");"));
    assertEquals(Optional.empty(), simulateWith("Optional.empty().orElseThrow();"));
  }

  @Test
  void aClassThatCannotBeLoadedIsAnError(@TempDir Path scratch) throws IOException {
    var empty = Map.of("io.conclave.testkit.scenario.ScenarioFile", new ByteArrayOutputStream());
    try (WrittenTests tests = new WrittenTests(ROOT, scratch)) {
      assertThrows(
          LinkageError.class, () -> tests.failure("ScenarioTest#fileIsReadAsItIsWritten", empty));
    }
  }

  private static Optional<String> simulateWith(String statement) throws IOException {
    List<String> lines =
        List.of(
            "The simulation begins with another statement.",
            "+++ b/testkit/src/main/java/io/conclave/testkit/sim/Simulation.java",
            "@@",
            "   private Result run() {",
            "+" + statement);
    return Mutant.compile(SourcePatch.parse("statement", lines), ROOT).run(1);
  }
}
