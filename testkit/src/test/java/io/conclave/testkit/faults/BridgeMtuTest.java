package io.conclave.testkit.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.process.LaunchCommand;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * A bridge passes a burst of packets whatever its MTU. The links of the {@link Network} send single
 * packets, so the table of faults does not cover that.
 */
@Tag("nightly")
@Timeout(value = 2, unit = TimeUnit.HOURS)
@Needs(Program.NAMESPACES)
final class BridgeMtuTest {
  @Test
  void doctorFindsAWrongMtuBeforeAnyWriteIsStuck(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path home) throws Exception {
    List<String> command = new ArrayList<>(Network.ISOLATION);
    command.addAll(List.of("--pid", "--mount-proc", "--kill-child"));
    command.add(Path.of("src/test/resources/hosts/bridge-mtu").toAbsolutePath().toString());
    command.add(LaunchCommand.projectRoot().resolve("deploy/bin").toString());
    Path output = home.resolve("output");

    Process script =
        TestProcess.builder(command)
            .directory(home.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      int status = script.waitFor();
      String reports = Files.readString(output);
      assertEquals(0, status, reports);
      assertTrue(
          reports.lines().anyMatch(line -> line.contains("m3") && line.contains("MTU")), reports);
    } finally {
      script.destroyForcibly();
    }
  }
}
