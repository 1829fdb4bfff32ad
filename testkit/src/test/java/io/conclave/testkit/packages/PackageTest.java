package io.conclave.testkit.packages;

import static io.conclave.testkit.packages.Packages.IMAGE;
import static io.conclave.testkit.packages.Packages.only;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.json.JsonMappers;
import io.conclave.node.flags.BuildVersion;
import io.conclave.programs.Program;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ShellScript;
import io.conclave.testkit.process.ShellScript.Outcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarFile;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Checks the files of a release, and that the tarball runs elsewhere on its own Java. {@link
 * InstalledPackageTest} checks the Debian package and the images.
 */
@Order(1)
@Tag("campaign")
@Tag("gate")
@Tag("release")
@Tag("ecosystem")
final class PackageTest {
  private static final String VERSION = BuildVersion.conclave();
  private static final Pattern LIBRARY = Pattern.compile("(?m)^[\\w.-]+:([\\w.-]+):([\\w.-]+)$");
  private static final Pattern NATIVE_CODE = Pattern.compile(".*\\.(so|dll|jnilib|dylib)");

  private static Path made;
  @TempDir private Path home;

  @BeforeAll
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  static void make() throws Exception {
    made = Packages.directory();
  }

  @Test
  void theTarballRunsInAnyDirectory() throws Exception {
    Path elsewhere = Files.createDirectory(home.resolve("some where"));
    Path tarball = only("*.tar.gz", made);
    run(elsewhere, "-c", "tar -xzf \"$0\"", tarball.toString());
    Path tree = only("conclave*", elsewhere);
    assertServes(tree);
    assertEquals("etcdctl version 2.3.8\n", run(home, tree + "/bin/etcdctl", "--version"));
    assertTrue(run(home, tree + "/bin/etcdutl", "version").startsWith("etcdutl version: 3."));
    run(home, tree + "/bin/conclave-setup", "create", "prod", "--member", "m1=10.0.0.1");
    assertExist(home, "prod/members/m1/member.env", "prod/clients/root/env");
    assertExist(tree, "bin/etcd", "README.md", "LICENSE", "docs/start/install.md");
    assertExist(tree, "proto/conclavepb/history.proto", "proto/etcdserverpb/header.proto");
    assertExist(tree, "helm/conclave/values.schema.json", "helm/conclave/alerts/alerts.yml");
    assertFalse(
        Files.readString(tree.resolve("helm/conclave/Chart.yaml")).contains("Version: dev"));
    String readme = Files.readString(tree.resolve("README.md"));
    assertTrue(
        readme.contains("\n$ conclavectl get /app/db") && readme.contains("License"), readme);
    assertEquals(0, Pattern.compile("deploy/bin|mvn |need JDK").matcher(readme).results().count());
    assertExist(tree, "licenses/JAVA-RUNTIME.txt", "runtime/legal/java.base/LICENSE");
    assertNoticeCoversLibraries(tree);
    assertSbomMatchesJars(tree);
    assertTrue(Files.readString(tree.resolve("statefulset.yaml")).contains(IMAGE + ":" + VERSION));
  }

  @Test
  void thePackagedChartRunsTheImageOfItsRelease() throws Exception {
    String chart = made.resolve("conclave-" + VERSION + ".tgz").toString();
    String objects =
        run(
            home,
            "-c",
            "\"$1\" lint \"$0\" && \"$1\" template \"$0\"",
            chart,
            Program.HELM.command());
    assertTrue(objects.contains("image: " + IMAGE + ":" + VERSION + "\n"), objects);
  }

  @Test
  void wrongOptionsAreRefusedBeforeTheBuild() throws Exception {
    // If a check were missing, --help or --merge would still keep Maven from cleaning this build.
    assertRefused("Use the tag v" + VERSION, "dev", "release", "--tag", "v0.0.1", "--help");
    assertRefused("without a tag", "dev", "release", "--image", "conclave:1", "--merge");
    assertRefused("--merge needs --image", "dev", "release", "--tag", "v" + VERSION, "--merge");
  }

  @Test
  void theBuildOfOnePlatformIsNotMerged() throws Exception {
    assertRefused(
        "images/etcd-linux-aarch64.tar",
        "deploy/package/merge",
        VERSION,
        IMAGE,
        "all",
        made.toString());
    assertFalse(Files.exists(home.resolve("all")));
  }

  @Test
  void aDamagedBuildIsNotMerged() throws Exception {
    Path chart = Files.writeString(home.resolve("conclave.tgz"), "whole");
    Files.writeString(home.resolve("SHA256SUMS"), digest("SHA-256", chart) + "  conclave.tgz\n");
    Files.writeString(chart, "half");
    assertRefused("not an intact result", "deploy/package/merge", VERSION, IMAGE, "all", ".");
  }

  @Test
  void theChecksumsCoverThePackagesAndTheMavenRepository() throws Exception {
    Path pom = ShellScript.root().resolve("pom.xml");
    String script = ShellScript.root().resolve("deploy/package/add-artifact").toString();
    run(home, script, "conclave", VERSION, "pom", pom.toString(), "none", made.toString());
    String published = "repository/io/conclave/conclave/%1$s/conclave-%1$s.pom".formatted(VERSION);
    assertEquals(digest("SHA-1", pom) + "\n", Files.readString(made.resolve(published + ".sha1")));
    List<String> sums = Files.readAllLines(made.resolve("SHA256SUMS"));
    for (Path file :
        List.of(
            only("*.tar.gz", made),
            only("*.tgz", made),
            only("*.cdx.json", made),
            made.resolve(published))) {
      assertTrue(
          sums.contains(digest("SHA-256", file) + "  " + made.relativize(file)), sums::toString);
    }
  }

