package io.conclave.testkit.golden;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;

/** Replays the recordings four at a time, because they mostly wait, and makes a test of each. */
final class ParallelReplays {
  static final Path RECORDINGS = Path.of("src/test/resources/golden");

  private static final int AT_ONCE = 4;

  private ParallelReplays() {}

  /** Replays one recording against a server of its own. */
  interface Replay {
    ReplayResult of(Path recording) throws Exception;
  }

  /**
   * Starts the replays of the recordings that match the system property {@code
   * conclave.replay.only}.
   *
   * @param omitted the names of recordings that are not replayed
   */
  static Stream<DynamicTest> start(Set<String> omitted, Replay replay) throws IOException {
    String only = System.getProperty("conclave.replay.only", ".*");
    ExecutorService threads = Executors.newFixedThreadPool(AT_ONCE);
    List<DynamicTest> tests = new ArrayList<>();
    for (Path path : files()) {
      String name = path.getFileName().toString().replace(".jsonl", "");
      if (name.matches(only) && !omitted.contains(name)) {
        Future<ReplayResult> result = threads.submit(() -> replay.of(path));
        tests.add(DynamicTest.dynamicTest(name, () -> assertMatches(result)));
      }
    }
    return tests.stream().onClose(threads::shutdownNow);
  }

  private static void assertMatches(Future<ReplayResult> replayed)
      throws InterruptedException, ExecutionException {
    ReplayResult result = replayed.get();
    assertEquals(List.of(), result.mismatches(), result::describe);
  }

  /**
   * Returns the recordings in reverse order, so that the slowest, which are late in the alphabet,
   * start first.
   */
  private static List<Path> files() throws IOException {
    try (Stream<Path> files = Files.list(RECORDINGS)) {
      return files
          .filter(file -> file.toString().endsWith(".jsonl"))
          .sorted(Comparator.reverseOrder())
          .toList();
    }
  }
}
