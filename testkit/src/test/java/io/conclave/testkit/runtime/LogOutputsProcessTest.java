package io.conclave.testkit.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Refused starts of a member that logs to a file. */
@Tag("campaign")
@Tag("portable")
final class LogOutputsProcessTest {
  @TempDir private Path home;

  /** Returns what a start with these flags prints before it ends with exit code 1. */
  private String refused(String... flags) throws Exception {
    try (MemberProcess member = MemberProcess.prepare(LaunchCommand.member(), "one", home)) {
      member.start(List.of(flags));
      assertEquals(OptionalInt.of(1), member.awaitExit(ProcessCluster.PATIENCE));
      return member.log();
    }
  }

  @Test
  void theReasonIsInTheFileAndOnStderr() throws Exception {
    Path file = home.resolve("etcd.log");
    String printed = refused("--log-outputs=" + file, "--enable-v2=false", "--v3=off");
    for (String text : List.of(printed, Files.readString(file))) {
      assertTrue(text.contains("{\"level\":\"error\"") && text.contains("--v3 off"), text);
    }
  }

  @Test
  void aFileThatCannotBeWrittenIsWarnedOfAndDoesNotEndTheStart() throws Exception {
    String printed =
        refused(
            "--log-outputs=" + home.resolve("missing/etcd.log"),
            "--log-level=error",
            "--enable-v2=false",
            "--v3=off");
    assertTrue(printed.contains("the log file cannot be opened"), printed);
    assertTrue(printed.contains("--v3 off"), printed);
  }
}
