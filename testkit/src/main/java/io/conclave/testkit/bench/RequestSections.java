package io.conclave.testkit.bench;

import io.conclave.testkit.bench.page.Comparison;
import io.conclave.testkit.bench.page.Origin;
import io.conclave.testkit.bench.page.Table;
import io.conclave.testkit.process.MemberProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** The sections of the performance page that send small requests. */
record RequestSections(Servers servers, Scale scale, Origin origin) {
  private static final int ROUNDS = 4;
  private static final int ROUND_MILLIS = 400;
  private static final int KEYS = 2000;
  private static final int VALUE_BYTES = 64;
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final Row PUTS = new Row(Workload.PUT, 64, true);

  Table everyday() throws IOException, InterruptedException {
    Map<String, List<Double>> figures;
    try (var ours = new EverydayCluster(servers.prepare(Side.CONCLAVE, 3));
        var previous = new EverydayCluster(servers.prepare(Side.PREVIOUS, 3));
        var etcd = new EverydayCluster(servers.prepare(Side.ETCD, 3))) {
      figures =
          new EverydayRun(List.of(ours, previous, etcd), true, System.err::println)
              .run(10, scale.millis(60_000), 50);
    }
    var samples = new Samples();
    figures.forEach(
        (figure, values) -> {
          if (figure.matches(
              "start.*|(idle|minute (1|5|10)): (CPU|resident|median).*|minute 10: p99.*")) {
            Side.ALL.forEach(
                side -> samples.cost(figure, side, values.get(Side.ALL.indexOf(side))));
          }
        });
    return new Table(
        origin,
        "Every minute, a compaction drops the history before the last minute.",
        samples.rows());
  }

  Table firstSeconds() throws IOException, InterruptedException {
    putToNewMember(Side.ETCD, 2000); // This compiles the client's code.
    var samples = new Samples();
    for (int turn = 0; turn < scale.count(3) * Side.ALL.size(); turn++) {
      Side side = Side.ALL.get(turn % Side.ALL.size());
      LoadResult result = putToNewMember(side, 10_000);
      samples.rate("puts a second", side, result.perSecond());
      samples.cost("p99 of a put, ms", side, result.steady().nanosAt(0.99) / 1e6);
    }
    return new Table(
        origin,
        "As soon as a new member is healthy, 64 connections send v2 puts for ten seconds. Each"
            + " server has three starts.",
        samples.rows());
  }

  private LoadResult putToNewMember(Side side, int millis)
      throws IOException, InterruptedException {
    try (MemberProcess member = servers.start(side, 1)) {
      Target target = Servers.target(side, member);
      LoadResult result =
          run(List.of(target), List.of(PUTS), millis).load(PUTS, target, scale.millis(millis), 1);
      return result.requireSuccess(side.name());
    }
  }

  Table oneMember() throws IOException, InterruptedException {
    List<Target> targets = start(1);
    Table early =
        compare(targets, rows(List.of(64, 1), Workload.V3_RANGE, Workload.V3_PUT), 2500, ", early");
    List<Row> rows =
        rows(
            List.of(64, 1),
            Workload.V3_KEEP_ALIVE,
            Workload.V3_RANGE,
            Workload.V3_PUT,
            Workload.V3_TXN,
            Workload.GET,
            Workload.PUT);
    rows.add(new Row(Workload.GET, 64, false));
    rows.add(new Row(Workload.PUT, 64, false));
    Table warm = compare(targets, rows, 1500, "");
    return new Table(
        origin,
        warm.text() + " The early rows are measured before that, after ten seconds of load.",
        Stream.concat(warm.rows().stream(), early.rows().stream()).toList());
  }

  Table threeMembers() throws IOException, InterruptedException {
    return compare(
        start(3),
        rows(List.of(64, 1), Workload.PUT, Workload.V3_PUT, Workload.V3_LINEAR_RANGE),
        4000,
        "");
  }

