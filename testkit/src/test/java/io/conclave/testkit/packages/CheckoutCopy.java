package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.TestProcess;
import io.conclave.testkit.process.LaunchCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Stream;

/** A copy of the launchers that starts the jars of this build on another JDK. */
record CheckoutCopy(Path root) {
  private static final List<String> MODULES = List.of("node", "node/ctl", "testkit");

  static CheckoutCopy create(Path root, Path jdk) throws IOException {
    Path original = LaunchCommand.projectRoot();
    for (String module : MODULES) {
      Path jar = Path.of(module, "target", Path.of(module).getFileName() + ".jar");
      Files.createDirectories(root.resolve(jar).resolveSibling("lib"));
      // The testkit is packaged only after its tests.
      String classPath =
          module.equals("testkit")
              ? System.getProperty("java.class.path")
              : original.resolve(jar).toString();
      writeReferringJar(root.resolve(jar), classPath);
    }
    try (Stream<Path> files = Files.walk(original.resolve("deploy"))) {
      for (Path file : files.toList()) {
        Files.copy(file, root.resolve(original.relativize(file)), LinkOption.NOFOLLOW_LINKS);
      }
    }
    var copy = new CheckoutCopy(root);
    copy.use(jdk);
    return copy;
  }

  private static void writeReferringJar(Path jar, String classPath) throws IOException {
    List<String> uris =
        Stream.of(classPath.split(":")).map(entry -> Path.of(entry).toUri().toString()).toList();
    var manifest = new Manifest();
    manifest.getMainAttributes().putValue("Manifest-Version", "1.0");
    manifest.getMainAttributes().putValue("Class-Path", String.join(" ", uris));
    new JarOutputStream(Files.newOutputStream(jar), manifest).close();
  }

  /** Chooses the JDK for later starts. */
  void use(Path jdk) throws IOException {
    for (String module : MODULES) {
      Files.writeString(
          root.resolve(module).resolve("target/jdk.properties"), "java.home = " + jdk + "\n");
    }
  }

  LaunchCommand member() {
    return LaunchCommand.installed(root.resolve("deploy/bin/conclave"))
        .under(List.of("env", "JAVA_OPTS=-XX:TieredStopAtLevel=1"));
  }

  /** Runs a program of {@code deploy/bin}, and returns its output together with its errors. */
  String run(int status, String javaOpts, String program, String... arguments) throws Exception {
    List<String> words = new ArrayList<>(List.of(arguments));
    words.addFirst(root.resolve("deploy/bin").resolve(program).toString());
    Path output = root.resolve("output");
    var builder = TestProcess.builder(words).redirectErrorStream(true);
    builder.environment().put("JAVA_OPTS", javaOpts);
    Process process = builder.redirectOutput(output.toFile()).start();
    try {
      assertTrue(process.waitFor(10, TimeUnit.MINUTES), program + " has not ended");
    } finally {
      process.destroyForcibly();
    }
    assertEquals(status, process.exitValue(), Files.readString(output));
    return Files.readString(output);
  }
}
