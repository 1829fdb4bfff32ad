package io.conclave.testkit.bench;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Runs blocking tasks at the same time, each on its own thread. */
final class Tasks {
  interface Task {
    void run() throws IOException, InterruptedException;
  }

  private Tasks() {}

  /** Waits for all tasks. The first failure interrupts the others and is thrown. */
  static void runAll(List<Task> tasks) throws IOException, InterruptedException {
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      CompletionService<Void> ended = new ExecutorCompletionService<>(threads);
      for (Task task : tasks) {
        ended.submit(() -> {
          task.run();
          return null;
        });
      }
      try {
        for (int i = 0; i < tasks.size(); i++) {
          ended.take().get();
        }
      } catch (ExecutionException e) {
        if (e.getCause() instanceof IOException cause) {
          throw cause;
        }
        throw new IllegalStateException("a client thread failed", e.getCause());
      } finally {
        threads.shutdownNow();
      }
    }
  }
}
