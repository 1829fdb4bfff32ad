package io.conclave.testkit.faults;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs shell scripts in one directory.
 *
 * @param runner the words that run a command in other namespaces
 */
record Shell(Path directory, List<String> runner) {
  Shell(Path directory) {
    this(directory, List.of());
  }

  /** Returns the output of a script, whose commands must all succeed. */
  String run(String script, String... arguments) throws IOException, InterruptedException {
    Process process = start(script, arguments);
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(script + "\nfailed: " + output);
    }
    return output;
  }

  /** Starts a script. Its input ends when this process does. */
  Process start(String script, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(runner);
    command.addAll(List.of("sh", "-ec", script, "sh"));
    command.addAll(List.of(arguments));
    var builder = new ProcessBuilder(command).directory(directory.toFile());
    builder
        .environment()
        .keySet()
        .removeIf(name ->
            name.startsWith("ETCDCTL_")
                || name.equals("JAVA_OPTS")
                || name.matches("(?i).*_proxy"));
    return builder.redirectErrorStream(true).start();
  }
}
