package io.conclave.testkit.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.ShellScript;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Takes away each assumption of {@code assumptions/table.txt}, for etcd and for a member. */
@Tag("campaign")
@Needs({Program.NAMESPACES, Program.ETCD_3_5, Program.CURL, Program.STRACE})
final class HostAssumptionsTest {
  private static final Path FILES =
      ShellScript.root().resolve("testkit/src/test/resources/assumptions");

  // The exit codes of start.sh.
  private static final int SERVES = 0;
  private static final int DOES_NOT_SERVE = 3;
  private static final int UNSUPPORTED = 77;

  @TempDir private Path home;

  private record Start(int exitCode, String log, String script) {}

  static Stream<Arguments> rows() throws IOException {
    return Files.readAllLines(FILES.resolve("table.txt")).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .map(line -> Arguments.of((Object[]) line.split(" +\\| +", 3)));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("rows")
  void whereEtcdServesAMemberServesOrNamesTheCause(String name, String outcome, String commands)
      throws Exception {
    Start etcd = start("etcd", Program.ETCD_3_5.command(), commands);
    assumeTrue(etcd.exitCode != UNSUPPORTED, () -> "this machine cannot imitate that " + name);
    assertEquals(SERVES, etcd.exitCode, etcd::toString);

    Start member =
        start("member", ShellScript.root().resolve("deploy/bin/etcd3/etcd").toString(), commands);
    String text = outcome.substring(outcome.indexOf(' ') + 1);
    if (outcome.startsWith("refuses ")) {
      assertEquals(DOES_NOT_SERVE, member.exitCode, member::toString);
      assertTrue(member.log.contains(text), member::toString);
      return;
    }
    assertEquals(SERVES, member.exitCode, member::toString);
    if (outcome.startsWith("warns ")) {
      long warnings = member.log.lines().filter(line -> line.contains(text)).count();
      assertEquals(2, warnings, member::toString);
    } else {
      assertEquals("serves", outcome);
      assertTrue(!member.log.contains("\"level\":\"error\""), member::toString);
    }
  }

  @Test
  @Needs(Program.OPENSSL)
  void threeMembersServeOnIpv6WithTls() throws Exception {
    ShellScript.Outcome outcome =
        run(home, "ipv6.sh", ShellScript.root().resolve("deploy").toString());
    assumeTrue(outcome.exitCode() != UNSUPPORTED, "this machine has no IPv6");
    assertEquals(0, outcome.exitCode(), outcome::output);
  }

  @Test
  void withoutInodesAMemberRefusesWritesAndServesReads() throws Exception {
    ShellScript.Outcome outcome =
        run(home, "inodes.sh", ShellScript.root().resolve("deploy").toString());
    assertEquals(0, outcome.exitCode(), outcome::output);
  }

  private static ShellScript.Outcome run(Path directory, String script, String... arguments)
      throws Exception {
    List<String> words =
        new ArrayList<>(List.of("-c", "exec unshare --net --mount --uts sh \"$@\"", "sh"));
    words.add(FILES.resolve(script).toString());
    words.addAll(List.of(arguments));
    return ShellScript.run(words, directory, Map.of("JAVA_OPTS", LaunchCommand.quickJavaOpts()));
  }

  private Start start(String directoryName, String program, String commands) throws Exception {
    Path directory = Files.createDirectory(home.resolve(directoryName));
    ShellScript.Outcome outcome = run(directory, "start.sh", program, commands);
    Path log = directory.resolve("log");
    return new Start(
        outcome.exitCode(),
        Files.exists(log) ? new String(Files.readAllBytes(log), UTF_8) : "",
        outcome.output());
  }
}
