package io.conclave.testkit.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.commands.Etcdctl;
import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.process.ShellScript;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Background threads get a lower priority, except where asking for it would end the member. */
@Tag("campaign")
@Needs(Program.CC)
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs seccomp")
final class ThreadPriorityTest {
  private static final Path LAUNCHER = ShellScript.root().resolve("deploy/bin/conclave");
  private static final String OPTIMIZES = "-XX:TieredStopAtLevel=4";
  private static final String PATIENT = "--command-timeout=60s";
  private static final List<String> SMALL_LOG =
      List.of(
          "-Dconclave.raft.snapshot.catch-up-entries=5",
          "-Dconclave.raft.snapshot.lagging-bytes-max=0",
          "-Dconclave.raft.snapshot.catch-up-bytes-max=1KiB",
          "-Dconclave.raft.snapshot.growth-max=1KiB");
  private static final int NICE_FIELD = 16;

  @TempDir private Path home;

  @BeforeEach
  void compileFilter() throws Exception {
    Path source = ShellScript.root().resolve("testkit/src/test/native/forbid_calls.c");
    ShellScript.Outcome compiled =
        ShellScript.run(
            List.of("-c", "cc -o forbid_calls \"$0\"", source.toString()), home, Map.of());
    assertEquals(0, compiled.exitCode(), compiled::output);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void membersServeAndSendSnapshotsUnderTheFilterOfSystemd(boolean hasLauncher) throws Exception {
    List<String> flags = new ArrayList<>(SMALL_LOG);
    if (hasLauncher) { // Without the optimizer, the threads that read ahead make the first call.
      flags.add(OPTIMIZES);
    }
    LaunchCommand command =
        hasLauncher ? LaunchCommand.member(LAUNCHER, flags) : LaunchCommand.member(flags);
    try (var cluster = ProcessCluster.prepare(command.under(filter("some")), 3, home)) {
      cluster.form("--snapshot-count", "20");
      MemberProcess leader = cluster.awaitLeader();
      MemberProcess late = cluster.others(leader).getFirst();
      late.kill();
      String url = leader.clientUrl().toString();
      for (int key = 0; key < 60; key++) { // Threads read ahead only values that lie in files.
        Etcdctl.expect(0, "--endpoints", url, PATIENT, "put", "key" + key, "v".repeat(100_000));
      }
      cluster.start(late, "--snapshot-count", "20");
      cluster.awaitFact(
          "a snapshot from the leader",
          () -> {
            cluster.members().forEach(MemberProcess::requireAlive);
            return late.log().contains("installed a snapshot of the leader");
          });
      Etcdctl.expect(0, "--endpoints", url, "snapshot", "save", home.resolve("db").toString());
      Keys.of(late).set("later", "v");
      cluster.members().forEach(MemberProcess::requireAlive);
    }
  }

  @Test
  void onlyAndAllOptimizersYieldUnderAFilterThatAllowsIt() throws Exception {
    List<String> flags = List.of(OPTIMIZES, "-XX:CICompilerCount=6");
    LaunchCommand command = LaunchCommand.member(LAUNCHER, flags).under(filter("none"));
    try (MemberProcess member = MemberProcess.prepare(command, "m1", home)) {
      member.start(List.of());
      member.awaitReady();
      int usual = niceValues(member, "VM Thread").getFirst();
      List<Integer> lowered = Collections.nCopies(4, Math.min(usual + 10, 19));
      var deadline = Deadline.after(ProcessCluster.PATIENCE);
      for (List<Integer> seen = List.of(); !seen.equals(lowered); Thread.sleep(50)) {
        seen = niceValues(member, "C2 Comp");
        deadline.check(("the optimizers have the nice values " + seen)::toString);
      }
      assertEquals(List.of(usual, usual), niceValues(member, "C1 Comp"));
    }
  }

  private List<String> filter(String forbidden) {
    return List.of(home.resolve("forbid_calls").toString(), forbidden);
  }

  private static List<Integer> niceValues(MemberProcess member, String name) throws IOException {
    List<Integer> values = new ArrayList<>();
    try (DirectoryStream<Path> threads =
        Files.newDirectoryStream(Path.of("/proc/" + member.pid() + "/task"))) {
      for (Path thread : threads) {
        try {
          String status = Files.readString(thread.resolve("stat"));
          if (status.contains("(" + name)) {
            String[] fields = status.substring(status.lastIndexOf(')') + 2).split(" ", -1);
            values.add(Integer.parseInt(fields[NICE_FIELD]));
          }
        } catch (IOException ended) {
          // The thread has ended since the listing.
        }
      }
    }
    return values;
  }
}
