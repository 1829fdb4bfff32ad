package io.conclave.testkit.bench;

import io.conclave.testkit.process.Certificates;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code conclave-bench}: closed-loop load on one endpoint, or on two alternately. */
@Command(
    name = "conclave-bench",
    subcommands = {
      ArchiveBench.class,
      CopyBench.class,
      EverydayBench.class,
      FaultBench.class,
      KubernetesBench.class,
      PageBench.class,
      ReplaceBench.class,
      SnapshotBench.class,
      TenantsBench.class,
      TransactionBench.class,
      UsageBench.class
    },
    sortOptions = false,
    showDefaultValues = true,
    description = {
      "Measures a server of the etcd v2 or v3 API, alone or against another one in the same run.",
      "",
      "Each connection has one request in flight. Every row is warmed up, then measured in rounds"
          + " that alternate between the targets; the table shows the medians of the rounds and"
          + " their extremes. Every latency is kept, none is corrected. On persistent connections"
          + " the first response (timed from the start of connecting) is reported separately. With"
          + " new connections a client connects, sends its request with 'Connection: close', and"
          + " reads to the end of the connection; its latency ends with the response.",
      "",
      "To see how long one large delete delays other requests: --workloads put-beside-delete --keys"
          + " 100000; the keys are recreated for each round.",
      "",
      "Keys are created under /conclave-bench (/conclave-bench-v3 for v3) and removed at the end."
          + " Progress goes to stderr, the report to stdout. Client and server share this machine:"
          + " compare ratios, not absolute figures.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  conclave-bench http://127.0.0.1:2379",
      "  conclave-bench --workloads put --connections 64 http://127.0.0.1:2379",
      "  conclave-bench kubernetes --size 2GB",
      "  conclave-bench snapshot --size 2GB",
      "  conclave-bench usage --keys 1000000"
    })
public final class Bench implements Callable<Integer> {
  @Parameters(
      paramLabel = "URL",
      arity = "0..1",
      description = "the endpoint: http://127.0.0.1:2379, https, or with USER:PASSWORD@")
  private Optional<String> url;

  @Option(names = "--vs", paramLabel = "URL", description = "another endpoint to compare with")
  private Optional<String> versus;

  @Option(names = "--label", paramLabel = "NAME", description = "name of URL in the report")
  private Optional<String> label;

  @Option(names = "--vs-label", paramLabel = "NAME", description = "name of the other endpoint")
  private Optional<String> versusLabel;

  @Option(
      names = "--certificates",
      paramLabel = "DIR",
      description =
          "CA and client certificate for https URLs, from 'make-certificates DIR --member member"
              + " --client me'")
  private Optional<Path> certificates;

  @Option(
      names = "--workloads",
      split = ",",
      paramLabel = "NAME",
      defaultValue = "get,put,mixed,watch",
      description =
          "get, get-beside-guessing (of passwords, with authentication on), quorum-get, put,"
              + " put-beside-delete, mixed, watch (streams), watch-poll (long polls),"
              + " watch-keys and watch-poll-keys (a key each); over gRPC:"
              + " v3-range (serializable), v3-linear-range, v3-put, v3-txn (a compare and a put),"
              + " v3-keep-alive (one of as many leases as keys), v3-watch (of one key),"
              + " v3-watch-keys (a key each)")
  private List<String> workloads;

  @Option(
      names = "--connections",
      split = ",",
      paramLabel = "N",
      defaultValue = "1,16,64,256",
      description = "numbers of persistent connections or watchers; 0 for none")
  private List<Integer> connections;

  @Option(
      names = "--new-connections",
      split = ",",
      paramLabel = "N",
      defaultValue = "1,16,64",
      description = "clients with a new connection for each request (get and put); 0 for none")
  private List<Integer> newConnections;

