package io.conclave.testkit.torture;

import io.conclave.testkit.process.ProcessCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Saves thread dumps of all members, for diagnosing a stuck cluster. */
final class ThreadDumps {
  private static final int DUMP_SECONDS = 20;

  private ThreadDumps() {}

  /** Writes one file for each running member. */
  static void save(TortureCluster cluster, Path directory)
      throws IOException, InterruptedException {
    for (int member = 0; member < cluster.size(); member++) {
      if (cluster.isRunning(member)) {
        Path file = directory.resolve("threads-" + ProcessCluster.name(member) + ".txt");
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        Process dump =
            new ProcessBuilder(jcmd, Long.toString(cluster.pid(member)), "Thread.print")
                .redirectErrorStream(true)
                .redirectOutput(file.toFile())
                .start();
        if (!dump.waitFor(DUMP_SECONDS, TimeUnit.SECONDS)) {
          dump.destroyForcibly();
        }
      }
    }
  }
}
