package io.conclave.testkit.soak;

import io.conclave.persistence.disk.DurableFiles;
import io.conclave.testkit.wire.WrongResponse;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.UnaryOperator;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code conclave-soak}. */
@Command(
    name = "conclave-soak",
    sortOptions = false,
    showDefaultValues = true,
    description = {
      "Runs three members and an archiver under a steady load, with TLS, users and short intervals."
          + " Their live heap, resident memory, threads, descriptors and disk use must level off:"
          + " the last third of the run is compared with the second. One wrong response or lost"
          + " event ends the run. It needs Linux and openssl.",
      "",
      "The exit code is 0 if it passes. Otherwise it is 1, and the data, the logs, the"
          + " histograms of the heaps and the maps of the resident memory are kept.",
      ""
    })
public final class Soak implements Callable<Integer> {
  /** This prime keeps the samples out of step with the periodic jobs. */
  private static final int SAMPLES = 61;

  @Option(
      names = "--minutes",
      paramLabel = "N",
      defaultValue = "120",
      description = "duration of the run; in less than an hour, the warm-up looks like growth")
  private int minutes;

  @Option(
      names = "--seed",
      paramLabel = "N",
      showDefaultValue = CommandLine.Help.Visibility.NEVER,
      description = "seed of the keys and values; random by default")
  long seed = ThreadLocalRandom.current().nextLong(1L << 32);

  @Option(names = "--directory", paramLabel = "DIR", description = "where the run keeps its files")
  Path parent = Path.of(System.getProperty("java.io.tmpdir"));

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "show this text")
  boolean helpRequested;

  private Soak() {}

  public static void main(String[] arguments) {
    System.exit(new CommandLine(new Soak()).execute(arguments));
  }

  @Override
  public Integer call() throws Exception {
    if (minutes < 1) {
      System.err.println("--minutes must be at least 1.");
      return CommandLine.ExitCode.USAGE;
    }
    if (!Files.isDirectory(Path.of("/proc/self/task"))) {
      System.err.println("conclave-soak reads /proc, so run it on Linux.");
      return CommandLine.ExitCode.USAGE;
    }
    Path home =
        Files.createTempDirectory(
            Files.createDirectories(parent.toAbsolutePath()), "conclave-soak");
    System.out.println("The files of the run are in " + home + ".");
    boolean passed = false;
    try {
      passed = run(Duration.ofMinutes(minutes), seed, home, UnaryOperator.identity());
    } finally {
      if (!passed) {
        System.out.println("The run failed, so its files stay in " + home + ".");
        System.out.printf(
            "Run it again: deploy/bin/conclave-soak --seed %d --minutes %d%n", seed, minutes);
      }
    }
    if (!passed) {
      return CommandLine.ExitCode.SOFTWARE;
    }
    DurableFiles.deleteTree(home);
    System.out.println("All resources have levelled off.");
    return CommandLine.ExitCode.OK;
  }

  /**
   * Returns whether the resources have levelled off under enough load.
   *
   * @param route gives the URL at which the clients reach a member
   * @throws WrongResponse at the first sample after a wrong response or a repair
   */
  // An activity counts its own failures, so its future has no result.
  @SuppressWarnings("FutureReturnValueIgnored")
  static boolean run(Duration length, long seed, Path home, UnaryOperator<URI> route)
      throws Exception {
    try (var cluster = new SoakCluster(home)) {
      List<SampledProcess> processes = cluster.start();
      List<Activity> load = new ArrayList<>(cluster.activities());
      try (var clients = new Clients(cluster.clientUrls().stream().map(route).toList(), seed)) {
        load.addAll(clients.activities());
        try (ScheduledExecutorService threads = Executors.newScheduledThreadPool(load.size())) {
          for (Activity activity : load) {
            threads.scheduleAtFixedRate(
                activity, 0, activity.interval.toMillis(), TimeUnit.MILLISECONDS);
          }
          sample(cluster, processes, load, clients.probes, length, home.resolve("histograms"));
        }
        clients.checkLastEvents();
      }
      boolean passed = true;
      for (Activity activity : load) {
        passed &= activity.report(length);
      }
      System.out.println("The medians of the second and of the last third:");
      for (SampledProcess process : processes) {
        passed &= process.report();
      }
      cluster.verifyArchives();
      cluster.requireNoRepair();
      return passed;
    }
  }

  private static void sample(
      SoakCluster cluster,
      List<SampledProcess> processes,
      List<Activity> load,
      Lock probes,
      Duration length,
      Path histograms)
      throws IOException, InterruptedException {
    long begun = System.nanoTime();
    for (int number = 1; number <= SAMPLES; number++) {
      Duration due = length.multipliedBy(number).dividedBy(SAMPLES);
      Thread.sleep(due.minusNanos(System.nanoTime() - begun));
      cluster.requireNoRepair();
      cluster.requireAlive();
      Optional<String> error =
          load.stream().flatMap(activity -> activity.error().stream()).findFirst();
      if (error.isPresent()) {
        throw new WrongResponse(error.get());
      }
      Path directory = Files.createDirectories(histograms.resolve("%02d".formatted(number)));
      for (SampledProcess process : processes) {
        probes.lock(); // A sample of the heap forces a full collection.
        try {
          System.out.printf("minute %3d  %s%n", due.toMinutes(), process.sample(directory));
        } finally {
          probes.unlock();
        }
      }
    }
  }
}
