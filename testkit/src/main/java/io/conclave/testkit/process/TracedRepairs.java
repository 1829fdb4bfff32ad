package io.conclave.testkit.process;

import io.conclave.metrics.RepairTrace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the {@link RepairTrace} of a member's process, and passes it on to the trace of this
 * process, where a test finds it. Thread-safe.
 */
final class TracedRepairs {
  private final Path file;
  private final List<String> seen = new ArrayList<>();
  private int linesRead;

  /** Skips the lines of an earlier member that has used the same file. */
  TracedRepairs(Path file) {
    this.file = file.toAbsolutePath();
    this.linesRead = lines().size();
  }

  void attachTo(ProcessBuilder member) {
    member.environment().put(RepairTrace.VARIABLE, file.toString());
  }

  /** Passes on the lines that are new. */
  synchronized void relay() {
    List<String> lines = lines();
    for (String line : lines.stream().skip(linesRead).toList()) {
      seen.add(line);
      RepairTrace.write(line);
    }
    linesRead = lines.size();
  }

  synchronized List<String> all() {
    relay();
    return List.copyOf(seen);
  }

  private List<String> lines() {
    try {
      return Files.exists(file) ? Files.readAllLines(file) : List.of();
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
