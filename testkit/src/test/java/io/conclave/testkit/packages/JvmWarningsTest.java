package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts the programs on the JDK of the build, or on the one that the property {@code jdk} names.
 */
@Tag("campaign")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class JvmWarningsTest {
  private static final Pattern JVM_WARNING =
      Pattern.compile("(?m)^WARNING: |VM warning|\\[warning *]");

  @TempDir private Path home;
  private CheckoutCopy copy;

  @BeforeEach
  void copyLaunchers() throws Exception {
    Path jdk = Path.of(System.getProperty("jdk", System.getProperty("java.home"))).toRealPath();
    copy = CheckoutCopy.create(home.resolve("checkout"), jdk);
    String settings = copy.run(0, "-XshowSettings:properties -version", "conclave");
    assertTrue(settings.contains("java.home = " + jdk + "\n"), settings);
  }

  @Test
  void membersAProxyAndTheCommandLineWorkWithoutWarnings() throws Exception {
    try (var service = MemberProcess.prepare(copy.member(), "service", home)) {
      service.start(List.of());
      service.awaitReady();
      String token =
          run(
              "conclavectl",
              "--endpoints=" + service.clientUrl(),
              "--timeout=60s",
              "--total-timeout=60s",
              "discovery",
              "new",
              "--size=1");
      List<String> words = new ArrayList<>(copy.member().words());
      words.removeAll(List.of("--initial-cluster", "{name}={peer}"));
      try (var found = ProcessCluster.prepare(new LaunchCommand(words), 2, home.resolve("found"))) {
        // The first relaunches itself as a member, and the second becomes its proxy.
        for (MemberProcess node : found.members()) {
          node.start(List.of("--discovery", token.strip()));
          node.awaitReady();
        }
        Keys.of(found.member(2)).set("a", "1");
        assertTrue(Files.exists(found.member(2).dataDirectory().resolve("proxy")));
        String file = home.resolve("saved.db").toString();
        run(
            "etcd3/etcdctl",
            "--endpoints=" + found.member(1).clientUrl(),
            "--dial-timeout=60s",
            "snapshot",
            "save",
            file);
        run("etcdutl", "snapshot", "restore", file, "--data-dir=" + home.resolve("restored"));
        for (MemberProcess node : List.of(found.member(2), found.member(1), service)) {
          node.terminate();
          assertNoWarning(node.log());
        }
      }
    }
  }

  @Test
  void theTestProgramsStartWithoutWarnings() throws Exception {
    for (String program : List.of("bench", "siege", "simulate", "soak", "torture")) {
      run("conclave-" + program, "--help");
    }
  }

  @Test
  void aMistypedOptionIsRefused() throws Exception {
    String output = copy.run(1, "-XX:+UseG2GC", "conclave", "--version");
    assertTrue(output.contains("Unrecognized VM option 'UseG2GC'"), output);
  }

  private String run(String program, String... arguments) throws Exception {
    String output = copy.run(0, "", program, arguments);
    assertNoWarning(output);
    return output;
  }

  private static void assertNoWarning(String output) {
    assertFalse(JVM_WARNING.matcher(output).find(), output);
  }
}
