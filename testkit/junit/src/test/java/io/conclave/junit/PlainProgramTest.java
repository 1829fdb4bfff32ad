package io.conclave.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.TestProcess;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the cluster in a JVM that has only the kit on its class path: not even JUnit. */
@Tag("slow")
@Tag("gate")
final class PlainProgramTest {
  /** Leaves its cluster open, as a cluster that all test classes share is left. */
  static final class Program {
    public static void main(String[] args) {
      ConclaveCluster cluster = ConclaveCluster.start(1);
      cluster.member(0).kill();
      cluster.member(0).restart();
      System.err.print(cluster.log());
    }
  }

  /** With these properties, LevelDB and Netty find no native library that they can load. */
  @Test
  void startsWithoutNativeLibrariesAndLeavesNothingBehind(@TempDir Path directory)
      throws Exception {
    Path temporary = Files.createDirectory(directory.resolve("with space"));
    Path errors = directory.resolve("errors");
    Process program =
        TestProcess.builder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Dos.name=Mac OS X",
                "-Dos.arch=aarch64",
                "-Dconfig.resource=of-the-application.conf",
                "-Djava.io.tmpdir=" + temporary,
                "-classpath",
                codeOf(ConclaveCluster.class) + File.pathSeparator + codeOf(Program.class),
                Program.class.getName())
            .redirectError(errors.toFile())
            .redirectOutput(directory.resolve("output").toFile())
            .start();
    try {
      assertTrue(program.waitFor(3, TimeUnit.MINUTES), "the JVM does not end");
    } finally {
      program.destroyForcibly();
    }
    String log = Files.readString(errors);
    assertEquals(0, program.exitValue(), log);
    assertEquals("", Files.readString(directory.resolve("output")));
    assertTrue(log.contains("using its Java port"), log);
    assertTrue(log.contains("recovered the journal"), log);
    try (Stream<Path> left = Files.list(temporary)) {
      assertEquals(List.of(), left.toList());
    }
  }

  private static Path codeOf(Class<?> type) throws Exception {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
  }
}
