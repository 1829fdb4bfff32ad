package io.conclave.testkit.bench;

import io.conclave.persistence.disk.DurableFiles;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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

  @Mixin private SizeOption size;
  @Mixin private ServerOptions options;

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

  /** Measures and prints; called by the command line library. */
  @Override
  public Integer call() throws IOException, InterruptedException {
    var plan =
        new KubernetesPlan(
            size.bytes(),
            updates.map(KubernetesPlan::bytes).orElseGet(size::bytes),
            Duration.ofSeconds(settleSeconds),
            quota.map(KubernetesPlan::bytes));
    return options.runInDirectory(home -> compare(plan, home));
  }

  private void compare(KubernetesPlan plan, Path home) throws IOException, InterruptedException {
    Certificates certificates = Certificates.generate(home.resolve("certificates"));
    certificates.use();
    List<String> launchers = new ArrayList<>();
    launchers.add(options.launcher());
    if (!versus.equals("none")) {
      launchers.add(versus);
    }
    List<String> labels = new ArrayList<>();
    List<Map<Figure, Double>> results = new ArrayList<>();
    for (String launcher : launchers) {
      boolean isEtcd = launcher.equals(ETCD);
      String label = isEtcd ? ETCD : labels.isEmpty() ? "Conclave" : "other build";
      Path own = home.resolve("server" + labels.size());
      try (MemberProcess member =
          options.prepare(LaunchCommand.installed(Path.of(launcher)).secured(certificates), own)) {
        Consumer<String> progress = line -> System.err.println(label + ": " + line);
        results.add(new KubernetesRun(plan, member, isEtcd, progress).measure());
      }
      labels.add(label);
      DurableFiles.deleteTree(own);
    }
    System.out.print(options.render(Figure.cells(labels, results)));
  }
}