  @Option(
      names = "--rounds",
      paramLabel = "N",
      defaultValue = "5",
      description = "measured rounds per row, 1 to 100")
  private int rounds;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "3",
      description = "length of a round, 1 to 600")
  private int seconds;

  @Option(
      names = "--warmup",
      paramLabel = "S",
      defaultValue = "3",
      description = "load before the first round of a row, 0 to 600")
  private int warmUpSeconds;

  @Option(
      names = "--timeout",
      paramLabel = "S",
      defaultValue = "10",
      description = "request timeout in seconds, 1 to 60")
  private int timeoutSeconds;

  @Option(
      names = "--keys",
      paramLabel = "N",
      defaultValue = "10000",
      description = "number of keys, 100 per directory")
  private int keys;

  @Option(names = "--value-bytes", paramLabel = "N", defaultValue = "64")
  private int valueBytes;

  @Option(
      names = "--write-percent",
      paramLabel = "N",
      defaultValue = "10",
      description = "share of writes in the mixed workload")
  private int writePercent;

  @Option(
      names = "--threads",
      paramLabel = "N",
      defaultValue = "1",
      description = "client threads; one is enough unless it needs a whole core")
  private int threads;

  @Option(
      names = "--seed",
      paramLabel = "N",
      defaultValue = "1",
      description = "seed of the choice of keys")
  private long seed;

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      defaultValue = "table",
      description = "${COMPLETION-CANDIDATES}")
  private Report format;

  @Option(
      names = "--allow-remote",
      description = "permit load on endpoints that are not this machine")
  private boolean allowRemote;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = CommandLine.ScopeType.INHERIT,
      description = "show this text")
  private boolean helpRequested;

  private Bench() {}

  /** Runs the command; exit code 1 when a target fails, 2 when the options make no sense. */
  public static void main(String[] arguments) {
    CommandLine command = new CommandLine(new Bench()).setCaseInsensitiveEnumValuesAllowed(true);
    System.exit(
        command
            .setExecutionExceptionHandler((failure, failed, parsed) -> report(failure))
            .execute(arguments));
  }

  /** Prints why a command failed, and returns its exit code. A bug keeps its stack trace. */
  private static int report(Exception failure) throws Exception {
    boolean badOption = failure.getClass() == IllegalArgumentException.class;
    if (!badOption && !(failure instanceof IOException)) {
      throw failure;
    }
    System.err.println(
        (failure instanceof NoSuchFileException ? "not found: " : "") + failure.getMessage());
    return badOption ? CommandLine.ExitCode.USAGE : CommandLine.ExitCode.SOFTWARE;
  }

  /** Obeys {@code --certificates}. Unusable files count as a bad option. */
  static void useCertificates(Path directory) {
    try {
      new Certificates(directory).use();
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  /** Measures and prints; called by the command line library. */
  @Override
  public Integer call() throws IOException, InterruptedException {
    certificates.ifPresent(Bench::useCertificates);
    BenchPlan plan = plan();
    System.err.printf("%d rows, %d s of load%n", plan.rows().size(), plan.expected().toSeconds());
    System.out.print(format.render(new BenchRun(plan, System.err::println).measure()));
    return CommandLine.ExitCode.OK;
  }

  private BenchPlan plan() {
    List<Target> targets = new ArrayList<>();
    String endpoint =
        url.orElseThrow(() -> new IllegalArgumentException("the URL is missing; see --help"));
    targets.add(Target.parse(endpoint, label.orElse(""), allowRemote));
    versus.ifPresent(
        other -> targets.add(Target.parse(other, versusLabel.orElse(""), allowRemote)));
    return new BenchPlan(
        targets,
        rows(),
        rounds,
        Duration.ofSeconds(seconds),
        Duration.ofSeconds(warmUpSeconds),
        Duration.ofSeconds(timeoutSeconds),
        keys,
        valueBytes,
        writePercent,
        threads,
        seed);
  }

  private List<Row> rows() {
    List<Row> rows = new ArrayList<>();
    for (String name : workloads) {
      Workload workload = Workload.of(name);
      connections.stream()
          .filter(count -> count != 0)
          .forEach(count -> rows.add(new Row(workload, count, true)));
      if (workload == Workload.GET || workload == Workload.PUT) {
        newConnections.stream()
            .filter(count -> count != 0)
            .forEach(count -> rows.add(new Row(workload, count, false)));
      }
    }
    return rows;
  }
}
