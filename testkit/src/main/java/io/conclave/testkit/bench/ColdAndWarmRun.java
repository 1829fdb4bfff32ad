package io.conclave.testkit.bench;

import io.conclave.testkit.bench.Samples.Turn;
import io.conclave.testkit.bench.page.Comparison;
import io.conclave.testkit.bench.page.Origin;
import io.conclave.testkit.bench.page.Table;
import io.conclave.testkit.process.MemberProcess;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/**
 * Measures the same loads on new servers, and again once the JVMs' compilers have little left to
 * do.
 */
final class ColdAndWarmRun {
  private static final String COLD = ", cold";
  private static final int COLD_MILLIS = 10_000;
  private static final int WARM_UP_MILLIS = 4000;
  private static final int WARM_UPS_MAX = 60;
  private static final int ROUNDS = 4;
  private static final int ROUND_MILLIS = 1500;

  /** The pause before a cold turn, in which the other JVMs finish their queued compilations. */
  private static final int REST_MILLIS = 3000;

  private final Servers servers;
  private final Scale scale;
  private final int size;
  private final Setup setup;
  private final Map<Side, Cluster> clusters = new EnumMap<>(Side.class);

  /** Connects the clients to new members. */
  interface Setup {
    Cluster connect(Side side, List<MemberProcess> members) throws IOException;
  }

  /** Generates a load for some time. */
  interface Generator {
    LoadResult run(Duration length) throws IOException, InterruptedException;
  }

  /**
   * A row of the table, which has further rows if each response is one write whose costs matter.
   */
  record Load(String figure, boolean countsWrites, Generator generator) {}

  /** The servers of one side. Its {@code cleanUp} follows each turn, and is not measured. */
  record Cluster(
      Side side,
      List<MemberProcess> members,
      List<Load> loads,
      Tasks.Task cleanUp,
      Closeable clients) {}

  private record Outcome(LoadResult result, ThreadTimes used) {}

  ColdAndWarmRun(Servers servers, Scale scale, int size, Setup setup) {
    this.servers = servers;
    this.scale = scale;
    this.size = size;
    this.setup = setup;
  }

  Table measure(Origin origin) throws IOException, InterruptedException {
    var samples = new Samples(servers.sides(), scale);
    try {
      Cluster etcd = replace(Side.ETCD);
      for (Load load : etcd.loads()) {
        observe(etcd, load, COLD_MILLIS); // This compiles the client's code.
      }
      samples.inRounds(Comparison.ROUNDS_MIN, this::measureCold);
      warmUp();
      samples.inRounds(ROUNDS, this::measureWarm);
      samples.inRounds(Comparison.ROUNDS_MIN, this::count);
    } finally {
      for (Cluster cluster : clusters.values()) {
        cluster.clients().close();
      }
    }
    Comparator<Comparison> warmRatesFirst =
        Comparator.comparing((Comparison row) -> !row.rate())
            .thenComparing(row -> row.figure().endsWith(COLD));
    return new Table(
        origin,
        "The rows are [warm](#cold-and-warm) unless they say otherwise.",
        samples.rows().stream().sorted(warmRatesFirst).toList());
  }

  /** Starts a new cluster of a side in place of its last one. */
  private Cluster replace(Side side) throws IOException, InterruptedException {
    Cluster old = clusters.remove(side);
    if (old != null) {
      old.clients().close();
      Servers.discard(old.members());
    }
    List<MemberProcess> members = servers.prepare(side, size);
    Servers.start(members);
    Cluster cluster = setup.connect(side, members);
    clusters.put(side, cluster);
    return cluster;
  }

  private void measureCold(Turn turn) throws IOException, InterruptedException {
    Cluster cluster = replace(turn.side);
    Thread.sleep(scale.millis(REST_MILLIS));
    for (Load load : cluster.loads()) {
      turn.rate(load.figure() + COLD, observe(cluster, load, COLD_MILLIS).result().perSecond());
    }
  }

  /** Gives all JVMs the same turns, until all are warm under every load. */
  private void warmUp() throws IOException, InterruptedException {
    for (int round = 0; round < WARM_UPS_MAX; round++) {
      boolean warm = true;
      for (Cluster cluster : clusters.values()) {
        if (cluster.side() != Side.ETCD) {
          for (Load load : cluster.loads()) {
            warm &= observe(cluster, load, WARM_UP_MILLIS).used().isWarm();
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

  private void measureWarm(Turn turn) throws IOException, InterruptedException {
    Cluster cluster = Objects.requireNonNull(clusters.get(turn.side));
    for (Load load : cluster.loads()) {
      Outcome outcome = observe(cluster, load, ROUND_MILLIS);
      LoadResult result = outcome.result();
      ThreadTimes used = outcome.used();
      String figure = load.figure();
      turn.rate(figure, result.perSecond());
      if (result.steady().count() > 0) {
        turn.cost(figure + ": p99, ms", result.steady().nanosAt(0.99) / 1e6);
      }
      if (turn.side != Side.ETCD) {
        turn.cost(figure + ": compilers, % of CPU time", 100 * used.compilerShare());
      }
      if (load.countsWrites()) {
        turn.cost(figure + ": CPU per write, µs", used.nanos() / 1e3 / result.responses());
        turn.cost(figure + ": context switches per write", used.switches() / result.responses());
      }
    }
  }

  private void count(Turn turn) throws IOException, InterruptedException {
    Cluster cluster = Objects.requireNonNull(clusters.get(turn.side));
    for (Load load : cluster.loads().stream().filter(Load::countsWrites).toList()) {
      var counts =
          WriteCounts.during(
              () -> run(cluster, load, 2 * ROUND_MILLIS), servers, turn.side, cluster.members());
      turn.cost(load.figure() + ": syncs per write", counts.syncs());
      turn.cost(load.figure() + ": sends per write", counts.sends());
      turn.cost(load.figure() + ": allocated per write, KB", counts.allocatedBytes() / 1000);
      cluster.cleanUp().run();
    }
  }

  private Outcome observe(Cluster cluster, Load load, int millis)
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
    return new Outcome(result, used);
  }

  private LoadResult run(Cluster cluster, Load load, int millis)
      throws IOException, InterruptedException {
    return load.generator().run(scale.millis(millis)).requireSuccess(cluster.side().name());
  }
}
