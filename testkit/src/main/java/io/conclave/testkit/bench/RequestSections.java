package io.conclave.testkit.bench;

import io.conclave.testkit.bench.page.Comparison;
import io.conclave.testkit.bench.page.Origin;
import io.conclave.testkit.bench.page.Table;
import io.conclave.testkit.process.MemberProcess;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The sections of the performance page that send small requests. */
record RequestSections(Servers servers, Scale scale, Origin origin) {
  private static final int ROUNDS = 4;
  private static final int ROUND_MILLIS = 400;
  private static final int KEYS = 2000;
  private static final int VALUE_BYTES = 64;
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final Row PUTS = new Row(Workload.PUT, 64, true);
  private static final String EVERYDAY_FIGURES =
      "start.*|(idle|minute (1|5|10)): (CPU|resident|median).*|minute 10: p99.*";

  Table everyday() throws IOException, InterruptedException {
    var samples = new Samples(servers.sides(), scale);
    for (int round = 0; round < scale.count(Comparison.ROUNDS_MIN); round++) {
      try (var ours = new EverydayCluster(servers.prepare(Side.CONCLAVE, 3));
          var etcd = new EverydayCluster(servers.prepare(Side.ETCD, 3))) {
        new EverydayRun(List.of(ours, etcd), true, System.err::println)
            .run(10, scale.millis(60_000), 50)
            .forEach((figure, values) -> {
              if (figure.matches(EVERYDAY_FIGURES)) {
                samples.sideBySide(figure, values.getFirst(), values.getLast());
              }
            });
      }
    }
    return new Table(
        origin,
        "Each of three rounds has new members. Every minute, a compaction drops the history before"
            + " the last minute.",
        samples.rows());
  }

  Table firstSeconds() throws IOException, InterruptedException {
    putToNewMember(Side.ETCD, 2000); // This compiles the client's code.
    var samples = new Samples(servers.sides(), scale);
    samples.inRounds(
        3,
        turn -> {
          LoadResult result = putToNewMember(turn.side, 10_000);
          turn.rate("puts a second", result.perSecond());
          turn.cost("p99 of a put, ms", result.steady().nanosAt(0.99) / 1e6);
        });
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
          run(List.of(target), List.of(PUTS)).load(PUTS, target, scale.millis(millis), 1);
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
    List<URI> urls = new ArrayList<>();
    List<Target> targets = new ArrayList<>();
    for (Side side : servers.sides()) {
      MemberProcess member = servers.start(side, 1);
      urls.add(member.clientUrl());
      targets.add(Servers.target(side, member));
      SharedWatches.rate(member.clientUrl(), 1000, scale.millis(side == Side.ETCD ? 1000 : 8000));
    }
    Table apart = compare(targets, rows, 5000, "");
    var shared = new Samples(servers.sides(), scale);
    shared.inRounds(
        ROUNDS,
        turn ->
            turn.rate(
                "`v3-watch`, 1,000 watchers on " + Crowd.CONNECTIONS + " connections",
                SharedWatches.rate(
                    urls.get(servers.sides().indexOf(turn.side)),
                    1000,
                    scale.millis(ROUND_MILLIS))));
    return new Table(
        origin,
        apart.text(),
        Stream.concat(apart.rows().stream(), shared.rows().stream()).toList());
  }

  private List<Target> start(int members) throws IOException, InterruptedException {
    List<Target> targets = new ArrayList<>();
    for (Side side : servers.sides()) {
      targets.add(Servers.target(side, servers.start(side, members)));
    }
    return targets;
  }

  /** Warms up with all rows before it measures one, so that no JVM compiles in another's round. */
  private Table compare(List<Target> targets, List<Row> rows, int warmUpMillis, String suffix)
      throws IOException, InterruptedException {
    BenchRun run = run(targets, rows);
    run.createKeys();
    // More connections run the same code, and opening them takes seconds.
    List<Row> warmUp = new ArrayList<>(rows);
    warmUp.removeIf(row -> row.connections() > 1000);
    if (rows.getFirst().workload().isWatch()) {
      // The watch workloads write too seldom to get the code of a write compiled.
      warmUp.addAll(0, rows(List.of(64, 8, 1), Workload.V3_PUT));
    }
    for (Row row : warmUp) {
      for (Side side : servers.sides()) {
        run.load(
            row,
            targets.get(servers.sides().indexOf(side)),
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
    var samples = new Samples(servers.sides(), scale);
    for (Row row : rows) {
      String figure = label(row) + suffix;
      System.err.println(figure);
      samples.inRounds(
          ROUNDS,
          turn -> {
            Target target = targets.get(servers.sides().indexOf(turn.side));
            LoadResult result = run.load(row, target, scale.millis(ROUND_MILLIS), 2 + turn.round);
            if (turn.side == Side.CONCLAVE) {
              result.requireSuccess(figure);
            } else if (!result.failures().isEmpty()) {
              text.append(
                  "\nRequests to %s failed in %s: %s."
                      .formatted(turn.side.label, figure, Failure.describe(result.failures())));
            }
            turn.rate(figure, result.failures().isEmpty() ? result.perSecond() : Double.NaN);
            turn.p99(figure, result.steady().nanosAt(0.99) / 1e6);
          });
    }
    return new Table(origin, text.toString(), samples.rows());
  }

  private BenchRun run(List<Target> targets, List<Row> rows) {
    return new BenchRun(
        new BenchPlan(
            targets,
            rows,
            scale.count(ROUNDS),
            scale.millis(ROUND_MILLIS),
            Duration.ZERO,
            TIMEOUT,
            scale.count(KEYS),
            VALUE_BYTES,
            /* writePercent= */ 0,
            /* threads= */ 1,
            /* seed= */ 1),
        System.err::println);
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
