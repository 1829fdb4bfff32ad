package io.conclave.testkit.bench;

import io.conclave.testkit.bench.page.Origin;
import io.conclave.testkit.bench.page.Table;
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
  private static final String HEADLINE_ROW = "slow-disk-follower";

  @Parameters(paramLabel = "ROW", description = "by default all; docs/performance.md lists them")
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

  static Table section(Servers servers, Scale scale, Origin origin)
      throws IOException, InterruptedException {
    var table =
        new FaultTable(scale == Scale.SMOKE ? List.of(HEADLINE_ROW) : List.of(), 3, 2, false);
    var results =
        table.run(
            List.of(
                LaunchCommand.installed(servers.launcher(Side.CONCLAVE)),
                LaunchCommand.installed(servers.launcher(Side.ETCD))),
            servers.home());
    int row = table.rows().indexOf(HEADLINE_ROW);
    var headline =
        Samples.once(
            "follower's disk: put at that member",
            results.getFirst().get(row).putAtFault(),
            results.getLast().get(row).putAtFault());
    return new Table(origin, RowResult.markdown(results), List.of(headline));
  }
}
