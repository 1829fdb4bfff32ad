package io.conclave.testkit.golden;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;

/** Replays the recordings four at a time, because they mostly wait, and makes a test of each. */
final class ParallelReplays {
  static final Path RECORDINGS = Path.of("src/test/resources/golden");

  private static final int AT_ONCE = 4;

  /** The shortest timeout that a request meets in a member or in Pekko's server. */
  private static final Duration SHORTEST_TIMEOUT = Duration.ofSeconds(5);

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
        Future<ReplayResult> result =
            threads.submit(() -> undisturbed(replay, path, System::nanoTime));
        tests.add(DynamicTest.dynamicTest(name, () -> assertMatches(result)));
      }
    }
    return tests.stream().onClose(threads::shutdownNow);
  }

  /**
   * Replays a recording, and repeats that once if it had a mismatch while this JVM stood still for
   * as long as a timeout. The server then rightly fails the requests that were under way.
   */
  static ReplayResult undisturbed(Replay replay, Path recording, LongSupplier nanos)
      throws Exception {
    try (var standstills = new Standstills(nanos)) {
      ReplayResult result = replay.of(recording);
      Duration longest = standstills.longest();
      if (result.mismatches().isEmpty() || longest.compareTo(SHORTEST_TIMEOUT) < 0) {
        return result;
      }
      System.err.printf(
          "The JVM stood still for %d s, so this replay is repeated: %s%n",
          longest.toSeconds(), result.describe());
    }
    return replay.of(recording);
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
