package io.conclave.testkit.soak;

import io.conclave.testkit.process.ProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs other programs, with their output in a file. */
final class Programs {
  private Programs() {}

  static Process start(List<String> command, Path output) throws IOException {
    var builder = new ProcessBuilder(command);
    builder.environment().remove("JAVA_OPTS"); // Those are the options of this program.
    return builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
  }

  /** Runs a program to its end, and fails if the program does. */
  static void run(List<String> command, Path output) throws IOException, InterruptedException {
    Process process = start(command, output);
    try {
      if (!process.waitFor(ProcessCluster.PATIENCE.toSeconds(), TimeUnit.SECONDS)
          || process.exitValue() != 0) {
        throw new IOException(String.join(" ", command) + " failed: " + Files.readString(output));
      }
    } finally {
      process.destroyForcibly();
    }
  }
}
