package io.conclave.testkit.torture;

import io.conclave.persistence.disk.DurableFiles;
import io.conclave.testkit.faults.SiteTorture;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.SyncDelay;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The command {@code conclave-torture}, which runs a local cluster under faults and checks its
 * consistency guarantees.
 */
@Command(
    name = "conclave-torture",
    sortOptions = false,
    showDefaultValues = true,
    description = {
      "Starts members on this machine, runs v2 and v3 clients on all of them, and kills, pauses,"
          + " cuts off and replaces members meanwhile. In the end every response must be one that a"
          + " single correct store could have given.",
      "",
      "Exit code 0 when everything held; 1 for a violation, a member that ended by itself or a"
          + " cluster that does not serve again; then data, logs and histories are kept and their"
          + " directory is printed.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  conclave-torture --seconds 60",
      "  conclave-torture --fault all,disk --previous /opt/conclave/bin/conclave",
      "  conclave-torture --members 5 --fault kill,pause --seconds 600"
    })
public final class Torture implements Callable<Integer> {
  @Option(names = "--members", paramLabel = "N", defaultValue = "3", description = "3 to 9")
  private int members;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "60",
      description = "duration of the fault injection")
  private int seconds;

  @Option(
      names = "--fault",
      split = ",",
      paramLabel = "FAULT",
      defaultValue = "all",
      description =
          "all, none, or some of kill, leader-kill, kill-all, stop, pause, leader-pause, partition,"
              + " leader-partition, one-way, stall, forget, replace, leader-replace,"
              + " partition-replace, wipe, leader-wipe; with wipes, the members get --auto-join."
              + " 'all' leaves out the faults that need a C compiler: disk, or some of slow-sync,"
              + " leader-slow-sync, all-slow-sync, hung-sync, leader-hung-sync, sync-kill-all."
              + " It also leaves out the long ones: links, or some of leader-entries-stall,"
              + " leader-link-cut, leader-far")
  private List<String> faults;

  @Option(
      names = "--previous",
      paramLabel = "LAUNCHER",
      description = "bin/conclave of the previous release, which every second member then runs")
  private Optional<Path> previous;

  @Option(
      names = "--operator",
      split = ",",
      paramLabel = "ACTION",
      description =
          "instead of faults, carry out an operator's actions in random order: all, or some of"
              + " backup, restore, cold-backup, cold-restore, replace, copy, change-address."
              + " 'all' leaves out switch and site-loss, which run alone on two sites of three"
              + " hosts, and need root, iproute2, nftables, dnsmasq and cc")
  private List<String> operator = List.of();

  @Option(
      names = "--rate",
      paramLabel = "N",
      defaultValue = "200",
      description = "operations of all clients per second, at most")
  private int rate;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "seed of all random choices; random by default")
  private Optional<Long> seed;

  @Option(
      names = "--faults-min",
      paramLabel = "N",
      defaultValue = "0",
      description = "fail if fewer faults were injected")
  private int faultsMin;

  @Option(
      names = "--acknowledged-min",
      paramLabel = "N",
      defaultValue = "0",
      description = "fail if fewer operations were acknowledged")
  private long acknowledgedMin;

  @Option(
      names = "--cluster",
      paramLabel = "on|off",
      defaultValue = "on",
      description = "conclave.cluster of all members: whether they form a Pekko Cluster as well")
  private String pekkoCluster;

  @Option(
      names = "--jvm-flag",
      paramLabel = "FLAG",
      description = "JVM option for each member, such as -Xmx512m; may be repeated")
  private List<String> jvmFlags = List.of();

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description = "an empty directory in which all files are kept; a temporary one by default")
  private Optional<Path> dataDirectory;

  @Option(
      names = "--measure",
      paramLabel = "WHAT",
      description =
          "measure instead of injecting faults. failover: the time from killing the leader until a"
              + " write succeeds; freeze: the same for a leader that stops responding;"
              + " stop: the longest wait of a write through another member when the"
              + " leader is asked to stop; wipe: the time from the start of a member on an empty"
              + " directory until it votes, and the failed writes at the others")
  private Optional<Measure> measure;

  @Option(
      names = "--kills",
      paramLabel = "N",
      defaultValue = "30",
      description = "how often --measure ends a member, 1 to 1000")
  private int kills;

  @Option(
      names = "--server",
      paramLabel = "SERVER",
      defaultValue = "CONCLAVE",
      description = "the server that --measure runs: ${COMPLETION-CANDIDATES}")
  private Server server;

  @Option(names = "--tls", description = "use TLS between members and for clients")
  private boolean tls;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "show this text")
  private boolean helpRequested;

  @CommandLine.Spec private CommandLine.Model.CommandSpec spec;

  /** The measurements that {@code --measure} can make instead of a torture run. */
  enum Measure {
    FAILOVER,
    FREEZE,
    STOP,
    WIPE
  }

  private Torture() {}

  /** Runs the command; exit code 1 for a violation, 2 when the options make no sense. */
  public static void main(String[] arguments) {
    CommandLine command = new CommandLine(new Torture()).setCaseInsensitiveEnumValuesAllowed(true);
    System.exit(command.execute(arguments));
  }

  /** Runs the test or measurement and prints the result; called by the command line library. */
  @Override
  public Integer call() throws IOException, InterruptedException {
    TorturePlan plan;
    List<OperatorAction> actions;
    try {
      plan = plan();
      actions = OperatorAction.parse(usesSites() ? List.of() : operator);
    } catch (IllegalArgumentException e) {
      System.err.println(e.getMessage());
      return CommandLine.ExitCode.USAGE;
    }
    Path home =
        dataDirectory.isPresent()
            ? Files.createDirectories(dataDirectory.get())
            : Files.createTempDirectory("conclave-torture");
    try {
      return measure.isPresent()
          ? measure(measure.get(), plan, home)
          : usesSites() ? tortureSites(plan, home) : torture(plan, actions, home);
    } catch (SyncDelay.Unavailable e) {
      System.err.println(e.getMessage());
      if (dataDirectory.isEmpty()) {
        DurableFiles.deleteTree(home);
      }
      return CommandLine.ExitCode.USAGE;
    }
  }

  private boolean usesSites() {
    if (operator.stream().noneMatch(SiteTorture.ACTIONS::contains)) {
      return false;
    }
    List<String> foreign =
        List.of("--members", "--rate", "--faults-min", "--acknowledged-min", "--tls");
    if (!SiteTorture.ACTIONS.containsAll(operator)
        || foreign.stream().anyMatch(spec.commandLine().getParseResult()::hasMatchedOption)) {
      throw new IllegalArgumentException(
          "switch and site-loss cannot be combined with other actions, or with "
              + String.join(", ", foreign));
    }
    return true;
  }

  private int tortureSites(TorturePlan plan, Path home) throws IOException, InterruptedException {
    System.out.println("seed " + plan.seed());
    var torture = new SiteTorture(LaunchCommand.member(flags()), operator, seconds, plan.seed());
    if (!torture.run(home, System.out::println)) {
      System.out.println("violations: 1");
      System.out.println("kept in " + home);
      return CommandLine.ExitCode.SOFTWARE;
    }
    System.out.println("violations: 0");
    if (dataDirectory.isEmpty()) {
      DurableFiles.deleteTree(home);
    }
    return CommandLine.ExitCode.OK;
  }

  private int torture(TorturePlan plan, List<OperatorAction> actions, Path home)
      throws IOException, InterruptedException {
    System.out.println("seed " + plan.seed());
    SplittableRandom random = new SplittableRandom(plan.seed());
    Supplier<OperatorAction> next = () -> actions.get(random.nextInt(actions.size()));
    TortureRun.Outcome outcome =
        actions.isEmpty()
            ? new TortureRun(plan, home, System.out::println).run()
            : new OperatorRun(plan, next, home, System.out::println).run();
    outcome.summary().forEach(System.out::println);
    if (outcome.violations().isEmpty()) {
      System.out.println("violations: 0");
      if (dataDirectory.isEmpty()) {
        DurableFiles.deleteTree(home);
      }
      return CommandLine.ExitCode.OK;
    }
    System.out.println("violations: " + outcome.violations().size());
    outcome.violations().forEach(System.out::println);
    System.out.println("kept in " + home);
    System.out.println(
        "run it again: deploy/bin/conclave-torture "
            + (seed.isPresent() ? "" : "--seed " + plan.seed() + " ")
            + String.join(" ", spec.commandLine().getParseResult().originalArgs()));
    return CommandLine.ExitCode.SOFTWARE;
  }

  private int measure(Measure what, TorturePlan plan, Path home)
      throws IOException, InterruptedException {
    try (var cluster = TortureCluster.prepare(server, plan, home)) {
      cluster.form();
      switch (what) {
        case FAILOVER, FREEZE -> failover(cluster, what == Measure.FREEZE);
        case STOP -> stop(cluster);
        case WIPE -> wipe(cluster);
      }
      if (!cluster.repairs().isEmpty()) {
        System.out.println(String.join("\n", cluster.repairs()) + "; kept in " + home);
        return CommandLine.ExitCode.SOFTWARE;
      }
    } catch (TimeoutException e) {
      System.out.println(e.getMessage() + "; kept in " + home);
      return CommandLine.ExitCode.SOFTWARE;
    }
    if (dataDirectory.isEmpty()) {
      DurableFiles.deleteTree(home);
    }
    return CommandLine.ExitCode.OK;
  }

  private void failover(TortureCluster cluster, boolean freezes)
      throws IOException, InterruptedException, TimeoutException {
    List<Long> millis = new Failover(cluster, System.err::println).measure(kills, freezes);
    System.out.printf(
        "%d %s of the leader of %d members: ", kills, freezes ? "freezes" : "kills", members);
    System.out.println(spread(millis));
  }

  private void stop(TortureCluster cluster)
      throws IOException, InterruptedException, TimeoutException {
    List<GracefulStop.Round> rounds = new GracefulStop(cluster, System.err::println).measure(kills);
    System.out.printf(
        "%d stops of the leader of %d members, longest wait of a write: ", kills, members);
    System.out.println(spread(rounds.stream().map(GracefulStop.Round::worstMillis).toList()));
    System.out.print("in the two seconds before each: ");
    System.out.println(spread(rounds.stream().map(GracefulStop.Round::undisturbedMillis).toList()));
    System.out.println(
        "not acknowledged: " + rounds.stream().mapToInt(GracefulStop.Round::failed).sum());
  }

  private void wipe(TortureCluster cluster)
      throws IOException, InterruptedException, TimeoutException {
    List<Wipes.Round> rounds = Wipes.measure(cluster, kills, System.err::println);
    System.out.printf("%d wipes among %d members, from the start to the vote: ", kills, members);
    System.out.println(spread(rounds.stream().map(Wipes.Round::voteMillis).toList()));
    System.out.println("not acknowledged: " + rounds.stream().mapToInt(Wipes.Round::failed).sum());
  }

  /** Formats the median and the maximum of a non-empty list. */
  static String spread(List<Long> millis) {
    List<Long> sorted = millis.stream().sorted().toList();
    return "median %d ms, worst %d ms".formatted(sorted.get(sorted.size() / 2), sorted.getLast());
  }

  private TorturePlan plan() {
    if (kills < 1 || kills > 1_000) {
      throw new IllegalArgumentException("--kills must be 1 to 1000, not " + kills);
    }
    if (!operator.isEmpty() && (measure.isPresent() || !faults.equals(List.of("all")))) {
      throw new IllegalArgumentException("--operator cannot be combined with --fault or --measure");
    }
    List<Fault> chosen = faults.equals(List.of("none")) ? List.of() : Fault.parse(faults);
    if (measure.isPresent() && chosen.stream().anyMatch(Fault::delaysSyncs)) {
      throw new IllegalArgumentException("--measure cannot be combined with faults of the disk");
    }
    if (previous.isPresent() && (measure.isPresent() || !operator.isEmpty())) {
      throw new IllegalArgumentException(
          "--previous cannot be combined with --operator or --measure");
    }
    if (previous
        .filter(file -> !Files.isRegularFile(file) || !Files.isExecutable(file))
        .isPresent()) {
      throw new IllegalArgumentException(
          "--previous must be the bin/conclave of a release, not " + previous.get());
    }
    if (faults.contains("all") && (measure.isPresent() || !operator.isEmpty())) {
      chosen = List.of(); // These runs inject no faults, so their members keep the default flags.
    }
    if (measure.equals(Optional.of(Measure.WIPE))) {
      if (server != Server.CONCLAVE) {
        throw new IllegalArgumentException("--measure wipe needs --server CONCLAVE");
      }
      chosen = List.of(Fault.WIPE);
    }
    long number = seed.orElseGet(() -> System.nanoTime() & 0xffff_ffffL);
    return new TorturePlan(
        members,
        Duration.ofSeconds(seconds),
        chosen,
        rate,
        number,
        faultsMin,
        acknowledgedMin,
        tls,
        flags(),
        previous.map(Path::toAbsolutePath));
  }

  private List<String> flags() {
    if (!pekkoCluster.equals("on") && !pekkoCluster.equals("off")) {
      throw new IllegalArgumentException("--cluster must be on or off, not " + pekkoCluster);
    }
    List<String> flags = new ArrayList<>(jvmFlags);
    flags.add("-Dconclave.cluster=" + pekkoCluster);
    return flags;
  }
}