  /**
   * Asserts that each jar is either a listed library or ours in this version, and that the
   * libraries with native code are also in the notice's section on code that POMs do not declare.
   */
  private static void assertNoticeCoversLibraries(Path tree) throws Exception {
    String notice = Files.readString(tree.resolve("licenses/THIRD-PARTY.txt"));
    List<MatchResult> libraries = LIBRARY.matcher(notice).results().toList();
    try (var jars = Files.newDirectoryStream(tree.resolve("lib/lib"))) {
      for (Path file : jars) {
        String name = file.getFileName().toString();
        Optional<MatchResult> library =
            libraries.stream()
                .filter(one -> name.startsWith(one.group(1) + "-" + one.group(2)))
                .findAny();
        try (var jar = new JarFile(file.toFile())) {
          if (library.isEmpty()) {
            assertTrue(name.endsWith("-" + VERSION + ".jar"), name + " is not in the notice");
            assertNotNull(jar.getEntry("META-INF/LICENSE"), name);
          } else if (jar.stream().anyMatch(one -> NATIVE_CODE.matcher(one.getName()).matches())) {
            assertTrue(notice.contains(library.get().group(1) + " (with native code)"), name);
          }
        }
      }
    }
    assertExist(only("pekko-actor_*", tree.resolve("licenses/jars")), "META-INF/NOTICE");
  }

  private static void assertSbomMatchesJars(Path tree) throws Exception {
    Path file = tree.resolve("licenses/sbom.cdx.json");
    assertTrue(Files.exists(file), "The SBOM needs a build with -Pcampaigns that is not offline.");
    assertEquals(-1, Files.mismatch(file, only("*.cdx.json", made)));
    JsonNode sbom = JsonMappers.create().readTree(file.toFile());
    assertEquals(VERSION, sbom.at("/metadata/component/version").asString());
    Set<String> shipped = new HashSet<>();
    try (var files = Files.walk(tree.resolve("lib"))) {
      for (Path jar : files.filter(one -> one.toString().endsWith(".jar")).toList()) {
        shipped.add(digest("SHA-256", jar));
      }
    }
    List<String> listed =
        sbom.get("components").findParents("alg").stream()
            .filter(hash -> hash.get("alg").asString().equals("SHA-256"))
            .map(hash -> hash.get("content").asString())
            .toList();
    assertEquals(shipped, Set.copyOf(listed));
    assertEquals(shipped.size() + 1, sbom.get("components").size(), "the jars and the runtime");
    Set<String> reached = new HashSet<>(Set.of("conclave"));
    sbom.findValues("dependsOn").forEach(list -> list.forEach(one -> reached.add(one.asString())));
    assertEquals(Set.copyOf(sbom.findValuesAsString("bom-ref")), reached);
  }

  private void assertRefused(String message, String script, String... arguments) throws Exception {
    List<String> words = new ArrayList<>(List.of(arguments));
    words.addFirst(ShellScript.root().resolve(script).toString());
    Outcome outcome = ShellScript.run(words, home, Map.of());
    assertTrue(outcome.exitCode() > 0 && outcome.output().contains(message), outcome.toString());
  }

  private static void assertExist(Path directory, String... files) {
    for (String file : files) {
      assertTrue(Files.exists(directory.resolve(file)), file);
    }
  }

  private static String digest(String algorithm, Path file) throws Exception {
    return HexFormat.of()
        .formatHex(MessageDigest.getInstance(algorithm).digest(Files.readAllBytes(file)));
  }

  private void assertServes(Path installed) throws Exception {
    Path launcher = installed.resolve("bin/conclave");
    Map<String, String> needsCache = Map.of("JAVA_OPTS", "-XX:AOTMode=on");
    Outcome version = ShellScript.run(List.of(launcher.toString(), "--version"), home, needsCache);
    assertEquals(0, version.exitCode(), version.output());
    assertTrue(version.output().contains("Conclave Version: " + VERSION + "\n"), version.output());
    try (MemberProcess member =
        MemberProcess.prepare(LaunchCommand.installed(launcher), "packed", home)) {
      member.start(List.of());
      member.awaitReady();
      String java = ProcessHandle.of(member.pid()).orElseThrow().info().command().orElse("");
      assertTrue(java.endsWith("/runtime/bin/java"), java);
      String ctl = installed.resolve("bin/conclavectl").toString();
      assertEquals(
          "etcdctl version 2.3.8\nconclavectl version " + VERSION + "\n",
          run(home, ctl, "--version"));
      String endpoint = member.clientUrl().toString();
      run(home, ctl, "--endpoints", endpoint, "--timeout", "60s", "set", "/a", "packed");
      List<String> get = List.of(ctl, "--endpoints", endpoint, "get", "/a");
      assertEquals("/a\npacked\n", ShellScript.run(get, home, Map.of()).output());
    }
  }

  private static String run(Path directory, String... words) throws Exception {
    Outcome outcome = ShellScript.run(List.of(words), directory, Map.of());
    assertEquals(0, outcome.exitCode(), outcome.output());
    return outcome.output();
  }
}
