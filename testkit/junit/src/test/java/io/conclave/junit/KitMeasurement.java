package io.conclave.junit;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Times the kit's operations in a new JVM, for {@code docs/reference/performance.md}. */
final class KitMeasurement {
  private static final int ROUNDS = 9;
  private static final int KEYS = 100;

  private final Map<String, List<Long>> millis = new LinkedHashMap<>();

  public static void main(String[] args) {
    var measurement = new KitMeasurement();
    measurement.time("first member of the JVM", () -> ConclaveCluster.start(1)).close();
    for (int round = 0; round < ROUNDS; round++) {
      measurement.time("further member", () -> ConclaveCluster.start(1)).close();
      measurement.useClusterOfThree();
    }
    System.out.println("| Operation | First time, ms | Median | Longest |\n|---|---:|---:|---:|");
    measurement.millis.forEach((name, all) -> {
      List<Long> sorted = all.stream().sorted().toList();
      System.out.printf(
          "| %s | %d | %d | %d |%n",
          name, all.getFirst(), sorted.get(sorted.size() / 2), sorted.getLast());
    });
  }

  private void useClusterOfThree() {
    ConclaveCluster cluster = time("further cluster of three", () -> ConclaveCluster.start(3));
    Member leader = cluster.leader();
    Http.lease(leader, 1, 60, "/lock");
    run("advanceTime", () -> cluster.advanceTime(Duration.ofMinutes(2)));
    Http.lease(leader, 2, 60, "/lock");
    for (int key = 0; key < KEYS; key++) {
      Http.set(leader, "/keys/" + key, "value=1");
    }
    run("reset of " + KEYS + " keys", cluster::reset);
    run(
        "kill and awaitLeader",
        () -> {
          leader.kill();
          cluster.awaitLeader();
        });
    run("restart", leader::restart);
    run("close", cluster::close);
  }

  private void run(String name, Runnable operation) {
    time(
        name,
        () -> {
          operation.run();
          return name;
        });
  }

  private <T> T time(String name, Supplier<T> operation) {
    long begun = System.nanoTime();
    T result = operation.get();
    long elapsed = Duration.ofNanos(System.nanoTime() - begun).toMillis();
    millis.computeIfAbsent(name, key -> new ArrayList<>()).add(elapsed);
    return result;
  }
}
