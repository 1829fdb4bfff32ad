package io.conclave.testkit.process;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.persistence.disk.DurableFiles;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Builds the member of the previous release from this repository's history. */
final class ReleasedBuild {
  /** Release 1.1.0. A clone need not have tags. */
  private static final String COMMIT = "e5d787d4a39d337121f283e65893fc48247b5052";

  private static final String JDK = System.getProperty("java.home");

  private ReleasedBuild() {}

  /**
   * Builds the release or takes it from the cache, unless the system property {@code
   * conclave.released} names the {@code bin/conclave} of an installed one.
   */
  static LaunchCommand member() throws Exception {
    return LaunchCommand.installed(launcher())
        .under(List.of("env", "JAVA_OPTS=-Xms32m -Xmx256m -XX:TieredStopAtLevel=1"));
  }

  static Path launcher() throws Exception {
    String installed = System.getProperty("conclave.released", "");
    return installed.isBlank() ? cached() : Path.of(installed);
  }

  /** Returns the launcher of the cached build, which all checkouts of this user share. */
  private static synchronized Path cached() throws Exception {
    String configured = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
    String home = System.getenv().getOrDefault("HOME", System.getProperty("user.home"));
    Path caches = configured.isEmpty() ? Path.of(home, ".cache") : Path.of(configured);
    Path cache = caches.toAbsolutePath().resolve("conclave-ci/release-" + COMMIT);
    Path tree = Files.createDirectories(cache.resolve("tree"));
    Path complete = tree.resolve("complete");
    try (var lock = FileChannel.open(cache.resolve("lock"), CREATE, WRITE)) {
      lock.lock();
      if (Files.notExists(complete)) {
        DurableFiles.deleteTree(tree);
        build(Files.createDirectory(tree));
        Files.createFile(complete);
      }
    }
    return tree.resolve("deploy/bin/conclave");
  }

  private static void build(Path directory) throws Exception {
    String root = LaunchCommand.projectRoot().toString();
    String sources = directory.resolve("sources.tar").toString();
    run(
        directory,
        "The release is not in this clone. Run git fetch --unshallow.",
        "git",
        "-C",
        root,
        "archive",
        "-o",
        sources,
        COMMIT);
    run(directory, "The sources of the release could not be unpacked.", "tar", "xf", sources);
    run(
        directory,
        "The build of the release failed.",
        "mvn",
        "-B",
        "-ntp",
        "-Dmaven.test.skip",
        "-Dconclave.aot.skip",
        "-Dlicense.skipAddThirdParty",
        "-pl",
        "node",
        "-am",
        "package");
  }

  private static void run(Path directory, String failure, String... command) throws Exception {
    Path output = directory.resolve(command[0] + ".log");
    var builder = new ProcessBuilder(command).directory(directory.toFile());
    builder.environment().put("JAVA_HOME", JDK);
    builder.environment().put("JAVA25_HOME", JDK);
    builder.environment().merge("MAVEN_OPTS", " -XX:TieredStopAtLevel=1", String::concat);
    Process process = builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
    try {
      assertTrue(process.waitFor(10, TimeUnit.MINUTES), command[0] + " has not ended");
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
    assertEquals(0, process.exitValue(), failure + "\n" + Files.readString(output));
  }
}
