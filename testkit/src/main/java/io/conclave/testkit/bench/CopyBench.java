package io.conclave.testkit.bench;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.copy.CopyState;
import io.conclave.loopback.FreePort;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.GrpcClient;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code conclave-bench copy}, which measures {@code archive run --copy-to}. */
@Command(
    name = "copy",
    sortOptions = false,
    showDefaultValues = true,
    description = {
      "Measures the lag, the requests and the memory of an archiver that copies to MinIO while"
          + " Conclave takes writes of 3 KB. Then it copies to an empty directory, and to one with"
          + " the files of a week, to show whether the memory grows with the copy.",
      ""
    })
final class CopyBench implements Callable<Integer> {
  @Option(names = "--minio", paramLabel = "FILE", description = "the MinIO server")
  private String minio = "minio";

  @Option(names = "--encrypt-to", paramLabel = "FILE", description = "an OpenPGP public key")
  private List<Path> keys = new ArrayList<>();

  @Option(names = "--files", paramLabel = "N", description = "files in the large copy; 0 omits it")
  private int files = 75_600;

  @Option(names = "--rate", paramLabel = "N", description = "writes per second")
  private int rate = 1000;

  @Option(names = "--seconds", paramLabel = "N", description = "duration of the writes")
  private int seconds = 60;

  @Mixin private ServerOptions options = new ServerOptions();

  private final List<List<String>> rows = new ArrayList<>();
  private String address = "";
  private String secret = "";

  /** Measures and prints; called by the command line library. */
  @Override
  public Integer call() throws IOException, InterruptedException {
    List<String> problems = new ArrayList<>();
    BenchPlan.within(problems, "--files", files, 0, 10_000_000);
    BenchPlan.within(problems, "--rate", rate, 1, 10_000);
    BenchPlan.within(problems, "--seconds", seconds, 1, 600);
    BenchPlan.refuse(problems);
    return options.runInDirectory(this::measure);
  }

  private void measure(Path home) throws IOException, InterruptedException {
    address = "127.0.0.1:" + FreePort.take();
    secret = UUID.randomUUID().toString();
    rows.add(
        List.of("target", "writes/s", "mean lag, s", "longest, s", "requests a day", "peak MB"));
    Path data = home.resolve("minio");
    Files.createDirectories(data.resolve("bucket"));
    Process server =
        start(home, List.of(minio, "server", data.toString(), "--quiet", "--address", address));
    try {
      awaitMinio(server);
      load("MinIO", home.resolve("to-minio"), "s3://bucket/archive");
      if (files > 0) {
        load("empty directory", home.resolve("to-empty"), home.resolve("empty").toString());
        // The archiver only lists a target, but it takes an empty file for a damaged one.
        Path large = Files.createDirectory(home.resolve("large"));
        for (int i = 1; i <= files; i++) {
          Files.write(
              large.resolve(String.format(Locale.ROOT, "0001-%012d-%012d.changes", i, i)),
              new byte[1]);
        }
        load("large directory", home.resolve("to-large"), large.toString());
      }
    } finally {
      server.destroyForcibly().waitFor();
    }
    System.out.print(options.render(rows));
  }

  private void load(String name, Path home, String target)
      throws IOException, InterruptedException {
    Path launcher = Path.of(options.launcher());
    Path archive = home.resolve("archive");
    try (MemberProcess member = options.prepare(LaunchCommand.installed(launcher), home);
        GrpcClient grpc = ArchiveBench.start(member)) {
      List<String> command = new ArrayList<>();
      command.add(launcher.resolveSibling("conclavectl").toString());
      command.addAll(List.of("archive", "run", archive.toString(), "--copy-to=" + target));
      command.add("--endpoints=" + member.clientUrl());
      keys.forEach(key -> command.add("--encrypt-to=" + key));
      Process archiver = start(home, command);
      try {
        var load =
            new ArchiverLoad(
                grpc, archiver, () -> CopyState.read(archive).map(CopyState::revision).orElse(0L));
        load.awaitStart();
        double before = requests();
        long begun = System.nanoTime();
        ArchiverLoad.Result result = load.run(rate, seconds);
        double days = (double) (System.nanoTime() - begun) / Duration.ofDays(1).toNanos();
        rows.add(
            List.of(
                name,
                Report.ifKnown("%,.0f", result.rate()),
                Report.ifKnown("%.1f", result.meanLag()),
                Report.ifKnown("%.1f", result.longestLag()),
                Report.ifKnown("%,.0f", (requests() - before) / days),
                Report.ifKnown("%,.0f", result.archiver().peakBytes() / 1e6)));
      } finally {
        archiver.destroyForcibly().waitFor();
      }
    }
  }

  /** Starts MinIO or an archiver, without the user's own settings for them. */
  private Process start(Path home, List<String> command) throws IOException {
    var builder = new ProcessBuilder(command);
    Map<String, String> variables = builder.environment();
    variables.keySet().removeIf(name -> name.matches("(?i)(ETCDCTL|AWS|MINIO)_.*|.*_proxy"));
    variables.putAll(options.environment());
    variables.putAll(
        Map.of(
            "HOME", home.toString(),
            "AWS_ENDPOINT_URL", "http://" + address,
            "AWS_ACCESS_KEY_ID", "bench",
            "AWS_SECRET_ACCESS_KEY", secret,
            "MINIO_ROOT_USER", "bench",
            "MINIO_ROOT_PASSWORD", secret,
            "MINIO_UPDATE", "off",
            "MINIO_BROWSER", "off",
            "MINIO_PROMETHEUS_AUTH_TYPE", "public"));
    Process process =
        builder.redirectOutput(Redirect.DISCARD).redirectError(Redirect.INHERIT).start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    return process;
  }

  private void awaitMinio(Process server) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + ProcessCluster.PATIENCE.toNanos();
    while (server.isAlive() && System.nanoTime() < deadline) {
      try {
        get("health/cluster");
        return;
      } catch (IOException starting) {
        Thread.sleep(100);
      }
    }
    throw new IOException(minio + " did not start");
  }

  /** Returns the number of S3 requests that MinIO has counted. */
  private double requests() throws IOException {
    return get("metrics/v3/api/requests")
        .lines()
        .filter(line -> line.startsWith("minio_api_requests_total{"))
        .map(line -> Double.valueOf(line.substring(line.lastIndexOf(' '))))
        .reduce(Double::sum)
        .orElseThrow(() -> new IOException(minio + " does not count requests: use a newer one"));
  }

  private String get(String path) throws IOException {
    URI url = URI.create("http://" + address + "/minio/" + path);
    try (InputStream in = url.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
      return Bytes.adopt(in.readAllBytes()).utf8();
    }
  }
}
