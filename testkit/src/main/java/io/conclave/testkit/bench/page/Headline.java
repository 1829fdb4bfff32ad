package io.conclave.testkit.bench.page;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A row of the performance page that the chart shows.
 *
 * @param members the size of the cluster that was measured
 * @param inReadme the label in the README's table; empty if only the chart has the row
 */
record Headline(String section, int members, String figure, String label, String inReadme) {
  static final List<Headline> ALL =
      List.of(
          new Headline(
              "transactions",
              3,
              "16 clients",
              "transactions, 16 clients, warm",
              "Transactions a second on three members, after a warm-up"),
          new Headline(
              "transactions",
              3,
              "16 clients, cold",
              "transactions, 16 clients, cold",
              "Transactions a second in the first ten seconds after a start"),
          new Headline("transactions", 3, "1 client", "transactions, one client, warm", ""),
          new Headline("transactions", 3, "1 client, cold", "transactions, one client, cold", ""),
          new Headline(
              "everyday", 3, "minute 10: CPU, % of a core", "everyday load, tenth minute: CPU", ""),
          new Headline(
              "everyday",
              3,
              "minute 10: median put, ms",
              "everyday load, tenth minute: median put",
              ""),
          new Headline(
              "everyday",
              3,
              "minute 10: resident MiB",
              "everyday load, tenth minute: memory",
              "Memory of a member with little data and a light load, in MiB"),
          new Headline(
              "everyday", 3, "minute 1: resident MiB", "everyday load, first minute: memory", ""),
          new Headline(
              "everyday", 3, "minute 1: CPU, % of a core", "everyday load, first minute: CPU", ""),
          new Headline("everyday", 3, "idle: resident MiB", "memory of an idle member", ""),
          new Headline(
              "requests",
              1,
              "`v3-range`, 64 connections",
              "v3 reads, 64 clients",
              "Reads a second from one member, after a warm-up"),
          new Headline("requests", 1, "`v3-put`, 64 connections", "v3 puts, 64 clients", ""),
          new Headline("requests", 1, "`v3-put`, 1 connection", "v3 puts, one client", ""),
          new Headline("requests", 1, "`put`, 1 connection", "v2 puts, one client", ""),
          new Headline(
              "cluster", 3, "`v3-put`, 64 connections", "v3 puts, 64 clients, first minutes", ""),
          new Headline(
              "cluster", 3, "`v3-put`, 1 connection", "v3 puts, one client, first minutes", ""),
          new Headline("first-seconds", 1, "puts a second", "v2 puts in the first ten seconds", ""),
          new Headline(
              "tls", 1, "`put`, 16 clients that reconnect", "new connections with mutual TLS", ""),
          new Headline(
              "watches", 1, "`v3-watch`, 10,000 watchers", "events for 10,000 watchers", ""),
          new Headline("loading", 1, "MB per second", "loading objects of 5 KB, warm", ""),
          new Headline(
              "kubernetes",
              1,
              "p50 of a page of a list, ms",
              "page of 500 objects, beside updates",
              ""),
          new Headline("lists", 1, "whole list, ms", "whole list of 150 MB", ""),
          new Headline(
              "large-store",
              1,
              "resident at the peak, MB",
              "peak memory with 2 GB, with mapped files",
              "Peak memory of a member with 2 GB of data, in MB"),
          new Headline("restart", 1, "start of an empty member, s", "start of an empty member", ""),
          new Headline("restart", 1, "restart, s", "restart with a million v2 keys", ""),
          new Headline("v3-restart", 1, "restart, s", "restart with a million v3 keys", ""),
          new Headline(
              "restart",
              1,
              "longest put beside a large delete, ms",
              "longest put beside a large delete",
              ""),
          new Headline(
              "command-line",
              1,
              "`get`, ms",
              "get on the command line",
              "Milliseconds for one `get` on the command line"),
          new Headline(
              "failover",
              3,
              "the leader is killed: median, s",
              "outage after the leader is killed",
              "Seconds without writes after the leader is killed"),
          new Headline(
              "failover",
              3,
              "the leader freezes: median, s",
              "outage after the leader freezes",
              ""));

  /** Returns the row, if both Conclave and etcd were measured in several rounds. */
  Optional<Comparison> find(Map<String, Table> tables) {
    return find(tables, section, figure)
        .filter(row -> Double.isFinite(row.ratio()) && row.ratio() > 0);
  }

  /** Returns any figure that has enough rounds for the README. */
  static Optional<Comparison> find(Map<String, Table> tables, String section, String figure) {
    return Stream.ofNullable(tables.get(section))
        .flatMap(table -> table.rows().stream())
        .filter(row -> row.figure().equals(figure))
        .filter(row -> Math.min(row.conclave().size(), row.etcd().size()) >= Comparison.ROUNDS_MIN)
        .findFirst();
  }
}
