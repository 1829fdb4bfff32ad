package io.conclave.testkit.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The command {@code conclave-bench transactions}, which puts a {@link TransactionLoad} on running
 * clusters.
 */
@Command(
    name = "transactions",
    sortOptions = false,
    showDefaultValues = true,
    description = {
      "Sends Kubernetes' transactions of 2 KB to all members of running clusters, beside a watch.",
      "",
      "The clusters take turns. Each round is printed to stderr, and the medians to stdout. The CPU"
          + " time is that of all members. Keys are created under /conclave-bench-v3 and removed at"
          + " the end, unless the command is interrupted.",
      ""
    })
final class TransactionBench implements Callable<Integer> {
  @Parameters(
      paramLabel = "URL,URL,URL",
      arity = "1..4",
      showDefaultValue = CommandLine.Help.Visibility.NEVER,
      description = "the members of each cluster; the first one serves the watch")
  private List<String> clusters = new ArrayList<>();

  @Option(
      names = "--certificates",
      paramLabel = "DIR",
      showDefaultValue = CommandLine.Help.Visibility.NEVER,
      description = "the directory with ca.crt, me.crt and me.key for https URLs")
  private Optional<Path> certificates = Optional.empty();

  @Option(names = "--clients", paramLabel = "N", description = "writes in flight, 1 to 1000")
  private int clients = 16;

  @Option(names = "--rounds", paramLabel = "N", description = "rounds of each cluster, 1 to 100")
  private int rounds = 5;

  @Option(names = "--seconds", paramLabel = "S", description = "length of a round, 1 to 30")
  private int seconds = 3;

  @Option(
      names = "--compact",
      description = "between rounds, drop the history of ALL keys after each 100 MB of writes")
  private boolean compact;

  @Option(
      names = "--allow-remote",
      description = "permit load on endpoints that are not this machine")
  private boolean allowRemote;

  @Override
  public Integer call() throws IOException {
    List<List<Target>> targets = targets();
    certificates.ifPresent(Bench::useCertificates);
    connectAndMeasure(targets, new ArrayList<>());
    return CommandLine.ExitCode.OK;
  }

  private List<List<Target>> targets() {
    List<List<Target>> targets =
        clusters.stream()
            .map(urls ->
                Stream.of(urls.split(",", -1))
                    .map(url -> Target.parse(url, "", allowRemote))
                    .toList())
            .toList();
    List<String> problems = new ArrayList<>();
    BenchPlan.within(problems, "--clients", clients, 1, TransactionLoad.CLIENTS_MAX);
    BenchPlan.within(problems, "--rounds", rounds, 1, 100);
    BenchPlan.within(problems, "--seconds", seconds, 1, 30);
    targets.forEach(
        members -> BenchPlan.within(problems, "the members of a cluster", members.size(), 1, 9));
    if (targets.stream()
        .flatMap(List::stream)
        .anyMatch(member -> !member.credentials().isEmpty())) {
      problems.add("this load does not log in: leave out USER:PASSWORD@");
    }
    BenchPlan.refuse(problems);
    return targets;
  }

  /** Recurses over the clusters, so that a failure of one still removes the keys of the others. */
  private void connectAndMeasure(List<List<Target>> targets, List<Cluster> connected)
      throws IOException {
    if (connected.size() == targets.size()) {
      measure(connected);
      return;
    }
    List<Target> members = targets.get(connected.size());
    try (var load = new TransactionLoad(members)) {
      load.connect(clients);
      connected.add(new Cluster(members, load, new ArrayList<>()));
      connectAndMeasure(targets, connected);
    }
  }

  private void measure(List<Cluster> connected) throws IOException {
    for (int round = 0; round < rounds; round++) {
      for (Cluster cluster : round % 2 == 0 ? connected : connected.reversed()) {
        double before = cluster.processorSeconds();
        LoadResult result = cluster.load().run(clients, Duration.ofSeconds(seconds));
        var figures =
            new Round(
                result.perSecond(),
                result.steady().nanosAt(0.99) / 1e6,
                (cluster.processorSeconds() - before) * 1e6 / result.responses());
        cluster.rounds().add(figures);
        System.err.println("round " + (round + 1) + ", " + cluster.describe(List.of(figures)));
        if (compact) {
          cluster.load().compactIfDue();
        }
      }
    }
    connected.forEach(cluster -> System.out.println(cluster.describe(cluster.rounds())));
  }

  private record Round(double perSecond, double p99Millis, double processorMicros) {}

  private record Cluster(List<Target> members, TransactionLoad load, List<Round> rounds) {
    double processorSeconds() {
      return members.stream().mapToDouble(Target::processorSeconds).sum();
    }

    String describe(List<Round> some) {
      return String.format(
          Locale.ROOT,
          "%s: %.0f writes a second, p99 %.1f ms, CPU %.0f µs a write",
          members.getFirst().label(),
          Spread.of(some.stream().map(Round::perSecond).toList()).median(),
          Spread.of(some.stream().map(Round::p99Millis).toList()).median(),
          Spread.of(some.stream().map(Round::processorMicros).toList()).median());
    }
  }
}
