package io.conclave.testkit.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.conclave.testkit.deploy.ShellScript.Outcome;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the packages from {@code mvn -Prelease package} run elsewhere, on their bundled Java.
 */
@Tag("campaign")
final class PackageTest {
  @TempDir private static Path made;
  @TempDir private Path home;

  @BeforeAll
  static void make() throws Exception {
    String script = ShellScript.root().resolve("deploy/package/make").toString();
    run(made, script, "0.1.0-SNAPSHOT", made.toString());
  }

  @Test
  void theArchiveRunsWhereverItLies() throws Exception {
    Path elsewhere = Files.createDirectory(home.resolve("some where"));
    Path archive = only("*.tar.gz", made);
    run(elsewhere, "-c", "tar -xzf \"$0\"", archive.toString());
    assertServes(only("conclave*", elsewhere));
  }

  @Test
  void soDoesTheDebianPackage() throws Exception {
    assumeTrue(Files.exists(Path.of("/usr/bin/dpkg-deb")), "no dpkg-deb");
    Path root = home.resolve("root");
    run(home, "-c", "dpkg-deb -x \"$0\" root", only("*.deb", made).toString());
    // An installation keeps the times of files only.
    run(home, "-c", "find root -type d -exec touch {} +");
    assertServes(root.resolve("usr"));
    String unit = Files.readString(root.resolve("usr/lib/systemd/system/conclave.service"));
    assertTrue(unit.contains("ExecStart=/usr/bin/conclave\n"), unit);
  }

  private void assertServes(Path installed) throws Exception {
    Path launcher = installed.resolve("bin/conclave");
    Map<String, String> needsCache = Map.of("JAVA_OPTS", "-XX:AOTMode=on");
    Outcome version = ShellScript.run(List.of(launcher.toString(), "--version"), home, needsCache);
    assertEquals(0, version.exitCode(), version.output());
    try (MemberProcess member =
        MemberProcess.prepare(LaunchCommand.installed(launcher), "packed", home)) {
      member.start(List.of());
      member.awaitReady();
      String java = ProcessHandle.of(member.pid()).orElseThrow().info().command().orElse("");
      assertTrue(java.endsWith("/runtime/bin/java"), java);
      String ctl = installed.resolve("bin/conclavectl").toString();
      String endpoint = member.clientUrl().toString();
      run(home, ctl, "--endpoints", endpoint, "--timeout", "60s", "set", "/a", "packed");
      assertEquals("packed\n", run(home, ctl, "--endpoints", endpoint, "get", "/a"));
    }
  }

  private static String run(Path directory, String... words) throws Exception {
    Outcome outcome = ShellScript.run(List.of(words), directory, Map.of());
    assertEquals(0, outcome.exitCode(), outcome.output());
    return outcome.output();
  }

  private static Path only(String pattern, Path directory) throws Exception {
    try (var files = Files.newDirectoryStream(directory, pattern)) {
      return files.iterator().next();
    }
  }
}
