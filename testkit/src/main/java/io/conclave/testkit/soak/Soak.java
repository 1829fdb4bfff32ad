package io.conclave.testkit.soak;

import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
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
          + " the last third of the run is compared with the second. It needs Linux and openssl.",
      "",
      "The exit code is 0 if they do. Otherwise it is 1, and the data, the logs and the histograms"
          + " of the heaps are kept.",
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
    if (!run(Duration.ofMinutes(minutes), home)) {
      System.out.println("The run failed, so its files stay in " + home + ".");
      return CommandLine.ExitCode.SOFTWARE;
    }
    DurableFiles.deleteTree(home);
    System.out.println("All resources have levelled off.");
    return CommandLine.ExitCode.OK;
  }

  // An activity counts its own failures, so its future has no result.
  @SuppressWarnings("FutureReturnValueIgnored")
  private static boolean run(Duration length, Path home) throws Exception {
    try (var cluster = new SoakCluster(home)) {
      List<SampledProcess> processes = cluster.start();
      List<Activity> load = new ArrayList<>(cluster.activities());
      try (var clients = new Clients(cluster.clientUrls())) {
        load.addAll(clients.activities());
        try (ScheduledExecutorService threads = Executors.newScheduledThreadPool(load.size())) {
          for (Activity activity : load) {
            threads.scheduleAtFixedRate(
                activity, 0, activity.interval.toMillis(), TimeUnit.MILLISECONDS);
          }
          sample(cluster, processes, length, home.resolve("histograms"));
        }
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
      return passed;
    }
  }

  private static void sample(
      SoakCluster cluster, List<SampledProcess> processes, Duration length, Path histograms)
      throws IOException, InterruptedException {
    long begun = System.nanoTime();
    for (int number = 1; number <= SAMPLES; number++) {
      Duration due = length.multipliedBy(number).dividedBy(SAMPLES);
      Thread.sleep(due.minusNanos(System.nanoTime() - begun));
      cluster.requireAlive();
      Path directory = Files.createDirectories(histograms.resolve("%02d".formatted(number)));
      for (SampledProcess process : processes) {
        System.out.printf("minute %3d  %s%n", due.toMinutes(), process.sample(directory));
      }
    }
  }
}
