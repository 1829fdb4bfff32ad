package io.conclave.testkit.faults;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;

/** Tests what a cluster of Conclave says during one fault, and after it. */
record VerdictCheck(HostedCluster cluster, Row row, List<Host> hit) {
  private static final int OBSERVATIONS_MAX = 3;
  private static final int DISCARDED_MAX = 7;
  private static final Duration WRITE_WITHIN = Duration.ofSeconds(20);
  private static final Duration HEALTHY_WITHIN = Duration.ofMinutes(1);

  /**
   * Observes again only if the truth may have changed meanwhile, through chance or an election. If
   * the effect comes and goes, a disagreement does not count when the observation spans a change.
   */
  List<String> duringFault(Map<Host, Client> clients, long recentTerm)
      throws InterruptedException, ExecutionException {
    boolean varies =
        row.kind() == Row.Kind.INTERMITTENT
            || row.kind() == Row.Kind.FLAPPING
            || (row.kind() == Row.Kind.TOLERATED && !hit.isEmpty());
    int counted = 0;
    int discarded = 0;
    while (true) {
      Observation seen = Observation.of(cluster, clients);
      List<String> violations = Verdicts.violations(seen, row, hit);
      System.out.println(
          row.name() + ": " + seen.doctor() + " " + seen.alerts() + " " + violations);
      if (violations.isEmpty() || (!varies && cluster.term() == recentTerm)) {
        return violations;
      }
      if (row.kind() == Row.Kind.INTERMITTENT && discarded < DISCARDED_MAX && seen.spansChange()) {
        discarded++;
        System.out.println(row.name() + ": the state changed during that observation");
      } else if (++counted == OBSERVATIONS_MAX) {
        return violations;
      }
      Thread.sleep(1000);
    }
  }

  /** By the end of a fault that the members overcome, they must all serve. */
  List<String> ofTolerance() {
    return cluster.hosts().stream()
        .filter(host -> row.kind() == Row.Kind.TOLERATED && !Client.writesAt(host))
        .map(host -> host.name() + " does not overcome the fault")
        .toList();
  }

  /** Stops as many members as may fail, sound ones and the leader first, and then writes. */
  List<String> ofMargin() throws IOException, InterruptedException {
    Statement doctor = Statement.ofDoctor(cluster);
    List<Host> order =
        cluster.leaderFirst().stream().sorted(Comparator.comparing(hit::contains)).toList();
    List<Host> stopped = order.subList(0, doctor.mayFail());
    if (stopped.isEmpty()) {
      return List.of();
    }
    cluster.freezeOnly(stopped);
    long deadline = System.nanoTime() + WRITE_WITHIN.toNanos();
    try {
      while (order.stream().skip(stopped.size()).noneMatch(Client::writesAt)) {
        if (System.nanoTime() - deadline > 0) {
          return List.of(
              "no write commits without "
                  + stopped.stream().map(Host::name).toList()
                  + ", but doctor said: "
                  + doctor);
        }
        Thread.sleep(100);
      }
      return List.of();
    } finally {
      cluster.freezeOnly(List.of());
    }
  }

  List<String> afterFault(long healedNanos)
      throws IOException, InterruptedException, ExecutionException {
    while (true) {
      boolean isLate = System.nanoTime() - healedNanos > HEALTHY_WITHIN.toNanos();
      if (isLate
          || cluster.hosts().stream().map(Statement::ofPage).allMatch(Statement::isHealthy)) {
        try (var load = new Load(cluster.hosts())) {
          List<String> violations =
              Verdicts.violations(
                  Observation.of(cluster, load.clients), Row.named("no-fault"), List.of());
          if (isLate || violations.isEmpty()) {
            return violations.stream().map("a minute after the fault, "::concat).toList();
          }
        }
      }
      Thread.sleep(500);
    }
  }
}
