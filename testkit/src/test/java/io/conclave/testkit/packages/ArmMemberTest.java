package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Moves one member of a cluster with TLS from x86 to Arm and back. QEMU runs the Java that {@code
 * .ci/arm.sh} provides. It does not reproduce Arm's weaker ordering of memory accesses.
 */
@Tag("nightly")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
@ResourceLock(Certificates.DEFAULT_CONTEXT)
@Needs({Program.ARM_JAVA, Program.QEMU, Program.ANY_OPENSSL})
final class ArmMemberTest {
  private static final Path OWN_JDK = Path.of(System.getProperty("java.home"));
  private static final int KEYS = 30;

  /** The timeouts allow for the slow emulation. */
  private static final String[] FLAGS = {
    "--election-timeout=5000", "--heartbeat-interval=500", "--snapshot-count=20"
  };

  @TempDir private Path home;

  @Test
  void armAndX86ShareAClusterAndADirectory() throws Exception {
    Certificates certificates = Certificates.generate(home.resolve("certificates"));
    certificates.use();
    CheckoutCopy copy = CheckoutCopy.create(home.resolve("checkout"), OWN_JDK);
    LaunchCommand usual = LaunchCommand.member().secured(certificates);
    List<String> words = new ArrayList<>(copy.member().secured(certificates).words());
    // Only a member that demands no certificate of clients uses the native TLS library.
    words.removeIf(word -> word.matches("--client-cert-auth|--trusted-ca-file=.*"));
    var switching = new LaunchCommand(words, "https");
    try (var cluster = ProcessCluster.prepare(index -> index == 0 ? switching : usual, 3, home)) {
      MemberProcess moving = cluster.member(1);
      cluster.form(FLAGS);
      write(cluster, moving, "x86");
      moving.kill();
      cluster.member(2).pause();
      cluster.member(3).pause();

      // The others are paused, so the keys can only come from the directory.
      copy.use(emulatedJdk());
      int logged = moving.log().length();
      cluster.start(moving, FLAGS);
      while (moving.log().indexOf("listening", logged) < 0) { // This may take minutes.
        moving.requireAlive();
        Thread.sleep(200);
      }
      awaitKeys(cluster, moving, "x86");

      // With one member paused, every write needs the Arm member.
      cluster.member(2).resume();
      write(cluster, moving, "arm");
      awaitKeys(cluster, cluster.member(2), "arm");

      // The third member lacks those writes, so only the Arm member can lead.
      cluster.member(2).kill();
      cluster.member(3).resume();
      awaitKeys(cluster, cluster.member(3), "arm");
      write(cluster, cluster.member(3), "led");
      awaitKeys(cluster, moving, "led");
      assertEquals(
          "/led/1\n" + value(1) + "\n",
          copy.run(
              0,
              "",
              "etcd3/etcdctl",
              "--endpoints=" + moving.clientUrl(),
              "--cacert=" + certificates.file("ca.crt"),
              "--dial-timeout=600s",
              "--command-timeout=600s",
              "get",
              "/led/1"));
      String log = moving.log().substring(logged);
      assertTrue(log.contains("transport=epoll tls=BoringSSL"), log);
      assertTrue(log.contains("using its Java port"), log);
      assertFalse(log.contains("VM warning"), log);
      moving.kill();
      cluster.member(3).pause();

      copy.use(OWN_JDK);
      cluster.start(moving, FLAGS);
      for (String directory : List.of("x86", "arm", "led")) {
        awaitKeys(cluster, moving, directory);
      }
      cluster.member(3).resume();
      write(cluster, moving, "back");
      awaitKeys(cluster, cluster.member(3), "back");
    }
  }

  private static void write(ProcessCluster cluster, MemberProcess member, String directory)
      throws Exception {
    cluster.awaitFact(
        "a quorum",
        () -> ProcessCluster.ask(member, "/v2/keys/?quorum=true").contains("\"action\""));
    for (int i = 1; i <= KEYS; i++) {
      Keys.of(member).set(directory + "/" + i, value(i));
    }
    // The journal records with a later entry that the earlier ones are committed.
    Keys.of(member).set("last", directory);
  }

  private static void awaitKeys(ProcessCluster cluster, MemberProcess member, String directory)
      throws Exception {
    for (int i = 1; i <= KEYS; i++) {
      String key = directory + "/" + i;
      String value = value(i);
      cluster.awaitFact(
          key,
          () -> {
            member.requireAlive();
            return Keys.of(member).holds(key, value);
          });
    }
  }

  /** The later values are large enough for the value files. */
  private static String value(int number) {
    return (number + "-").repeat(number * number * 3);
  }

  /** Returns a directory that the launchers take for a JDK. */
  private Path emulatedJdk() throws IOException {
    Path jdk = home.resolve("jdk");
    Path java = Files.createDirectories(jdk.resolve("bin")).resolve("java");
    Files.copy(
        Program.ARM_JAVA.path().getParent().resolveSibling("release"), jdk.resolve("release"));
    Files.writeString(
        java,
        """
        #!/bin/sh
        exec qemu-aarch64-static -cpu neoverse-n1 "$CONCLAVE_ARM_JDK/bin/java" "$@"
        """);
    Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));
    Files.createSymbolicLink(java.resolveSibling("javac"), java);
    return jdk;
  }
}
