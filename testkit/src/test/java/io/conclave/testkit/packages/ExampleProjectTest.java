package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.process.LaunchCommand;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Builds {@code testkit/example} outside the checkout, against the installed artifacts. */
@Tag("campaign")
@Tag("release")
@Tag("ecosystem")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class ExampleProjectTest {

  @TempDir private static Path directory;
  private static LocalRepository repository;

  @BeforeAll
  static void install() throws Exception {
    repository = new LocalRepository(directory, Map.of("conclave-junit", "testkit/junit"));
  }

  @Test
  void passesOnTheJdkOfTheBuild(@TempDir Path project) throws Exception {
    String jdk = System.getProperty("java.home");
    Path example = LaunchCommand.projectRoot().resolve("testkit/example");
    Files.copy(example.resolve("pom.xml"), project.resolve("pom.xml"));
    try (Stream<Path> sources = Files.walk(example.resolve("src"))) {
      for (Path source : sources.toList()) {
        Files.copy(source, project.resolve(example.relativize(source)));
      }
    }
    String output =
        repository.maven(
            project, "-Djvm=" + Path.of(jdk, "bin", "java"), "test", "dependency:list");
    String report =
        Files.readString(project.resolve("target/surefire-reports/TEST-example.WorkerTest.xml"));
    assertTrue(
        report.contains("\"java.home\" value=\"" + Path.of(jdk).toRealPath() + "\""), report);
    assertTrue(output.contains("Tests run: 3, Failures: 0, Errors: 0, Skipped: 0"), output);
    assertTrue(output.contains("io.netty:netty-common:jar:4.1."), output);
    assertFalse(output.contains("org.apache.pekko:"), output);
    assertFalse(output.contains("ready to serve"), output);
  }
}
