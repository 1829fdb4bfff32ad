package io.conclave.testkit.bench;

import io.conclave.persistence.DurableFiles;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.FreePorts;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The command {@code conclave-bench kubernetes}, which measures two servers one after the other.
 */
@Command(
    name = KubernetesBench.NAME,
    sortOptions = false,
    showDefaultValues = true,
    description = {
      "Starts a member and then etcd, and puts the load of a Kubernetes API server on each.",
      "",
      "Reports memory, disk writes, CPU time, latency during compaction, restart time and disk"
          + " size. Every value and event that it reads is checked. It needs Linux, openssl, and"
          + " free disk space of six times the size. Sizes are given like 200MB, 2GB or 8GiB.",
      ""
    })
final class KubernetesBench implements Callable<Integer> {
  static final String NAME = "kubernetes";

  private static final String ETCD = "etcd";

  @Option(
      names = "--size",
      paramLabel = "BYTES",
      defaultValue = "200MB",
      description = "total size of the values")
  private String size;

  @Option(
      names = "--updates",
      paramLabel = "BYTES",
      description =
          "total size of the updates, by default --size; the first half warms up, so three times"
              + " --size measures the steady state of the disk")
  private Optional<String> updates;

  @Option(
      names = "--settle",
      paramLabel = "S",
      defaultValue = "30",
      description = "time for Conclave to reclaim space after the last compaction, 0 to 3600")
  private int settleSeconds;

  @Option(
      names = "--server",
      paramLabel = "LAUNCHER",
      description = "a launcher of Conclave, by default that of this build; or 'etcd'")
  private Optional<String> server;

  @Option(
      names = "--vs",
      paramLabel = "LAUNCHER",
      defaultValue = ETCD,
      description = "the launcher of another build, 'etcd' for the one on the PATH, or 'none'")
  private String versus;

  @Option(
      names = "--quota",
      paramLabel = "BYTES",
      description =
          "Conclave's --quota-backend-bytes, or 0 for no flag; by default the flag is passed if the"
              + " values and their history need more than 2 GiB")
  private Optional<String> quota;

  @Option(names = "--java-opts", paramLabel = "FLAGS", description = "JAVA_OPTS of the launchers")
  private Optional<String> javaOptions;

  @Option(
      names = "--directory",
      paramLabel = "DIR",
      defaultValue = "${sys:java.io.tmpdir}",
      description = "where the data directories are created; it must be on a disk")
  private Path directory;

  @Option(
      names = "--port",
      paramLabel = "N",
      description = "the client port, followed by the peer port; by default free ones")
  private Optional<Integer> port;

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      defaultValue = "table",
      description = "${COMPLETION-CANDIDATES}")
  private Report format;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "show this text")
  private boolean helpRequested;

  /** Measures and prints; called by the command line library. */
  @Override
  public Integer call() throws InterruptedException {
    KubernetesPlan plan;
    try {
      plan =
          new KubernetesPlan(
              KubernetesPlan.bytes(size),
              KubernetesPlan.bytes(updates.orElse(size)),
              Duration.ofSeconds(settleSeconds),
              quota.map(KubernetesPlan::bytes));
      if (port.filter(number -> number < 1 || number > 65_534).isPresent()) {
        throw new IllegalArgumentException("--port must be 1 to 65534, not " + port.get());
      }
    } catch (IllegalArgumentException e) {
      System.err.println(e.getMessage());
      return CommandLine.ExitCode.USAGE;
    }
    try {
      Path home = Files.createTempDirectory(directory, "conclave-bench-");
      System.err.println("the servers keep their files in " + home);
      try {
        compare(plan, home);
      } finally {
        DurableFiles.deleteTree(home);
      }
      return CommandLine.ExitCode.OK;
    } catch (IOException e) {
      System.err.println(
          e instanceof NoSuchFileException ? "not found: " + e.getMessage() : e.getMessage());
      return CommandLine.ExitCode.SOFTWARE;
    }
  }

  private void compare(KubernetesPlan plan, Path home) throws IOException, InterruptedException {
    Certificates certificates = Certificates.generate(home.resolve("certificates"));
    certificates.use();
    List<String> launchers = new ArrayList<>();
    launchers.add(
        server.isPresent()
            ? server.get()
            : LaunchCommand.projectRoot().resolve("deploy/bin/conclave").toString());
    if (!versus.equals("none")) {
      launchers.add(versus);
    }
    List<String> labels = new ArrayList<>();
    List<Map<Figure, Double>> results = new ArrayList<>();
    for (String launcher : launchers) {
      boolean isEtcd = launcher.equals(ETCD);
      String label = isEtcd ? ETCD : labels.isEmpty() ? "Conclave" : "other build";
      Path own = Files.createDirectory(home.resolve("server" + labels.size()));
      try (MemberProcess member =
          MemberProcess.prepare(
              LaunchCommand.installed(Path.of(launcher)).secured(certificates),
              // The servers must not inherit the small heap of this client.
              Map.of("JAVA_OPTS", javaOptions.orElse("")),
              "bench",
              own,
              port.map(FreePorts::from).orElseGet(FreePorts::take))) {
        Consumer<String> progress = line -> System.err.println(label + ": " + line);
        results.add(new KubernetesRun(plan, member, isEtcd, progress).measure());
      }
      labels.add(label);
      DurableFiles.deleteTree(own);
    }
    System.out.print(format.render(Figure.cells(labels, results), column -> column == 0));
  }
}
