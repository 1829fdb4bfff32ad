package io.conclave.testkit.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.conclave.loopback.FreePort;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.repairs.ExpectsRepair;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.ShellScript;
import io.conclave.testkit.process.ShellScript.Outcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The demos show what they claim, and fail if it does not hold. */
@Order(1)
@Tag("ecosystem")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class DemoTest {
  private static final Path DEPLOY = ShellScript.root().resolve("deploy");

  private static final Map<String, List<Program>> NEEDED =
      Map.of(
          "tls",
          List.of(Program.ANY_OPENSSL, Program.ETCDCTL),
          "restore-from-bucket",
          List.of(Program.MINIO, Program.GPG, Program.GPG_AGENT),
          "move-from-etcd",
          List.of(Program.ETCD),
          "dump-and-load",
          List.of(Program.ETCD),
          "move-kubernetes",
          List.of(Program.KUBE_APISERVER, Program.ETCD, Program.ETCDCTL),
          "undo-kubernetes",
          List.of(Program.KUBE_APISERVER),
          "two-sites",
          List.of(Program.KUBE_APISERVER),
          "flood-kubernetes",
          List.of(Program.KUBE_APISERVER),
          "from-v2-to-v3",
          List.of(Program.PATRONI));

  /** The ports that deploy/members.sh uses for six members, which are 100 apart. */
  private static final int PORTS = 502;

  /** The highest {@code --port} that conclave-cluster accepts. */
  private static final int FIRST_PORT_MAX = 64_000;

  @TempDir private Path home;

  /** Without the packaged jars, the launcher would start a build within this build. */
  @BeforeEach
  void launchersHaveWhatTheyStart() {
    assumeTrue(
        Files.exists(ShellScript.root().resolve("node/ctl/target/jdk.properties")),
        "node is not packaged; run mvn verify");
  }

  @ParameterizedTest
  @Tag("campaign")
  @ValueSource(
      strings = {
        "tls",
        "kill-leader",
        "kill-all-and-restart",
        "bad-member-add",
        "discovery",
        "undo",
        "dump-and-load",
        "restore-from-bucket",
        "undo-kubernetes",
        "move-from-etcd",
        "move-kubernetes",
        "from-v2-to-v3",
        "first-tutorial",
        "readme-of-etcd-2"
      })
  @Needs(Program.CURL)
  void whatADemoClaimsHolds(String name) throws Exception {
    Outcome outcome = demo(name, "60000");
    assertEquals(0, outcome.exitCode(), outcome::output);
    assertTrue(outcome.output().lines().toList().getLast().startsWith("OK: "), outcome::output);
  }

  /** The members that a forced start has removed set their files aside, and join again. */
  @Test
  @Tag("campaign")
  @ExpectsRepair("files_set_aside")
  @Needs(Program.CURL)
  void aSecondSiteTakesOver() throws Exception {
    whatADemoClaimsHolds("two-sites");
  }

  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  @Needs(Program.CURL)
  void wipedMembersReplaceThemselves() throws Exception {
    whatADemoClaimsHolds("wipe-members");
  }

  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  @Needs(Program.CURL)
  void podsAreCreatedDuringAFloodOfEvents() throws Exception {
    whatADemoClaimsHolds("flood-kubernetes");
  }

  @Test
  @Tag("campaign")
  @Needs(Program.CURL)
  void aClaimThatDoesNotHoldFails() throws Exception {
    Outcome outcome = demo("kill-leader", "0");
    assertEquals(1, outcome.exitCode(), outcome::output);
    assertTrue(outcome.output().contains("FAILED: that is more than 0 ms"), outcome::output);
  }

  @Test
  @Tag("slow")
  @Tag("gate")
  void aLauncherWorksThroughALinkFromAnywhere() throws Exception {
    Path link = Files.createSymbolicLink(home.resolve("etcd"), DEPLOY.resolve("bin/etcd"));
    Outcome outcome = ShellScript.run(List.of(link.toString(), "--version"), home, Map.of());
    assertEquals(0, outcome.exitCode(), outcome::output);
    assertTrue(outcome.output().startsWith("etcd Version: "), outcome::output);
  }

  private Outcome demo(String name, String limitMillis) throws Exception {
    Map<String, String> variables = new HashMap<>();
    for (Program program : NEEDED.getOrDefault(name, List.of())) {
      String directory = program.path().getParent().toString();
      switch (program) {
        case KUBE_APISERVER -> variables.put("KUBE_BIN", directory);
        case MINIO -> variables.put("S3_SERVERS_BIN", directory);
        default -> {}
      }
    }
    variables.put("CLUSTER_PORT", Integer.toString(firstOfManyPorts()));
    variables.put("LIMIT_MS", limitMillis);
    variables.put("JAVA_OPTS", LaunchCommand.quickJavaOpts());
    return ShellScript.run(
        List.of(DEPLOY.resolve("demo").resolve(name).toString()), home, variables);
  }

  /**
   * Reserves as many consecutive ports as a demo may use against other tests in this JVM, and
   * returns the first.
   */
  static synchronized int firstOfManyPorts() {
    while (true) {
      int first = FreePort.take();
      int last = first;
      for (int i = 1; i < PORTS; i++) {
        last = FreePort.take();
      }
      if (last == first + PORTS - 1 && first <= FIRST_PORT_MAX) {
        return first;
      }
    }
  }
}