  Table watches() throws IOException, InterruptedException {
    List<Row> rows =
        rows(
            List.of(1000),
            Workload.WATCH,
            Workload.WATCH_POLL,
            Workload.V3_WATCH,
            Workload.V3_WATCH_KEYS);
    rows.addAll(rows(List.of(10_000), Workload.WATCH, Workload.V3_WATCH));
    return compare(start(1), rows, 2000, "");
  }

  private List<Target> start(int members) throws IOException, InterruptedException {
    List<Target> targets = new ArrayList<>();
    for (Side side : Side.ALL) {
      targets.add(Servers.target(side, servers.start(side, members)));
    }
    return targets;
  }

  /** Warms up with all rows before it measures one, so that no JVM compiles in another's round. */
  private Table compare(List<Target> targets, List<Row> rows, int warmUpMillis, String suffix)
      throws IOException, InterruptedException {
    BenchRun run = run(targets, rows, ROUND_MILLIS);
    run.createKeys();
    // More connections run the same code, and opening them takes seconds.
    List<Row> warmUp = new ArrayList<>(rows);
    warmUp.removeIf(row -> row.connections() > 1000);
    if (rows.getFirst().workload().isWatch()) {
      // The watch workloads write too seldom to get the code of a write compiled.
      warmUp.addAll(0, rows(List.of(64, 8, 1), Workload.V3_PUT));
    }
    for (Row row : warmUp) {
      for (Side side : Side.ALL) {
        run.load(
            row,
            targets.get(Side.ALL.indexOf(side)),
            scale.millis(side == Side.ETCD ? warmUpMillis / 10 : warmUpMillis),
            1);
      }
    }
    var text =
        new StringBuilder(
            String.format(
                Locale.ROOT,
                "Each server has %d rounds of %d ms, after Conclave has warmed up for %d s.",
                ROUNDS,
                ROUND_MILLIS,
                warmUp.size() * warmUpMillis / 1000));
    List<Comparison> results = new ArrayList<>();
    for (Row row : rows) {
      List<Summary> sides = run.measure(row).summaries();
      if (!sides.getFirst().failures().isEmpty()) {
        throw new IOException(label(row) + ": " + Failure.describe(sides.getFirst().failures()));
      }
      for (Summary side : sides) {
        if (!side.failures().isEmpty()) {
          text.append(
              "\nRequests to %s failed in %s: %s."
                  .formatted(
                      side.target().label(),
                      label(row) + suffix,
                      Failure.describe(side.failures())));
        }
      }
      results.add(
          new Comparison(
              label(row) + suffix,
              true,
              rates(sides.get(0)),
              rates(sides.get(1)),
              rates(sides.get(2)),
              List.of(sides.get(0).p99().median(), sides.get(2).p99().median())));
    }
    return new Table(origin, text.toString(), results);
  }

  private BenchRun run(List<Target> targets, List<Row> rows, int roundMillis) {
    return new BenchRun(
        new BenchPlan(
            targets,
            rows,
            scale.count(ROUNDS),
            scale.millis(roundMillis),
            Duration.ZERO,
            TIMEOUT,
            scale.count(KEYS),
            VALUE_BYTES,
            /* writePercent= */ 0,
            /* threads= */ 1,
            /* seed= */ 1),
        System.err::println);
  }

  private static List<Double> rates(Summary summary) {
    Spread rate = summary.perSecond();
    return summary.failures().isEmpty()
        ? List.of(rate.min(), rate.median(), rate.max())
        : List.of();
  }

  private static List<Row> rows(List<Integer> connections, Workload... workloads) {
    List<Row> rows = new ArrayList<>();
    for (Workload workload : workloads) {
      connections.forEach(count -> rows.add(new Row(workload, count, true)));
    }
    return rows;
  }

  static String label(Row row) {
    String clients = row.connections() == 1 ? "connection" : "connections";
    if (row.workload().isWatch()) {
      clients = "watchers";
    } else if (!row.keepAlive()) {
      clients = "clients that reconnect";
    }
    return String.format(
        Locale.ROOT, "`%s`, %,d %s", row.workload().label(), row.connections(), clients);
  }
}
