package io.conclave.testkit.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.node.flags.BuildVersion;
import io.conclave.programs.Program;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.process.LaunchCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Builds {@code testkit/example} outside the checkout, against the installed artifacts. */
@Tag("campaign")
@Tag("release")
@Tag("ecosystem")
final class ExampleProjectTest {
  private static final String OWN_JDK = System.getProperty("java.home");

  @TempDir private static Path directory;

  @BeforeAll
  static void install() throws Exception {
    Path root = LaunchCommand.projectRoot();
    Path shared = Path.of(System.getProperty("localRepository"));
    linkEntries(shared, directory.resolve("repository"), "io");
    linkEntries(shared.resolve("io"), directory.resolve("repository/io"), "conclave");
    install(root.resolve("pom.xml"), "conclave", "pom");
    install(root.resolve("testkit/junit/pom.xml"), "conclave-junit", "pom");
    install(root.resolve("testkit/junit/target/conclave-junit.jar"), "conclave-junit", "jar");
  }

  private static void install(Path file, String artifact, String type) throws IOException {
    String version = BuildVersion.conclave();
    Path target = directory.resolve(Path.of("repository/io/conclave", artifact, version));
    Files.createDirectories(target);
    Files.copy(file, target.resolve(artifact + "-" + version + "." + type));
  }

  @Test
  void passesOnTheJdkOfTheBuild(@TempDir Path project) throws Exception {
    assertPasses(project, OWN_JDK);
  }

  @Test
  void passesOnJdk21(@TempDir Path project) throws Exception {
    String jdk = Program.JAVA_21.path().getParent().getParent().toString();
    assertPasses(project, jdk);
  }

  private static void assertPasses(Path project, String jdk) throws Exception {
    Path example = LaunchCommand.projectRoot().resolve("testkit/example");
    Files.copy(example.resolve("pom.xml"), project.resolve("pom.xml"));
    try (Stream<Path> sources = Files.walk(example.resolve("src"))) {
      for (Path source : sources.toList()) {
        Files.copy(source, project.resolve(example.relativize(source)));
      }
    }
    String output =
        maven(project, "-Djvm=" + Path.of(jdk, "bin", "java"), "test", "dependency:list");
    String report =
        Files.readString(project.resolve("target/surefire-reports/TEST-example.WorkerTest.xml"));
    assertTrue(
        report.contains("\"java.home\" value=\"" + Path.of(jdk).toRealPath() + "\""), report);
    assertTrue(output.contains("Tests run: 3, Failures: 0, Errors: 0, Skipped: 0"), output);
    assertTrue(output.contains("io.netty:netty-common:jar:4.1."), output);
    assertFalse(output.contains("org.apache.pekko:"), output);
    assertFalse(output.contains("ready to serve"), output);
  }

  /**
   * Makes a local repository that shares the downloads of the user's own, so that the test installs
   * nothing there.
   */
  private static void linkEntries(Path from, Path to, String except) throws IOException {
    Files.createDirectories(to);
    try (Stream<Path> entries = Files.list(from)) {
      for (Path entry : entries.filter(one -> !one.endsWith(except)).toList()) {
        Files.createSymbolicLink(to.resolve(entry.getFileName()), entry);
      }
    }
  }

  private static String maven(Path project, String... arguments) throws Exception {
    List<String> command = new ArrayList<>();
    command.addAll(
        List.of("mvn", "-B", "-ntp", "-Dmaven.repo.local=" + directory.resolve("repository")));
    command.addAll(List.of(arguments));
    Path output = Files.createTempFile(directory, "maven", ".log");
    var builder = TestProcess.builder(command).directory(project.toFile());
    builder.environment().put("JAVA_HOME", OWN_JDK);
    builder.environment().merge("MAVEN_OPTS", " -XX:TieredStopAtLevel=1", String::concat);
    Process maven = builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
    try {
      assertTrue(maven.waitFor(10, TimeUnit.MINUTES), "Maven has not ended");
    } finally {
      maven.descendants().forEach(ProcessHandle::destroyForcibly);
      maven.destroyForcibly();
    }
    assertEquals(0, maven.exitValue(), Files.readString(output));
    return Files.readString(output);
  }
}
