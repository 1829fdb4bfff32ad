package io.conclave.testkit.bench;

import io.conclave.ctl.archive.read.Archive;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.process.ServerUsage;
import io.conclave.testkit.wire.GrpcClient;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code conclave-bench archive}, which measures the continuous archive. */
@Command(
    name = "archive",
    sortOptions = false,
    showDefaultValues = true,
    description = {
      "Measures the lag and the memory of 'conclavectl archive run' while Conclave, and then etcd,"
          + " takes writes of 3 KB. Then it generates a large archive, and times 'archive restore',"
          + " 'archive verify' and the history of one key. At last it continues the large archive"
          + " under the same writes.",
      "",
      "etcd restores the result, and every key is checked. It needs etcd and etcdctl on the PATH,"
          + " and free disk space of four times the size plus 3 KB for each revision.",
      ""
    })
final class ArchiveBench implements Callable<Integer> {
  private static final String QUOTA = "--quota-backend-bytes=32000000000";
  private static final int WINDOW_BYTES = 4 << 20;

  @Mixin private SizeOption size = new SizeOption();

  @Option(names = "--revisions", paramLabel = "N", description = "revisions after the snapshot")
  private int revisions = 100_000;

  @Option(names = "--rate", paramLabel = "N", description = "writes per second")
  private int rate = 1000;

  @Option(names = "--seconds", paramLabel = "N", description = "duration of the writes")
  private int seconds = 30;

  @Mixin private ServerOptions options = new ServerOptions();

  private final List<List<String>> steps = new ArrayList<>();

  /** Measures and prints; called by the command line library. */
  @Override
  public Integer call() throws IOException, InterruptedException {
    List<String> problems = new ArrayList<>();
    BenchPlan.within(problems, "--size", size.bytes(), 1_000_000, 10_000_000_000L);
    BenchPlan.within(problems, "--revisions", revisions, 1, 100_000_000);
    BenchPlan.within(problems, "--rate", rate, 1, 10_000);
    BenchPlan.within(problems, "--seconds", seconds, 1, 600);
    BenchPlan.refuse(problems);
    return options.runInDirectory(this::measure);
  }

  private void measure(Path home) throws IOException, InterruptedException {
    ArchiverLoad.Result ofConclave;
    try (MemberProcess member = prepare(options.launcher(), home.resolve("conclave"));
        GrpcClient grpc = start(member)) {
      ofConclave = load(member, grpc, home.resolve("of-conclave"));
    }
    try (MemberProcess etcd = prepare("etcd", home.resolve("etcd"))) {
      ArchiverLoad.Result ofEtcd;
      long clusterId;
      try (GrpcClient grpc = start(etcd)) {
        ofEtcd = load(etcd, grpc, home.resolve("of-etcd"));
        clusterId =
            grpc.call(KvService.RANGE, new RangeRequest().key("/")).headerOrEmpty().clusterId();
      }
      etcd.kill();
      DurableFiles.deleteTree(etcd.dataDirectory());
      ArchiverLoad.Result ofLarge = measureLarge(home, etcd, clusterId);
      System.out.println(options.render(ArchiverLoad.cells(ofConclave, ofEtcd, ofLarge)));
      System.out.print(options.render(steps));
    }
  }

  /** etcd derives its cluster id from its peer URL, so the restored etcd continues the archive. */
  private ArchiverLoad.Result measureLarge(Path home, MemberProcess etcd, long clusterId)
      throws IOException, InterruptedException {
    Path archive = home.resolve("large");
    Path file = home.resolve("restored.db");
    Path output = home.resolve("output");
    var generated =
        new GeneratedArchive((int) (size.bytes() / GeneratedArchive.VALUE_BYTES), revisions);
    generated.write(archive, home, clusterId);
    System.err.printf("the archive takes %,d MB%n", ServerUsage.diskBytes(archive) / 1_000_000);

    double restore =
        time(
            output,
            conclavectl(
                "archive", "restore", "--keep-revision", archive.toString(), file.toString()));
    double plain =
        time(
            output,
            command(
                "etcdctl",
                "snapshot",
                "restore",
                file.toString(),
                "--name=" + etcd.name(),
                "--data-dir=" + etcd.dataDirectory(),
                "--initial-cluster=" + ProcessCluster.initialCluster(List.of(etcd)),
                "--initial-advertise-peer-urls=" + etcd.peerUrl()));
    Files.delete(file);
    steps.add(List.of("step", "seconds", "ratio to etcd's restore"));
    step("etcdctl snapshot restore, which replays nothing", plain, "");
    step("archive restore", restore, Report.quotient(restore, plain));
    step("archive verify", time(output, conclavectl("archive", "verify", archive.toString())), "");
    try (GrpcClient grpc = start(etcd)) {
      generated.check(grpc);
      String key = GeneratedArchive.key(0).utf8();
      step(
          "history of one key",
          time(
              output,
              conclavectl(
                  "history", "--endpoints=" + etcd.clientUrl(), "--archive=" + archive, key)),
          "");
      long listed = Files.readAllLines(output).stream().filter(line -> line.contains(key)).count();
      if (listed != generated.updatesOf(0)) {
        throw new IOException(
            "history listed %d changes, not %d".formatted(listed, generated.updatesOf(0)));
      }
      return load(etcd, grpc, archive);
    }
  }

  private MemberProcess prepare(String launcher, Path home) throws IOException {
    return options.prepare(LaunchCommand.installed(Path.of(launcher)), home);
  }

  static GrpcClient start(MemberProcess server) throws IOException, InterruptedException {
    KubernetesClient.start(server, List.of(QUOTA), new KubernetesObjects(1)).close();
    return new GrpcClient(server.clientUrl(), KubernetesClient.TIMEOUT, WINDOW_BYTES);
  }

  private ArchiverLoad.Result load(MemberProcess server, GrpcClient grpc, Path archive)
      throws IOException, InterruptedException {
    System.err.printf("writing for %d s beside the archiver of %s%n", seconds, archive);
    Process archiver =
        conclavectl("archive", "run", "--endpoints=" + server.clientUrl(), archive.toString())
            .redirectOutput(Redirect.DISCARD)
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(archiver::destroyForcibly));
    try {
      var load = new ArchiverLoad(grpc, archiver, () -> Archive.open(archive).newest().last());
      load.awaitStart();
      return load.run(rate, seconds);
    } finally {
      archiver.destroyForcibly().waitFor();
    }
  }

  private ProcessBuilder conclavectl(String... arguments) throws IOException {
    return command(Path.of(options.launcher()).resolveSibling("conclavectl").toString(), arguments);
  }

  private ProcessBuilder command(String program, String... arguments) {
    var builder = new ProcessBuilder(program).redirectError(Redirect.INHERIT);
    builder.command().addAll(List.of(arguments));
    builder.environment().keySet().removeIf(name -> name.startsWith("ETCDCTL_"));
    builder.environment().put("ETCDCTL_API", "3");
    builder.environment().putAll(options.environment());
    return builder;
  }

  /** Runs a command, and returns the seconds from its start to its end. */
  private static double time(Path output, ProcessBuilder command)
      throws IOException, InterruptedException {
    long begun = System.nanoTime();
    if (command.redirectOutput(output.toFile()).start().waitFor() != 0) {
      throw new IOException(String.join(" ", command.command()) + " failed");
    }
    return (System.nanoTime() - begun) / 1e9;
  }

  private void step(String name, double duration, String ratio) {
    steps.add(List.of(name, Report.ifKnown("%.2f", duration), ratio));
    System.err.println(name + ": " + Report.ifKnown("%.2f s", duration));
  }
}
