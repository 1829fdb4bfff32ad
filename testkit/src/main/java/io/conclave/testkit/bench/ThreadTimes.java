package io.conclave.testkit.bench;

import io.conclave.testkit.process.MemberProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The CPU time and the context switches of the threads of some servers, by their directories in
 * {@code /proc}.
 */
record ThreadTimes(Map<Path, Usage> threads) {
  /** A server is warm if its compilers take less than this share of its CPU time. */
  private static final double WARM_SHARE = 0.1;

  /** The CPU time and the number of context switches of one thread. */
  record Usage(String name, long nanos, long switches) {}

  static ThreadTimes of(List<MemberProcess> members) throws IOException {
    Map<Path, Usage> threads = new HashMap<>();
    for (MemberProcess member : members) {
      member.requireAlive();
      try (Stream<Path> tasks = Files.list(Path.of("/proc", Long.toString(member.pid()), "task"))) {
        tasks.forEach(task -> read(task).ifPresent(usage -> threads.put(task, usage)));
      }
    }
    if (threads.isEmpty()) {
      throw new IOException(
          "This kernel does not report the times of threads. Use one with CONFIG_SCHED_INFO.");
    }
    return new ThreadTimes(threads);
  }

  private static Optional<Usage> read(Path task) {
    try {
      String[] fields = Files.readString(task.resolve("schedstat")).strip().split(" ", -1);
      return Optional.of(
          new Usage(
              Files.readString(task.resolve("comm")),
              Long.parseLong(fields[0]),
              Long.parseLong(fields[2])));
    } catch (IOException ended) {
      return Optional.empty();
    }
  }

  /** Returns the use since an earlier reading, without the threads that have ended meanwhile. */
  ThreadTimes since(ThreadTimes earlier) {
    Map<Path, Usage> used = new HashMap<>();
    threads.forEach((task, now) -> {
      Usage before = earlier.threads.getOrDefault(task, new Usage(now.name(), 0, 0));
      used.put(
          task,
          new Usage(now.name(), now.nanos() - before.nanos(), now.switches() - before.switches()));
    });
    return new ThreadTimes(used);
  }

  double nanos() {
    return threads.values().stream().mapToDouble(Usage::nanos).sum();
  }

  double switches() {
    return threads.values().stream().mapToDouble(Usage::switches).sum();
  }

  double compilerShare() {
    // Linux cuts "C2 CompilerThread0" to 15 characters.
    return threads.values().stream()
            .filter(thread -> thread.name().contains(" CompilerThre"))
            .mapToDouble(Usage::nanos)
            .sum()
        / nanos();
  }

  boolean isWarm() {
    return compilerShare() < WARM_SHARE;
  }
}
