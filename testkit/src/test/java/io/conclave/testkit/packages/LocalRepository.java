package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.node.flags.BuildVersion;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.process.LaunchCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A Maven repository with artifacts of this build, for projects outside the checkout. */
final class LocalRepository {
  private final Path directory;

  /**
   * @param modules the directories of the modules to install, by their artifacts
   */
  LocalRepository(Path directory, Map<String, String> modules) throws IOException {
    this.directory = directory;
    Path root = LaunchCommand.projectRoot();
    Path shared = Path.of(System.getProperty("localRepository"));
    linkEntries(shared, directory.resolve("repository"), "io");
    linkEntries(shared.resolve("io"), directory.resolve("repository/io"), "conclave");
    install(root.resolve("pom.xml"), "conclave", "pom");
    for (var module : modules.entrySet()) {
      Path sources = root.resolve(module.getValue());
      install(sources.resolve("pom.xml"), module.getKey(), "pom");
      install(sources.resolve("target/" + module.getKey() + ".jar"), module.getKey(), "jar");
    }
  }

  private void install(Path file, String artifact, String type) throws IOException {
    String version = BuildVersion.conclave();
    Path target = directory.resolve(Path.of("repository/io/conclave", artifact, version));
    Files.createDirectories(target);
    Files.copy(file, target.resolve(artifact + "-" + version + "." + type));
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

  /** Runs Maven, which must succeed, and returns its output. */
  String maven(Path project, String... arguments) throws Exception {
    List<String> command = new ArrayList<>();
    command.addAll(
        List.of("mvn", "-B", "-ntp", "-Dmaven.repo.local=" + directory.resolve("repository")));
    command.addAll(List.of(arguments));
    Path output = Files.createTempFile(directory, "maven", ".log");
    var builder = TestProcess.builder(command).directory(project.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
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
