package io.conclave.testkit.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Evaluates the archiver's alerts with Prometheus's own tool. */
@Tag("slow")
final class ArchiveAlertsTest {
  private static final int COMMAND_NOT_FOUND = 127;

  @Test
  void alertsFireForLossesAndNotForOrdinaryWork(@TempDir Path home) throws Exception {
    Path cases = ShellScript.root().resolve("testkit/src/test/resources/archive-alerts-test.yml");
    ShellScript.Outcome outcome =
        ShellScript.run(
            List.of("-c", "\"${PROMTOOL:-promtool}\" test rules \"$CASES\""),
            home,
            Map.of("CASES", cases.toString()));
    assumeTrue(
        outcome.exitCode() != COMMAND_NOT_FOUND || System.getenv("PROMTOOL") != null,
        "promtool is missing");
    assertEquals(0, outcome.exitCode(), outcome::output);
  }
}
