package io.conclave.testkit.process;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Builds the programs of the previous release from this repository's history. */
public final class ReleasedBuild {
  public static final String VERSION = "1.7.0";

  /** The commit of the previous release. A clone need not have tags. */
  private static final String COMMIT = "ac2f0fd7c2c57aeb98fed3202046e6dc5bf1cd4f";

  private static final String JDK = System.getProperty("java.home");

  private ReleasedBuild() {}

  /**
   * Builds the release or takes it from the cache, unless the system property {@code
   * conclave.released} names the {@code bin/conclave} of an installed one. Returns that launcher.
   */
  public static Path launcher() throws IOException, InterruptedException {
    String installed = System.getProperty("conclave.released", "");
    return installed.isBlank() ? cachedLauncher() : Path.of(installed);
  }

  /** Returns the launcher of the cached build, which all checkouts of this user share. */
  private static synchronized Path cachedLauncher() throws IOException, InterruptedException {
    String configured = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
    String home = System.getenv().getOrDefault("HOME", System.getProperty("user.home"));
    Path caches = configured.isEmpty() ? Path.of(home, ".cache") : Path.of(configured);
    Path cache = caches.toAbsolutePath().resolve("conclave-ci/release-" + COMMIT);
    Path tree = Files.createDirectories(cache.resolve("tree"));
    Path complete = tree.resolve("is-built");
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

  private static void build(Path directory) throws IOException, InterruptedException {
    unpack(directory);
    String maven =
        "mvn -B -ntp -Dmaven.test.skip -Dconclave.licenses.skip -pl node,node/ctl -am package";
    run(directory, "The build of the release failed.", maven.split(" ", -1));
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
      if (!process.waitFor(15, TimeUnit.MINUTES)) {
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
