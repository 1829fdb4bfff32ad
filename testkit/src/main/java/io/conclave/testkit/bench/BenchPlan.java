package io.conclave.testkit.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The validated parameters of a benchmark run.
 *
 * @param targets one endpoint, or up to three to compare
 * @param rows the measurements to make, in order
 * @param rounds number of measurements per target and row; the targets alternate
 * @param round duration of one measurement
 * @param warmUp duration of the load before the first measurement of a row, on each target
 * @param timeout time after which a request counts as failed
 * @param keys number of keys
 * @param valueBytes length of each value
 * @param writePercent share of writes in the mixed workload
 * @param threads number of client threads that share the connections
 * @param seed seed of the random choice of keys
 */
record BenchPlan(
    List<Target> targets,
    List<Row> rows,
    int rounds,
    Duration round,
    Duration warmUp,
    Duration timeout,
    int keys,
    int valueBytes,
    int writePercent,
    int threads,
    long seed) {
  /** Largest v3 value that fits into one frame together with its key and the message overhead. */
  private static final int V3_VALUE_BYTES_MAX = GrpcCalls.FRAME_BYTES_MAX - 384;

  /**
   * Checks all limits at once.
   *
   * @throws IllegalArgumentException naming every value that is out of range
   */
  BenchPlan {
    targets = List.copyOf(targets);
    rows = List.copyOf(rows);
    List<String> problems = new ArrayList<>();
    within(problems, "targets", targets.size(), 1, 3);
    within(problems, "rows", rows.size(), 1, 100);
    within(problems, "--rounds", rounds, 1, 100);
    within(problems, "--seconds", Math.ceilDiv(round.toMillis(), 1000), 1, 600);
    within(problems, "--warmup", warmUp.toSeconds(), 0, 600);
    within(problems, "--timeout", timeout.toSeconds(), 1, 60);
    within(problems, "--keys", keys, 1, 1_000_000);
    within(problems, "--value-bytes", valueBytes, 1, 1024 * 1024);
    within(problems, "keys times value bytes", (long) keys * valueBytes, 1, 256L * 1024 * 1024);
    within(problems, "--write-percent", writePercent, 0, 100);
    within(problems, "--threads", threads, 1, 16);
    if (usesV3(rows)) {
      within(problems, "--value-bytes of v3 workloads", valueBytes, 1, V3_VALUE_BYTES_MAX);
      if (targets.stream().anyMatch(target -> !target.credentials().isEmpty())) {
        problems.add("v3 workloads don't log in: leave out USER:PASSWORD@");
      }
    }
    for (Row row : rows) {
      within(problems, "connections", row.connections(), 1, 10_000);
    }
    refuse(problems);
  }

  boolean usesV2() {
    return rows.stream().anyMatch(row -> !row.workload().isV3());
  }

  boolean renewsLeases() {
    return rows.stream().anyMatch(row -> row.workload() == Workload.V3_KEEP_ALIVE);
  }

  boolean usesV3() {
    return usesV3(rows);
  }

  /** Returns the total duration of the load, without creating the keys and connecting. */
  Duration expected() {
    return warmUp
        .plus(round.multipliedBy(rounds))
        .multipliedBy((long) rows.size() * targets.size());
  }

  private static boolean usesV3(List<Row> rows) {
    return rows.stream().anyMatch(row -> row.workload().isV3());
  }

  static void within(List<String> problems, String name, long value, long min, long max) {
    if (value < min || value > max) {
      problems.add("%s must be %d to %d, not %d".formatted(name, min, max, value));
    }
  }

  /** Throws an {@link IllegalArgumentException} that names all problems, if there is one. */
  static void refuse(List<String> problems) {
    if (!problems.isEmpty()) {
      throw new IllegalArgumentException(String.join("; ", problems));
    }
  }
}
