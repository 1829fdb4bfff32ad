package io.conclave.testkit.process;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Builds the member of the previous release from this repository's history. */
public final class ReleasedBuild {
  public static final String VERSION = "1.3.0";

  /** The commit of that release. A clone need not have tags. */
  private static final String COMMIT = "0f6bf0831912f1e1b4658e904604382588e2b8c2";

  private static final String JDK = System.getProperty("java.home");

  private ReleasedBuild() {}

  /**
   * Builds the release or takes it from the cache, unless the system property {@code
   * conclave.released} names the {@code bin/conclave} of an installed one.
   */
  public static LaunchCommand member() throws IOException, InterruptedException {
    return LaunchCommand.installed(launcher())
        .under(List.of("env", "JAVA_OPTS=-Xms32m -Xmx256m -XX:TieredStopAtLevel=1"));
  }

  /** Returns the launcher that {@link #member} runs. */
  public static Path launcher() throws IOException, InterruptedException {
    String installed = System.getProperty("conclave.released", "");
    return installed.isBlank()
        ? cached("release-", "-Dconclave.aot.skip", "-pl", "node")
        : Path.of(installed);
  }

  /** Returns the launcher of a build that also has the command line and the AOT caches. */
  public static Path completeLauncher() throws IOException, InterruptedException {
    return cached("complete-release-", "-pl", "node,node/ctl");
  }

  /** Returns the launcher of the cached build, which all checkouts of this user share. */
  private static synchronized Path cached(String prefix, String... mavenOptions)
      throws IOException, InterruptedException {
    String configured = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
    String home = System.getenv().getOrDefault("HOME", System.getProperty("user.home"));
    Path caches = configured.isEmpty() ? Path.of(home, ".cache") : Path.of(configured);
    Path cache = caches.toAbsolutePath().resolve("conclave-ci/" + prefix + COMMIT);
    Path tree = Files.createDirectories(cache.resolve("tree"));
    Path complete = tree.resolve("complete");
    try (var lock = FileChannel.open(cache.resolve("lock"), CREATE, WRITE)) {
      lock.lock();
      if (Files.notExists(complete)) {
        DurableFiles.deleteTree(tree);
        build(Files.createDirectory(tree), mavenOptions);
        Files.createFile(complete);
      }
    }
    return tree.resolve("deploy/bin/conclave");
  }

  /** Writes the source tree of the release into an existing directory. */
  public static void unpack(Path directory) throws IOException, InterruptedException {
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
  }

  private static void build(Path directory, String... mavenOptions)
      throws IOException, InterruptedException {
    unpack(directory);
    List<String> maven =
        new ArrayList<>(
            List.of("mvn", "-B", "-ntp", "-Dmaven.test.skip", "-Dconclave.licenses.skip"));
    maven.addAll(List.of(mavenOptions));
    maven.addAll(List.of("-am", "package"));
    run(directory, "The build of the release failed.", maven.toArray(String[]::new));
  }

  private static void run(Path directory, String failure, String... command)
      throws IOException, InterruptedException {
    Path output = directory.resolve(command[0] + ".log");
    var builder = new ProcessBuilder(command).directory(directory.toFile());
    builder.environment().remove("JAVA_OPTS");
    builder.environment().put("JAVA_HOME", JDK);
    builder.environment().put("JAVA25_HOME", JDK);
    builder.environment().merge("MAVEN_OPTS", " -XX:TieredStopAtLevel=1", String::concat);
    Process process = builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
    try {
      if (!process.waitFor(10, TimeUnit.MINUTES)) {
        throw new IOException(command[0] + " has not ended");
      }
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
    if (process.exitValue() != 0) {
      throw new IOException(failure + "\n" + Files.readString(output));
    }
  }
}
