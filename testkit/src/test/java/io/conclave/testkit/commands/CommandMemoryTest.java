package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.TestProcess;
import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** The heap of a command follows the data that it keeps, not the data that it streams. */
@Tag("campaign")
@EnabledIf(
    value = "io.conclave.testkit.commands.CommandLineTest#isPackaged",
    disabledReason = "node is not packaged; run mvn verify")
final class CommandMemoryTest {
  private static final int VALUES = 64;
  private static final int VALUE_BYTES = 1_000_000;

  /** The size of the heap in a line of {@code -Xlog:gc}. */
  private static final Pattern HEAP_MIB = Pattern.compile("\\((\\d+)M\\)");

  @TempDir private static Path home;
  private static MemberProcess member;

  @BeforeAll
  static void fill() throws Exception {
    Path launcher = Path.of("../deploy/bin/conclave").toRealPath();
    member = MemberProcess.prepare(LaunchCommand.installed(launcher), "one", home);
    member.start(List.of());
    member.awaitReady();
    for (int i = 0; i < VALUES; i++) {
      Keys.of(member).set("large" + i, "v".repeat(VALUE_BYTES));
    }
  }

  @AfterAll
  static void stop() {
    if (member != null) {
      member.close();
    }
  }

  @Test
  void aBackupDoesNotGrowWithTheStore() throws Exception {
    Path file = home.resolve("saved.db");
    int heapMib = largestHeapMib("snapshot", "save", file.toString());
    assertTrue(Files.size(file) > (long) VALUES * VALUE_BYTES);
    assertTrue(heapMib <= 24, heapMib + " MiB of heap");
  }

  @Test
  void aLargeResponseFitsEvenIfItsKeysAreSpelledLikeABackup() throws Exception {
    largestHeapMib("get", "--", "/", "x snapshot save");
    assertTrue(Files.size(home.resolve("output")) > (long) VALUES * VALUE_BYTES);
  }

  private static int largestHeapMib(String... words) throws Exception {
    Path log = home.resolve("gc.log");
    List<String> command = new ArrayList<>();
    command.add(Path.of("../deploy/bin/conclavectl").toRealPath().toString());
    command.addAll(List.of("--dial-timeout=60s", "--command-timeout=120s"));
    command.addAll(List.of(words));
    ProcessBuilder builder =
        TestProcess.builder(command)
            .redirectOutput(home.resolve("output").toFile())
            .redirectError(home.resolve("errors").toFile());
    builder.environment().put("ETCDCTL_API", "3");
    builder.environment().put("ETCDCTL_ENDPOINTS", member.clientUrl().toString());
    builder.environment().put("JAVA_OPTS", "-Xlog:gc:file=" + log + "::filecount=0");
    Process process = builder.start();
    try {
      assertTrue(process.waitFor(5, TimeUnit.MINUTES), "the command does not end");
    } finally {
      process.destroyForcibly();
    }
    assertEquals(0, process.exitValue(), Files.readString(home.resolve("errors")));
    return HEAP_MIB
        .matcher(Files.readString(log))
        .results()
        .mapToInt(found -> Integer.parseInt(found.group(1)))
        .max()
        .orElseThrow();
  }
}
