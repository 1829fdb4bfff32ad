package io.conclave.testkit.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * Updates objects at a fixed rate, and measures each latency from the time when the update was due.
 * A closed loop would hide a stall, because it sends nothing while the server stands still.
 */
final class PacedUpdates {
  private final KubernetesClient client;
  private final int[] objects;
  private final int writers;
  private final Pace pace;

  /** The latency of each update by its due time. All times are nanoseconds since the start. */
  private final Map<Long, Long> latencies = new ConcurrentHashMap<>();

  private volatile long end = Long.MAX_VALUE;

  /**
   * @param objects the numbers of the objects to update, at least one for each writer
   * @param writers the most updates that are open at once
   */
  PacedUpdates(KubernetesClient client, int[] objects, int perSecond, int writers) {
    this.writers = writers;
    this.pace = new Pace(perSecond, writers);
    this.client = client;
    this.objects = objects.clone();
  }

  /** Returns the time since the start. */
  long nanos() {
    return pace.nanos();
  }

  /** Sends updates while {@code other} runs, and then those that are overdue. */
  void runDuring(Tasks.Task other) throws IOException, InterruptedException {
    List<Tasks.Task> tasks = new ArrayList<>();
    IntStream.range(0, writers).forEach(writer -> tasks.add(() -> write(writer)));
    tasks.add(() -> {
      other.run();
      end = nanos();
    });
    Tasks.runAll(tasks);
  }

  private void write(int writer) throws IOException, InterruptedException {
    SplittableRandom random = new SplittableRandom(writer);
    pace.send(
        writer,
        number -> pace.due(number) < end,
        number -> {
          client.update(objects[random.nextInt(objects.length / writers) * writers + writer]);
          latencies.put(pace.due(number), nanos() - pace.due(number));
        });
  }

  /** Returns the number of updates that took longer than {@code limit}. */
  long slowerThan(Duration limit) {
    return latencies.values().stream().filter(nanos -> nanos > limit.toNanos()).count();
  }

  /** Returns the latencies of the updates that were due until a value of {@link #nanos}. */
  LatencyRecorder until(long nanos) {
    LatencyRecorder recorder = new LatencyRecorder();
    latencies.forEach((due, latency) -> {
      if (due <= nanos) {
        recorder.record(latency);
      }
    });
    return recorder;
  }
}
