package io.conclave.testkit.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the leases and locks of {@code etcdctl} survive the kill of each member, including
 * the leader.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("campaign")
@Needs(Program.ETCDCTL)
class HeldThroughKillsTest {

  /** The TTL. All kills together take longer, so no lease survives without renewals. */
  private static final String SECONDS = "20";

  @TempDir private Path home;
  private ProcessCluster cluster;
  private final List<Process> started = new ArrayList<>();

  @BeforeEach
  void form() throws Exception {
    cluster = ProcessCluster.prepare(LaunchCommand.member(), 3, home);
    cluster.form();
  }

  @AfterEach
  void end() {
    started.forEach(Process::destroyForcibly);
    if (cluster != null) {
      cluster.close();
    }
  }

  private Process etcdctl(String... arguments) throws IOException {
    List<String> urls =
        cluster.members().stream().map(member -> member.clientUrl().toString()).toList();
    List<String> command = new ArrayList<>(List.of(Program.ETCDCTL.command(), "--endpoints"));
    command.add(String.join(",", urls));
    command.addAll(List.of(arguments));
    ProcessBuilder builder =
        TestProcess.builder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
    builder.environment().put("ETCDCTL_API", "3");
    Process process = builder.start();
    started.add(process);
    return process;
  }

  @Test
  void aKeyALockAndASeatStay() throws Exception {
    String lease = etcdctl("lease", "grant", SECONDS).inputReader().readLine().split(" ")[1];
    assertEquals("OK", etcdctl("put", "--lease", lease, "key", "x").inputReader().readLine());
    BufferedReader renewals = etcdctl("lease", "keep-alive", lease).inputReader();
    Process holder = etcdctl("lock", "--ttl", SECONDS, "mutex");
    String lock = holder.inputReader().readLine();
    Process next = etcdctl("lock", "--ttl", SECONDS, "mutex", "echo", "next");
    String seat = etcdctl("elect", "seat", "me").inputReader().readLine();

    for (MemberProcess member : cluster.members()) {
      member.kill();
      for (int i = 0; i < 2; i++) { // one may have been on its way
        String renewal = renewals.readLine();
        assertTrue(renewal.endsWith("keepalived with TTL(" + SECONDS + ")"), renewal);
      }
      cluster.start(member);
      member.awaitReady();
    }

    for (String key : List.of("key", lock, seat)) {
      assertEquals(key, etcdctl("get", key).inputReader().readLine());
    }
    assertTrue(next.isAlive());
    holder.destroy(); // it unlocks
    assertEquals("next", next.inputReader().readLine());
  }
}
