package io.conclave.testkit.faults;

import io.conclave.json.JsonMappers;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.Polling;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/**
 * The process that takes one cluster through some rows. {@link FaultTable} starts it in isolation.
 */
public final class RowRun {
  private static final int JUDGED_AT_SECONDS = 15;
  private static final int STEADY_SECONDS = 20;
  private static final int FAULT_SECONDS = 30;

  private final HostedCluster cluster;
  private final boolean checks;

  /**
   * The work of one process.
   *
   * @param checks whether the verdicts are tested, which etcd does not have
   */
  record Plan(LaunchCommand server, int members, boolean checks, List<String> rows) {
    static final String FILE = "plan.json";
  }

  private RowRun(HostedCluster cluster, boolean checks) {
    this.cluster = cluster;
    this.checks = checks;
  }

  /** Follows the plan in the given directory, and writes the result of each row beside it. */
  public static void main(String[] arguments) throws Exception {
    Path home = Path.of(arguments[0]);
    var json = JsonMappers.create();
    Plan plan = json.readValue(home.resolve(Plan.FILE).toFile(), Plan.class);
    try (var cluster = new HostedCluster(plan.server, plan.members, home)) {
      var run = new RowRun(cluster, plan.checks);
      cluster.startAndAwaitService();
      try (var warmUp = new Load(cluster.hosts())) {
        warmUp.steadyUntil(plan.checks ? 5 : FAULT_SECONDS);
      }
      if (plan.checks) {
        Alerts.firing(cluster); // The first scrape would overload the first row.
      }
      long electedTerm = cluster.term();
      for (String row : plan.rows) {
        if (!plan.checks) {
          cluster.endStalls();
        }
        if (cluster.term() != electedTerm) {
          run.forceElection();
          electedTerm = cluster.term();
        }
        RowResult result = run.play(Row.named(row));
        System.out.println(result);
        json.writeValue(home.resolve(row + ".json").toFile(), result);
      }
    }
  }

  /** A leader that an earlier row's hand-over has chosen would be reluctant to hand over again. */
  private void forceElection() throws Exception {
    List<Host> hosts = cluster.leaderFirst();
    cluster.freezeOnly(hosts.subList(0, 1));
    Polling.await(() -> "an election", () -> hosts.stream().skip(1).anyMatch(HostedCluster::leads));
    cluster.freezeOnly(List.of());
    cluster.startAndAwaitService();
  }

  private RowResult play(Row row) throws Exception {
    List<Host> hit = row.place().among(cluster.leaderFirst());
    var check = new VerdictCheck(cluster, row, hit);
    List<String> violations = new ArrayList<>();
    long firstTerm = cluster.term();
    List<Load.Call> calls;
    var isObserving = new AtomicBoolean();
    try (var load = new Load(cluster.hosts());
        var threads = Executors.newSingleThreadExecutor()) {
      Future<List<Load.Call>> ended =
          threads.submit(() -> {
            load.steadyUntil(STEADY_SECONDS);
            load.pausingWhile(() -> load.seconds() < FAULT_SECONDS || isObserving.get());
            return load.end();
          });
      row.injection().inject(cluster, hit);
      if (checks) {
        Thread.sleep(Duration.ofSeconds(JUDGED_AT_SECONDS - 3));
        long recentTerm = cluster.term();
        Thread.sleep(Duration.ofSeconds(3));
        isObserving.set(true);
        try {
          violations.addAll(check.duringFault(load.clients, recentTerm));
        } finally {
          isObserving.set(false);
        }
      }
      calls = ended.get();
    }
    long newTerms = Math.max(0, cluster.term() - firstTerm);
    if (checks) {
      cluster.hosts().forEach(host -> cluster.member(host).requireAlive());
      violations.addAll(check.ofTolerance());
      violations.addAll(check.ofMargin());
    }
    cluster.heal();
    long healedNanos = System.nanoTime();
    cluster.startAndAwaitService();
    double recoverySeconds = (System.nanoTime() - healedNanos) / 1e9;
    if (checks) {
      violations.addAll(check.afterFault(healedNanos));
      cluster.hosts().forEach(host -> violations.addAll(cluster.member(host).repairs()));
    }
    return new RowResult(
        row.name(),
        calls.stream().filter(call -> !call.succeeded()).count(),
        p90(calls, call -> call.isPut() && !hit.contains(call.host())),
        p90(calls, call -> call.isPut() && hit.contains(call.host())),
        p90(calls, call -> !call.isPut()),
        newTerms,
        outageSeconds(calls),
        recoverySeconds,
        violations);
  }

  private static double p90(List<Load.Call> calls, Predicate<Load.Call> chosen) {
    double[] millis =
        calls.stream()
            .filter(call -> call.begun() >= JUDGED_AT_SECONDS)
            .filter(chosen)
            .mapToDouble(Load.Call::millis)
            .sorted()
            .toArray();
    return millis.length == 0 ? Double.NaN : millis[millis.length * 9 / 10];
  }

  private static double outageSeconds(List<Load.Call> calls) {
    double[] ends =
        DoubleStream.concat(
                DoubleStream.of(0, STEADY_SECONDS),
                calls.stream()
                    .filter(call -> call.isPut() && call.succeeded())
                    .mapToDouble(Load.Call::ended)
                    .filter(end -> end < STEADY_SECONDS))
            .sorted()
            .toArray();
    return IntStream.range(1, ends.length)
        .mapToDouble(i -> ends[i] - ends[i - 1])
        .max()
        .orElseThrow();
  }
}
