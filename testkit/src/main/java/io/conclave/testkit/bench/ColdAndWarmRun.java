package io.conclave.testkit.bench;

import io.conclave.testkit.bench.page.Origin;
import io.conclave.testkit.bench.page.Table;
import io.conclave.testkit.process.MemberProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Measures the same loads on new servers, and again once the JVMs' compilers have little left to
 * do.
 */
final class ColdAndWarmRun {
  private static final int COLD_MILLIS = 10_000;
  private static final int WARM_UP_MILLIS = 4000;
  private static final int WARM_UPS_MAX = 60;
  private static final int ROUNDS = 4;
  private static final int ROUND_MILLIS = 1500;

  /**
   * The time in which a cold JVM finishes its queued compilations, before the next server's turn.
   */
  private static final int REST_MILLIS = 3000;

  private final Servers servers;
  private final Scale scale;
  private final List<Cluster> clusters;
  private final Samples rates = new Samples();
  private final Samples coldRates = new Samples();
  private final Samples costs = new Samples();

  /** Generates a load for some time. */
  interface Generator {
    LoadResult run(Duration length) throws IOException, InterruptedException;
  }

  /**
   * A row of the table, which has further rows if each response is one write whose costs matter.
   */
  record Load(String figure, boolean countsWrites, Generator generator) {}

  /** The servers of one side. Its {@code cleanUp} follows each turn, and is not measured. */
  record Cluster(Side side, List<MemberProcess> members, List<Load> loads, Tasks.Task cleanUp) {}

  private record Turn(LoadResult result, ThreadTimes used) {}

  /** Takes the new clusters in the order of {@link Side#ALL}. */
  ColdAndWarmRun(Servers servers, Scale scale, List<Cluster> clusters) {
    this.servers = servers;
    this.scale = scale;
    this.clusters = List.copyOf(clusters);
  }

  Table measure(Origin origin) throws IOException, InterruptedException {
    measureCold();
    warmUp();
    for (int round = 0; round < scale.count(ROUNDS); round++) {
      for (Cluster cluster : round % 2 == 0 ? clusters : clusters.reversed()) {
        for (Load load : cluster.loads()) {
          measureWarm(cluster, load);
        }
      }
    }
    for (Cluster cluster : clusters) {
      for (Load load : cluster.loads()) {
        if (load.countsWrites()) {
          count(cluster, load);
        }
      }
    }
    return new Table(
        origin,
        "The rows are [warm](#cold-and-warm) unless they say otherwise.",
        Stream.of(rates, coldRates, costs).flatMap(samples -> samples.rows().stream()).toList());
  }

  private void measureCold() throws IOException, InterruptedException {
    Cluster etcd = clusters.get(Side.ALL.indexOf(Side.ETCD));
    for (Load load : etcd.loads()) {
      turn(etcd, load, COLD_MILLIS); // This compiles the client's code. etcd has no compiler.
    }
    for (Cluster cluster : clusters.reversed()) {
      for (Load load : cluster.loads()) {
        coldRates.rate(
            load.figure() + ", cold",
            cluster.side(),
            turn(cluster, load, COLD_MILLIS).result().perSecond());
      }
      Thread.sleep(scale.millis(REST_MILLIS));
    }
  }

  /** Gives both JVMs the same turns, until both are warm under every load. */
  private void warmUp() throws IOException, InterruptedException {
    for (int round = 0; round < WARM_UPS_MAX; round++) {
      boolean warm = true;
      for (Cluster cluster : clusters) {
        if (cluster.side() != Side.ETCD) {
          for (Load load : cluster.loads()) {
            warm &= turn(cluster, load, WARM_UP_MILLIS).used().isWarm();
          }
        }
      }
      if (warm || scale == Scale.SMOKE) {
        return;
      }
    }
    throw new IOException(
        "The compilers still take a tenth of the CPU time after "
            + WARM_UPS_MAX
            + " turns. Repeat the section on an idle machine.");
  }

  private void measureWarm(Cluster cluster, Load load) throws IOException, InterruptedException {
    Turn turn = turn(cluster, load, ROUND_MILLIS);
    Side side = cluster.side();
    String figure = load.figure();
    rates.rate(figure, side, turn.result().perSecond());
    if (turn.result().steady().count() > 0) {
      costs.cost(figure + ": p99, ms", side, turn.result().steady().nanosAt(0.99) / 1e6);
    }
    if (side != Side.ETCD) {
      costs.cost(figure + ": compilers, % of CPU time", side, 100 * turn.used().compilerShare());
    }
    if (load.countsWrites()) {
      long writes = turn.result().responses();
      costs.cost(figure + ": CPU per write, µs", side, turn.used().nanos() / 1e3 / writes);
      costs.cost(figure + ": context switches per write", side, turn.used().switches() / writes);
    }
  }

  private void count(Cluster cluster, Load load) throws IOException, InterruptedException {
    Side side = cluster.side();
    var counts =
        WriteCounts.during(
            () -> run(cluster, load, 2 * ROUND_MILLIS), servers, side, cluster.members());
    costs.cost(load.figure() + ": syncs per write", side, counts.syncs());
    costs.cost(load.figure() + ": sends per write", side, counts.sends());
    costs.cost(load.figure() + ": allocated per write, KB", side, counts.allocatedBytes() / 1000);
  }

  private Turn turn(Cluster cluster, Load load, int millis)
      throws IOException, InterruptedException {
    ThreadTimes before = ThreadTimes.of(cluster.members());
    LoadResult result = run(cluster, load, millis);
    ThreadTimes used = ThreadTimes.of(cluster.members()).since(before);
    System.err.printf(
        Locale.ROOT,
        "%s, %s: %.0f, compilers %.0f %%%n",
        cluster.side(),
        load.figure(),
        result.perSecond(),
        100 * used.compilerShare());
    cluster.cleanUp().run();
    return new Turn(result, used);
  }

  private LoadResult run(Cluster cluster, Load load, int millis)
      throws IOException, InterruptedException {
    return load.generator().run(scale.millis(millis)).requireSuccess(cluster.side().name());
  }
}
