package io.conclave.testkit.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.conclave.loopback.FreePort;
import io.conclave.testkit.deploy.ShellScript.Outcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The demos show what they claim, and fail if it does not hold. */
@Order(1)
final class DemoTest {
  private static final Path DEPLOY = ShellScript.root().resolve("deploy");

  private static final Path KUBE_BIN =
      Path.of(System.getenv().getOrDefault("KUBE_BIN", "/usr/local/bin")).toAbsolutePath();

  private static final Map<String, Path> NEEDED =
      Map.of(
          "restore-from-bucket",
          Path.of(System.getenv().getOrDefault("S3_SERVERS_BIN", "/usr/local/bin"), "minio"),
          "move-from-etcd",
          Path.of("/usr/bin/etcd"),
          "move-kubernetes",
          KUBE_BIN.resolve("kube-apiserver"),
          "undo-kubernetes",
          KUBE_BIN.resolve("kube-controller-manager"),
          "from-v2-to-v3",
          Path.of("/usr/bin/patroni"));

  /** The ports that deploy/members.sh uses for five members, which are 100 apart. */
  private static final int PORTS = 402;

  @TempDir private Path home;

  /** Without the packaged jars, the launcher would start a build within this build. */
  @BeforeEach
  void launchersHaveWhatTheyStart() {
    assumeTrue(
        Files.exists(ShellScript.root().resolve("node/ctl/target/jdk.properties")),
        "node is not packaged");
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
        "restore-from-bucket",
        "undo-kubernetes",
        "move-from-etcd",
        "move-kubernetes",
        "from-v2-to-v3",
        "first-tutorial",
        "readme-of-etcd-2"
      })
  void whatADemoClaimsHolds(String name) throws Exception {
    Path needed = NEEDED.getOrDefault(name, DEPLOY);
    assumeTrue(Files.exists(needed), () -> needed + " is missing");
    Outcome outcome = demo(name, "60000");
    assertEquals(0, outcome.exitCode(), outcome::output);
    assertTrue(outcome.output().lines().toList().getLast().startsWith("OK: "), outcome::output);
  }

  @Test
  @Tag("nightly")
  void wipedMembersReplaceThemselves() throws Exception {
    whatADemoClaimsHolds("wipe-members");
  }

  @Test
  @Tag("campaign")
  void aClaimThatDoesNotHoldFails() throws Exception {
    Outcome outcome = demo("kill-leader", "0");
    assertEquals(1, outcome.exitCode(), outcome::output);
    assertTrue(outcome.output().contains("FAILED: that is more than 0 ms"), outcome::output);
  }

  @Test
  @Tag("slow")
  void aLauncherWorksThroughALinkFromAnywhere() throws Exception {
    Path link = Files.createSymbolicLink(home.resolve("etcd"), DEPLOY.resolve("bin/etcd"));
    Outcome outcome = ShellScript.run(List.of(link.toString(), "--version"), home, Map.of());
    assertEquals(0, outcome.exitCode(), outcome::output);
    assertTrue(outcome.output().startsWith("etcd Version: "), outcome::output);
  }

  private Outcome demo(String name, String limitMillis) throws Exception {
    return ShellScript.run(
        List.of(DEPLOY.resolve("demo").resolve(name).toString()),
        home,
        Map.of(
            "CLUSTER_PORT",
            Integer.toString(firstOfManyPorts()),
            "KUBE_BIN",
            KUBE_BIN.toString(),
            "LIMIT_MS",
            limitMillis,
            "JAVA_OPTS",
            "-XX:TieredStopAtLevel=1"));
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
      if (last == first + PORTS - 1) {
        return first;
      }
    }
  }
}
