package io.conclave.testkit.torture;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The events that one watching client has received, and the index or revision at which it resumes.
 * Safe for any thread.
 */
final class WatchLog {
  private static final Duration CATCH_UP = Duration.ofSeconds(60);

  private final List<Run> runs = new ArrayList<>();
  private long next;
  private long moves;
  private boolean ended;

  /**
   * A sequence of events that must have no gap.
   *
   * @param from the first index that was requested
   * @param through the index up to which the member claims to have sent all events
   */
  record Run(long from, long through, List<KeyEvent> events) {
    boolean covers(long first, long last) {
      return from <= first && last <= through;
    }
  }

  WatchLog() {
    beginRun(1);
  }

  /** One line about these logs for the report. */
  static String summary(List<WatchLog> logs) {
    List<Run> all = runs(logs);
    return "%d events received, %d reconnections, %d times behind the history"
        .formatted(
            all.stream().mapToLong(run -> run.events().size()).sum(),
            logs.stream().mapToLong(WatchLog::moves).sum(),
            all.size() - logs.size());
  }

  static List<Run> runs(List<WatchLog> logs) {
    return logs.stream().flatMap(log -> log.runs().stream()).toList();
  }

  /**
   * Waits until all clients are past {@code index}.
   *
   * @return the violation, if a client does not get there
   */
  static Optional<String> awaitAll(List<WatchLog> logs, long index) throws InterruptedException {
    for (WatchLog log : logs) {
      if (!log.awaitPast(index)) {
        return Optional.of("a watch is at %d and does not reach %d".formatted(log.next(), index));
      }
    }
    return Optional.empty();
  }

  /** Writes one file for each log, named by {@code prefix} and a number. */
  static void save(List<WatchLog> logs, Path directory, String prefix) throws IOException {
    for (int number = 0; number < logs.size(); number++) {
      List<String> lines = new ArrayList<>();
      for (Run run : logs.get(number).runs()) {
        lines.add("from " + run.from());
        run.events().forEach(event -> lines.add(event.toString()));
      }
      Files.write(directory.resolve(prefix + number + ".txt"), lines);
    }
  }

  synchronized long next() {
    return next;
  }

  synchronized void add(KeyEvent event) {
    runs.getLast().events().add(event);
    advancePast(event.index());
  }

  /** The member has sent all events up to {@code index}. */
  synchronized void advancePast(long index) {
    next = Math.max(next, index + 1);
    Run run = runs.removeLast();
    runs.add(new Run(run.from(), next - 1, run.events()));
    notifyAll();
  }

  /** The history no longer has the next event, so the client continues at {@code from}. */
  synchronized void beginRun(long from) {
    runs.add(new Run(from, from - 1, new ArrayList<>()));
    next = from;
    notifyAll();
  }

  synchronized void countMove() {
    moves++;
  }

  /** Asks the client to stop. */
  synchronized void end() {
    ended = true;
    notifyAll();
  }

  synchronized boolean hasEnded() {
    return ended || Thread.currentThread().isInterrupted();
  }

  private synchronized List<Run> runs() {
    return runs.stream()
        .map(run -> new Run(run.from(), run.through(), List.copyOf(run.events())))
        .toList();
  }

  private synchronized long moves() {
    return moves;
  }

  private synchronized boolean awaitPast(long index) throws InterruptedException {
    long deadline = System.nanoTime() + CATCH_UP.toNanos();
    while (next <= index) {
      long leftMillis = (deadline - System.nanoTime()) / 1_000_000;
      if (leftMillis <= 0 || ended) {
        return false;
      }
      wait(leftMillis);
    }
    return true;
  }
}
