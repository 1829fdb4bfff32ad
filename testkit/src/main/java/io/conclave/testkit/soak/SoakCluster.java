package io.conclave.testkit.soak;

import io.conclave.loopback.FreePort;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.Polling;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WrongResponse;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Three members and an archiver, with TLS, users and short intervals. The launchers start them, so
 * their JVMs have the options of production.
 */
final class SoakCluster implements AutoCloseable {
  static final String PASSWORD = "soak";

  private static final List<String> FLAGS =
      List.of(
          "--election-timeout=5000", // A leader's state grows only for as long as it leads.
          "--snapshot-count=300",
          "--auto-compaction-retention=20s",
          "--corrupt-check-time=20s",
          "--compact-hash-check-time=10s",
          "--watch-progress-notify-interval=5s",
          "--grpc-keepalive-interval=5s",
          "--auth-token-ttl=30",
          "--bcrypt-cost=4");

  private static final String SETTINGS =
      "-Dconclave.persistence.segment-size=1MiB -Dconclave.persistence.values.file-size=1MiB"
          + " -Dconclave.persistence.values.scrub-interval=20s";

  private final Path home;
  private final Path archive;
  private final Path copy;
  private final Certificates certificates;
  private final Certificates renewed;
  private final ProcessCluster cluster;
  private final URI archiverUrl = URI.create("http://127.0.0.1:" + FreePort.take());
  private volatile @Nullable Process archiver;

  SoakCluster(Path home) throws IOException, InterruptedException {
    this.home = home;
    archive = home.resolve("archiver/archive");
    copy = Files.createDirectories(home.resolve("archiver/copy"));
    certificates = Certificates.generate(home.resolve("certificates"));
    certificates.use();
    // A renewal drops the member's TLS sessions and would hide their growth, so only one has it.
    renewed = new Certificates(Files.createDirectory(home.resolve("renewed")));
    try (Stream<Path> files = Files.list(certificates.directory())) {
      for (Path file : files.toList()) {
        Files.copy(file, renewed.directory().resolve(file.getFileName()));
      }
    }
    LaunchCommand member =
        LaunchCommand.installed(LaunchCommand.conclavectl().resolveSibling("conclave"))
            .under(List.of("env", "JAVA_OPTS=" + SETTINGS));
    cluster =
        ProcessCluster.prepare(
            index -> member.secured(index == 0 ? renewed : certificates), 3, home);
  }

  /** Starts the processes. One follower is spared the collections that measure the live heap. */
  List<SampledProcess> start() throws Exception {
    Runtime.getRuntime().addShutdownHook(new Thread(this::close));
    cluster.form(FLAGS.toArray(String[]::new));
    MemberProcess leader = cluster.awaitLeader();
    System.out.println("The leader is " + leader.name() + ".");
    ctl("user", "add", "root:" + PASSWORD);
    ctl("user", "grant-role", "root", "root");
    ctl("role", "add", "app");
    ctl("role", "grant-permission", "app", "readwrite", "/app/", "--prefix");
    ctl("user", "add", "app:" + PASSWORD);
    ctl("user", "grant-role", "app", "app");
    ctl("auth", "enable");
    List<SampledProcess> processes = new ArrayList<>();
    MemberProcess spared = cluster.others(leader).getLast();
    for (MemberProcess member : cluster.members()) {
      processes.add(
          new SampledProcess(
              member.name(), member.pid(), member.dataDirectory(), !member.equals(spared)));
    }
    Process started =
        Programs.start(
            command(
                "--user=root:" + PASSWORD,
                "archive",
                "run",
                archive.toString(),
                "--keep=30s",
                "--snapshot-interval=20s",
                "--copy-to=" + copy,
                "--listen-metrics=" + archiverUrl.getAuthority()),
            home.resolve("archiver.log"));
    archiver = started;
    Polling.await(() -> "the archiver's first snapshot", () -> !archived(".db").isEmpty());
    processes.add(new SampledProcess("archiver", started.pid(), home.resolve("archiver"), true));
    return processes;
  }

  List<URI> clientUrls() {
    return cluster.members().stream().map(MemberProcess::clientUrl).toList();
  }

  /** Returns the operator's regular work. */
  List<Activity> activities() {
    return List.of(
        new Activity("certificate renewals", Duration.ofSeconds(30), round -> renewCertificate()),
        new Activity("archive merges", Duration.ofSeconds(20), round -> makeMergeDue()),
        new Activity("archiver scrapes", Duration.ofSeconds(10), round -> scrapeArchiver()));
  }

  private void renewCertificate() throws IOException, InterruptedException {
    Certificates.generate(renewed.directory(), List.of("--member", "member"));
  }

  /** The archiver merges files once they are ten minutes old, which no flag changes. */
  private void makeMergeDue() {
    long longAgo = Instant.now().minus(Duration.ofHours(1)).toEpochMilli();
    archived(".changes").forEach(file -> file.setLastModified(longAgo));
  }

  private List<File> archived(String suffix) {
    File[] files = archive.toFile().listFiles((directory, name) -> name.endsWith(suffix));
    return files == null ? List.of() : List.of(files);
  }

  private void scrapeArchiver() throws IOException {
    String metrics =
        WireConnection.exchange(archiverUrl, WireRequest.get("/metrics"), Clients.TIMEOUT).text();
    WrongResponse.check(metrics.contains("conclave_archive_revision"), metrics);
  }

  void requireAlive() {
    cluster.members().forEach(MemberProcess::requireAlive);
    Process running = archiver;
    WrongResponse.check(running != null && running.isAlive(), "the archiver has ended");
  }

  void requireNoRepair() {
    List<String> repairs = cluster.repairs();
    if (!repairs.isEmpty()) {
      throw new WrongResponse(String.join("\n", repairs));
    }
  }

  /** Stops the archiver, and fails unless the archive and its copy are current and intact. */
  void verifyArchives() throws IOException, InterruptedException {
    ctl("archive", "status", archive.toString(), "--max-age=3m");
    Process running = archiver;
    if (running != null) {
      running.destroy();
      WrongResponse.check(
          running.waitFor(ProcessCluster.PATIENCE.toSeconds(), TimeUnit.SECONDS),
          "the archiver does not stop");
    }
    ctl("archive", "verify", archive.toString());
    ctl("archive", "verify", copy.toString());
  }

  private void ctl(String... arguments) throws IOException, InterruptedException {
    Programs.run(command(arguments), home.resolve("conclavectl.log"));
  }

  private List<String> command(String... arguments) throws IOException {
    String endpoints = clientUrls().stream().map(URI::toString).collect(Collectors.joining(","));
    return Stream.of(
            List.of("env", "ETCDCTL_API=3", LaunchCommand.conclavectl().toString()),
            List.of("--endpoints=" + endpoints, "--dial-timeout=30s", "--command-timeout=30s"),
            certificates.clientFlags(),
            List.of(arguments))
        .flatMap(List::stream)
        .toList();
  }

  @Override
  public void close() {
    Process running = archiver;
    if (running != null) {
      running.destroyForcibly();
    }
    cluster.close();
  }
}
