package io.conclave.testkit.bench;

import io.conclave.testkit.bench.page.ClientFaultFigures.Count;
import io.conclave.testkit.bench.page.Comparison;
import io.conclave.testkit.bench.page.FaultHeadline;
import io.conclave.testkit.bench.page.Origin;
import io.conclave.testkit.bench.page.Table;
import io.conclave.testkit.faults.ClientFaultRun;
import io.conclave.testkit.faults.ClientFaultRun.Counts;
import io.conclave.testkit.faults.ClientFaultRun.Fault;
import io.conclave.testkit.faults.FaultTable;
import io.conclave.testkit.faults.RowResult;
import io.conclave.testkit.process.LaunchCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The table of faults, as a command and as a section of the performance page. */
@Command(
    name = "faults",
    sortOptions = false,
    description = {
      "Injects faults of networks, disks and processors, and measures what clients get.",
      "",
      "Each member runs in its own network namespace. A row takes up to 90 seconds. The command"
          + " needs Linux, root, iproute2, nftables, dnsmasq and cc, and promtool for --check.",
      ""
    })
final class FaultBench implements Callable<Integer> {
  @Parameters(
      paramLabel = "ROW",
      description = "by default all; docs/reference/performance.md lists them")
  private List<String> rows = new ArrayList<>();

  @Option(
      names = "--server",
      paramLabel = "PROGRAM",
      description = "etcd or a launcher of Conclave; repeat it to compare (default: this build)")
  private List<Path> programs = new ArrayList<>();

  @Option(
      names = "--check",
      description = "compare Conclave's probes, doctor, page and alerts with what clients get")
  private boolean checks;

  @Option(names = "--members", description = "3 or 5 (default: 3)")
  private int members = 3;

  @Option(
      names = "--clusters",
      description = "how many clusters of each server share the rows (default: 1)")
  private int clusters = 1;

  @Override
  public Integer call() throws IOException, InterruptedException {
    var table = new FaultTable(rows, members, clusters, checks);
    Path home = Files.createTempDirectory("conclave-faults-");
    System.err.println("The progress and the members' logs are in " + home);
    var results =
        table.run(
            programs.isEmpty()
                ? List.of(LaunchCommand.member())
                : programs.stream().map(LaunchCommand::installed).toList(),
            home);
    System.out.print(RowResult.markdown(results));
    List<String> violations =
        results.stream()
            .flatMap(List::stream)
            .flatMap(row -> row.violations().stream().map(text -> row.row() + ": " + text))
            .toList();
    violations.forEach(System.out::println);
    return violations.isEmpty() ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
  }

  /** Measures all rows once. */
  static Table section(Servers servers, Scale scale, Origin origin)
      throws IOException, InterruptedException {
    List<String> rows = scale == Scale.SMOKE ? headlineRows(scale) : List.of();
    var results = new FaultTable(rows, 3, 2, false).run(launchers(servers), servers.home());
    return new Table(origin, RowResult.markdown(results), List.of());
  }

  /** Measures the main faults in rounds, with one cluster of each server at a time. */
  static Table rounds(Servers servers, Scale scale, Origin origin)
      throws IOException, InterruptedException {
    var table = new FaultTable(headlineRows(scale), 3, 1, false);
    var samples = new Samples(servers.sides(), scale);
    for (int round = 0; round < scale.count(Comparison.ROUNDS_MIN); round++) {
      var results = table.run(launchers(servers), servers.home().resolve("round" + round));
      for (int row = 0; row < table.rows().size(); row++) {
        RowResult ours = results.getFirst().get(row);
        RowResult etcd = results.getLast().get(row);
        FaultHeadline fault = FaultHeadline.ALL.get(row);
        samples.sideBySide(
            fault.failedCalls(), (double) ours.failedCalls(), (double) etcd.failedCalls());
        samples.sideBySide(fault.latency(), ours.putAtFault(), etcd.putAtFault());
      }
    }
    return new Table(origin, "Each of three rounds has new members.", samples.rows());
  }

  /** Measures once what etcd's Go client notices if it knows all members. */
  static Table ofClient(Servers servers, Scale scale, Origin origin)
      throws IOException, InterruptedException {
    List<Fault> faults =
        scale == Scale.SMOKE ? List.of(Fault.ISOLATED_FOLLOWER) : List.of(Fault.values());
    var results = ClientFaultRun.measure(launchers(servers), faults, servers.home());
    var samples = new Samples(servers.sides(), scale);
    var errors = new StringBuilder("The client reports these errors:\n\n");
    for (int row = 0; row < faults.size(); row++) {
      String fault = faults.get(row).label;
      Counts ours = results.getFirst().get(row);
      Counts etcd = results.getLast().get(row);
      for (Count count : Count.values()) {
        samples.sideBySide(count.during(fault), value(count, ours), value(count, etcd));
      }
      errors.append("- %s: Conclave %s, etcd %s\n".formatted(fault, ours.errors(), etcd.errors()));
    }
    return new Table(origin, errors.toString(), samples.rows());
  }

  private static double value(Count count, Counts counts) {
    return switch (count) {
      case FAILED_CALLS -> counts.failedCalls();
      case SILENT_WATCHES -> counts.silentWatches();
      case LOST_LEASES -> counts.lostLeases();
      case APPLIED_TWICE -> counts.appliedTwice();
    };
  }

  private static List<String> headlineRows(Scale scale) {
    return FaultHeadline.ALL.stream()
        .map(FaultHeadline::row)
        .limit(scale == Scale.SMOKE ? 1 : Long.MAX_VALUE)
        .toList();
  }

  private static List<LaunchCommand> launchers(Servers servers) throws IOException {
    return List.of(
        LaunchCommand.installed(servers.launcher(Side.CONCLAVE)),
        LaunchCommand.installed(servers.launcher(Side.ETCD)));
  }
}
