package io.conclave.testkit.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Updates objects at a fixed rate, and measures each latency from the time when the update was due.
 * A closed loop would hide a stall, because it sends nothing while the server stands still.
 */
final class PacedUpdates {
  private static final int WRITERS = 16;
  private static final long INTERVAL_NANOS = Duration.ofMillis(5).toNanos();

  private final KubernetesClient client;
  private final int[] objects;
  private final long begun = System.nanoTime();

  /** The latency of each update by its due time. All times are nanoseconds since the start. */
  private final Map<Long, Long> latencies = new ConcurrentHashMap<>();

  private volatile long end = Long.MAX_VALUE;

  /**
   * @param objects the numbers of the objects to update, at least one for each writer
   */
  PacedUpdates(KubernetesClient client, int[] objects) {
    this.client = client;
    this.objects = objects.clone();
  }

  /** Returns the time since the start. */
  long nanos() {
    return System.nanoTime() - begun;
  }

  /** Sends updates while {@code other} runs, and then those that are overdue. */
  void runDuring(Tasks.Task other) throws IOException, InterruptedException {
    List<Tasks.Task> tasks = new ArrayList<>();
    IntStream.range(0, WRITERS).forEach(writer -> tasks.add(() -> write(writer)));
    tasks.add(
        () -> {
          other.run();
          end = nanos();
        });
    Tasks.runAll(tasks);
  }

  private void write(int writer) throws IOException, InterruptedException {
    SplittableRandom random = new SplittableRandom(writer);
    for (long due = writer * INTERVAL_NANOS; due < end; due += WRITERS * INTERVAL_NANOS) {
      TimeUnit.NANOSECONDS.sleep(due - nanos());
      client.update(objects[random.nextInt(objects.length / WRITERS) * WRITERS + writer]);
      latencies.put(due, nanos() - due);
    }
  }

  /** Returns the latencies of the updates that were due until a value of {@link #nanos}. */
  LatencyRecorder until(long nanos) {
    LatencyRecorder recorder = new LatencyRecorder();
    latencies.forEach(
        (due, latency) -> {
          if (due <= nanos) {
            recorder.record(latency);
          }
        });
    return recorder;
  }
}
