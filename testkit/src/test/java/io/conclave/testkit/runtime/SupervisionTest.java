package io.conclave.testkit.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.Members;
import io.conclave.testkit.process.ProcessCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the process appears to supervisors and scripts that were written for etcd. */
@Tag("campaign")
@Tag("portable")
final class SupervisionTest {
  private static final Map<String, String> SYSTEMD = Map.of("NOTIFY_SOCKET", "/nosuch/socket");

  /** Says "Terminated" of a command that has died of SIGTERM, and nothing of an exit code. */
  private static final List<String> SHELL = List.of("sh", "-c", "\"$@\"; true", "sh");

  @TempDir private Path home;

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc")
  void theProcessIsNamedAsItWasStartedAndDiesOfTheSignalThatStopsIt() throws Exception {
    Path launcher = Path.of("../deploy/bin/etcd").toAbsolutePath().normalize();
    assumeTrue(
        Files.exists(Path.of("../node/target/jdk.properties")),
        "node is not packaged, and the launcher would start a build within this one");
    try (var member =
        MemberProcess.prepare(LaunchCommand.installed(launcher).under(SHELL), "m", home)) {
      member.start(List.of());
      member.awaitReady();
      ProcessHandle server =
          ProcessHandle.of(member.pid()).orElseThrow().children().toList().get(0);
      Path known = Path.of("/proc", Long.toString(server.pid()));
      assertEquals("etcd\n", Files.readString(known.resolve("comm")));
      String command = Files.readString(known.resolve("cmdline")).split("\0")[0];
      assertEquals("etcd", Path.of(command).getFileName().toString());
      assertTrue(server.destroy());
      member.awaitExit(Duration.ofMinutes(2));
      assertTrue(member.log().contains("Terminated"), member::logTail);
    }
  }

  /** A tool that replaces the members stops the next one after this notification. */
  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void anAddedMemberTellsSystemdWhenItVotes() throws Exception {
    try (var first =
            MemberProcess.prepare(
                LaunchCommand.member(), "a", Files.createDirectory(home.resolve("a")));
        var added =
            MemberProcess.prepare(
                LaunchCommand.member(), SYSTEMD, "b", Files.createDirectory(home.resolve("b")))) {
      first.start(List.of());
      first.awaitReady();
      Members.of(first).add(added);
      String both = "a=" + first.peerUrl() + ",b=" + added.peerUrl();
      added.start(List.of("--initial-cluster", both, "--initial-cluster-state=existing"));
      awaitNotification(added);
      assertEquals("ok\n", ProcessCluster.ask(added, "/readyz/non_learner"));
    }
  }

  private static void awaitNotification(MemberProcess member) throws Exception {
    while (!member.log().contains("can't send the readiness notification to systemd")) {
      member.requireAlive();
      Thread.sleep(100);
    }
  }

  /** Otherwise a tool that starts the machines one after the other would wait for ever. */
  @Test
  void theFirstOfSeveralFoundersTellsSystemdWithoutTheOthers() throws Exception {
    try (var member = MemberProcess.prepare(LaunchCommand.member(), SYSTEMD, "m", home)) {
      String others = ",b=http://127.0.0.1:1,c=http://127.0.0.1:2";
      member.start(List.of("--initial-cluster", "m=" + member.peerUrl() + others));
      awaitNotification(member);
      assertFalse(member.log().contains("ready to serve"), member::logTail);
    }
  }
}
