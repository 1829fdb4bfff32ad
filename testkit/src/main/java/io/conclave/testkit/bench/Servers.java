package io.conclave.testkit.bench;

import io.conclave.persistence.disk.DurableFiles;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Starts the programs of one section. Closing it kills the servers and deletes their files. */
final class Servers implements AutoCloseable {
  private static final Duration POLL = Duration.ofMillis(25);
  private static final Duration COMMAND_TIMEOUT = Duration.ofHours(1);

  private final Optional<Path> previous;
  private final Optional<Path> etcdDirectory;
  private final Path home;
  private final List<MemberProcess> members = new ArrayList<>();
  private Optional<Certificates> certificates = Optional.empty();

  /** Without an {@code etcdDirectory}, etcd and etcdctl are those on the {@code PATH}. */
  Servers(Optional<Path> previous, Optional<Path> etcdDirectory, Path directory)
      throws IOException {
    this.previous = previous;
    this.etcdDirectory = etcdDirectory;
    this.home = Files.createTempDirectory(directory, "conclave-bench-");
  }

  Path home() {
    return home;
  }

  List<Side> sides() {
    return previous.isPresent() ? List.of(Side.values()) : List.of(Side.CONCLAVE, Side.ETCD);
  }

  Path launcher(Side side) throws IOException {
    return switch (side) {
      case CONCLAVE -> LaunchCommand.projectRoot().resolve("deploy/bin/conclave");
      case PREVIOUS -> previous.orElseThrow();
      case ETCD -> etcdDirectory.orElse(Path.of("")).resolve("etcd");
    };
  }

  /** Makes all further servers and clients use mutual TLS. */
  void useTls() throws IOException, InterruptedException {
    certificates = Optional.of(Certificates.generate(home.resolve("certificates")));
    certificates.get().use();
  }

  /** Creates the members of a cluster, without starting them. */
  List<MemberProcess> prepare(Side side, int size) throws IOException {
    return prepare(side, size, "");
  }

  /** Like {@link #prepare(Side, int)}, with these {@code JAVA_OPTS} unless the side is etcd. */
  List<MemberProcess> prepare(Side side, int size, String javaOptions) throws IOException {
    LaunchCommand plain = LaunchCommand.installed(launcher(side));
    // A launcher must not inherit the heap of this client.
    var environment =
        side == Side.ETCD ? Map.of("ETCD_ENABLE_V2", "true") : Map.of("JAVA_OPTS", javaOptions);
    for (int i = 0; i < size; i++) {
      String name = "bench" + members.size();
      members.add(
          MemberProcess.prepare(
              certificates.map(plain::secured).orElse(plain),
              environment,
              name,
              Files.createDirectory(home.resolve(name))));
    }
    return List.copyOf(members.subList(members.size() - size, members.size()));
  }

  /** Starts a new cluster, and returns its leader once all members are healthy. */
  MemberProcess start(Side side, int size) throws IOException, InterruptedException {
    List<MemberProcess> cluster = prepare(side, size);
    start(cluster);
    return leader(cluster);
  }

  static MemberProcess leader(List<MemberProcess> cluster) throws IOException {
    return cluster.stream()
        .filter(
            member -> cluster.size() == 1 || ProcessCluster.leads(member, ProcessCluster.PATIENCE))
        .findFirst()
        .orElseThrow(() -> new IOException("no member leads" + cluster.getFirst().logTail()));
  }

  /** Starts or restarts a cluster, and waits until all members are healthy. */
  static void start(List<MemberProcess> cluster) throws IOException, InterruptedException {
    for (MemberProcess member : cluster) {
      member.start(List.of("--initial-cluster", ProcessCluster.initialCluster(cluster)));
    }
    for (MemberProcess member : cluster) {
      awaitHealth(member, POLL);
    }
  }

  static void awaitHealth(MemberProcess member, Duration poll)
      throws IOException, InterruptedException {
    long begun = System.nanoTime();
    while (!ProcessCluster.ask(member, "/health").contains("true")) {
      if (!member.isAlive() || System.nanoTime() - begun > ProcessCluster.PATIENCE.toNanos()) {
        throw new IOException("a server did not start" + member.logTail());
      }
      Thread.sleep(poll);
    }
  }

  /** Kills servers and deletes their data, so that the rounds of a section do not fill the disk. */
  static void discard(List<MemberProcess> cluster) throws IOException {
    for (MemberProcess member : cluster) {
      member.close();
      DurableFiles.deleteTree(member.dataDirectory());
    }
  }

  static Target target(Side side, MemberProcess member) {
    return Target.parse(member.clientUrl().toString(), side.name(), false);
  }

  /** The standard output and the standard error of a command. */
  record Output(String out, String errors) {}

  /** Runs a command in the project's root with these {@code JAVA_OPTS}, and fails if it does. */
  Output run(String javaOptions, List<String> command) throws IOException, InterruptedException {
    Path out = home.resolve("out");
    Path errors = home.resolve("errors");
    var builder = new ProcessBuilder(command).directory(LaunchCommand.projectRoot().toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("ETCDCTL_"));
    builder.environment().putAll(Map.of("ETCDCTL_API", "3", "JAVA_OPTS", javaOptions));
    etcdDirectory.ifPresent(first ->
        builder.environment().merge("PATH", first.toString(), (old, added) -> added + ":" + old));
    Process process = builder.redirectOutput(out.toFile()).redirectError(errors.toFile()).start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroy));
    if (!process.waitFor(COMMAND_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        || process.exitValue() != 0) {
      process.destroy();
      throw new IOException(String.join(" ", command) + " failed:\n" + Files.readString(errors));
    }
    return new Output(Files.readString(out), Files.readString(errors));
  }

  @Override
  public void close() throws IOException {
    members.forEach(MemberProcess::close);
    DurableFiles.deleteTree(home);
  }
}
