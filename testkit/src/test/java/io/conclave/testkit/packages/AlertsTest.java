package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.ShellScript;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Evaluates the alerts with Prometheus's own tool. */
@Tag("slow")
@Needs(Program.PROMTOOL)
@Tag("gate")
final class AlertsTest {
  @ParameterizedTest
  @ValueSource(strings = {"alerts-test.yml", "archive-alerts-test.yml"})
  void alertsFireForFaultsAndNotForOrdinaryWork(String file, @TempDir Path home) throws Exception {
    Path cases = ShellScript.root().resolve("testkit/src/test/resources").resolve(file);
    ShellScript.Outcome outcome =
        ShellScript.run(
            List.of("-c", "\"$PROMTOOL\" test rules \"$CASES\""),
            home,
            Map.of("PROMTOOL", Program.PROMTOOL.command(), "CASES", cases.toString()));
    assertEquals(0, outcome.exitCode(), outcome::output);
  }
}
