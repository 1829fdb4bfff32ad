package io.conclave.testkit.bench;

import io.conclave.testkit.process.ServerUsage;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Sends the requests of several clusters in turns, so that all meet the same noise, and compares
 * their costs.
 */
final class EverydayRun {
  private static final int MIB = 1 << 20;

  private final List<EverydayCluster> clusters;
  private final Consumer<String> progress;
  private final boolean compacts;
  private final Map<String, List<Double>> figures = new LinkedHashMap<>();

  /** Measures one figure of the cluster with the given index. */
  private interface Probe {
    double of(int side) throws IOException, InterruptedException;
  }

  EverydayRun(List<EverydayCluster> clusters, boolean compacts, Consumer<String> progress) {
    this.clusters = List.copyOf(clusters);
    this.compacts = compacts;
    this.progress = progress;
  }

  /**
   * Starts the clusters, lets them idle, and sends the load.
   *
   * @param minute the length of a phase, which only a smoke test shortens
   * @return the values of each figure, in the order of the clusters
   */
  Map<String, List<Double>> run(int minutes, Duration minute, int rate)
      throws IOException, InterruptedException {
    start();
    Thread.sleep(minute.dividedBy(6));
    measure("idle", minute.dividedBy(2), 0);
    for (int number = 1; number <= minutes; number++) {
      measure("minute " + number, minute, rate);
    }
    return figures;
  }

  private void start() throws IOException, InterruptedException {
    List<EverydayCluster.Start> starts = new ArrayList<>();
    for (EverydayCluster cluster : clusters) {
      starts.add(cluster.start());
    }
    add("start: CPU seconds", side -> starts.get(side).processorSeconds());
    add("start: first transaction, ms", side -> starts.get(side).transactionNanos() / 1e6);
  }

  /** Measures a phase with {@code rate} puts a second, which may be 0. */
  private void measure(String phase, Duration length, int rate)
      throws IOException, InterruptedException {
    double[] before = new double[clusters.size()];
    List<LatencyRecorder> puts = clusters.stream().map(cluster -> new LatencyRecorder()).toList();
    // Each cluster has its own thread, so that a slow one does not lower the rate of the others.
    List<Tasks.Task> clients = new ArrayList<>();
    var pace = new Pace(clusters.size() * rate, clusters.size());
    long turns = clusters.size() * (length.toMillis() * rate / 1000);
    for (int each = 0; each < clusters.size(); each++) {
      int side = each;
      before[side] = processorSeconds(side);
      clients.add(() -> {
        if (compacts && rate > 0) {
          clusters.get(side).compact();
        }
        pace.send(
            side,
            turn -> turn < turns,
            turn -> puts.get(side).record(clusters.get(side).putAndRead()));
      });
    }
    Tasks.runAll(clients);
    TimeUnit.NANOSECONDS.sleep(length.toNanos() - pace.nanos());
    double seconds = pace.nanos() / 1e9;
    add(
        phase + ": CPU, % of a core",
        side -> 100 * (processorSeconds(side) - before[side]) / seconds);
    add(
        phase + ": resident MiB",
        side -> clusters.get(side).mean(ServerUsage::residentBytes) / MIB);
    add(
        phase + ": the same without mapped files",
        side -> clusters.get(side).mean(ServerUsage::anonymousBytes) / MIB);
    if (rate > 0) {
      add(phase + ": puts a second", side -> puts.get(side).count() / seconds);
      add(phase + ": median put, ms", side -> puts.get(side).nanosAt(0.5) / 1e6);
      add(phase + ": p99 of a put, ms", side -> puts.get(side).nanosAt(0.99) / 1e6);
    }
  }

  private double processorSeconds(int side) throws IOException {
    return clusters.get(side).mean(ServerUsage::processorSeconds);
  }

  private void add(String figure, Probe probe) throws IOException, InterruptedException {
    List<Double> values = new ArrayList<>();
    var line = new StringBuilder(figure);
    for (int side = 0; side < clusters.size(); side++) {
      values.add(probe.of(side));
      line.append(Report.ifKnown("  %.1f", values.getLast()));
    }
    figures.put(figure, values);
    progress.accept(line.toString());
  }
}
