package io.conclave.repairs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Collects the repairs of the members that one test, one class or the whole run has started. A
 * member that outlives its scope reports to the enclosing one. Thread-safe.
 */
final class RepairScope {
  private final Optional<RepairScope> parent;
  private final List<String> expected = new ArrayList<>();
  private final List<String> lines = new ArrayList<>();

  /** The traces of child processes, each with the number of lines that were read. */
  private final Map<Path, Integer> files = new HashMap<>();

  private Optional<Path> ownFile = Optional.empty();
  private Optional<RepairScope> successor = Optional.empty();

  RepairScope(Optional<RepairScope> parent) {
    this.parent = parent;
  }

  synchronized void expect(List<String> beginnings) {
    expected.addAll(beginnings);
  }

  synchronized void add(String line) {
    successor.ifPresentOrElse(next -> next.add(line), () -> lines.add(line));
  }

  /** Returns the file to which child processes append their repairs. */
  synchronized Path file() {
    if (successor.isPresent()) {
      return successor.get().file();
    }
    if (ownFile.isEmpty()) {
      try {
        Path file = Files.createTempFile("conclave-repairs", ".txt");
        file.toFile().deleteOnExit();
        files.put(file, 0);
        ownFile = Optional.of(file);
      } catch (IOException failed) {
        throw new UncheckedIOException(failed);
      }
    }
    return ownFile.orElseThrow();
  }

  /** Ends the scope, and fails if it has a repair that it does not expect. */
  synchronized void end() throws IOException {
    for (Map.Entry<Path, Integer> file : files.entrySet()) {
      List<String> all = Files.readAllLines(file.getKey());
      lines.addAll(all.subList(file.getValue(), all.size()));
      file.setValue(all.size());
    }
    successor = parent;
    parent.ifPresent(next -> next.adopt(files));
    List<String> unexpected =
        lines.stream()
            .filter(line -> expected.stream().noneMatch(line::startsWith))
            .distinct()
            .toList();
    lines.clear();
    if (!unexpected.isEmpty()) {
      throw new AssertionError(
          "A member has repaired itself. Fix the cause, or add @ExpectsRepair if the test is the"
              + " cause:\n"
              + String.join("\n", unexpected));
    }
  }

  private synchronized void adopt(Map<Path, Integer> ofChild) {
    files.putAll(ofChild);
  }
}
