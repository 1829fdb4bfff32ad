package io.conclave.testkit.faults;

import io.conclave.ctl.connection.Json;
import io.conclave.testkit.process.FreePorts;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.Polling;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.process.SyncDelay;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/** Runs one member on each host, and injects the faults of disks and processors. */
final class HostedCluster implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** After a fault of 30 s, TCP repeats a packet within 22 s. */
  private static final int STALL_SECONDS_MAX = 30;

  final Network network;
  final Shell shell;
  private final List<MemberProcess> members = new ArrayList<>();
  private final List<SyncDelay> delays;
  private final Set<Host> frozen = new HashSet<>();
  private final List<FutureTask<Void>> repeated = new ArrayList<>();
  private volatile boolean isHealing;

  /** A step of a fault. */
  interface Step {
    void run() throws IOException, InterruptedException;
  }

  /** Creates the members, each with a file system in memory, without starting them. */
  HostedCluster(LaunchCommand command, int size, Path home)
      throws IOException, InterruptedException {
    this(command, size, home, Network.FAR_MILLIS);
  }

  /** Creates the members in a network whose delayed links have this round trip. */
  HostedCluster(LaunchCommand command, int size, Path home, int farMillis)
      throws IOException, InterruptedException {
    shell = new Shell(home);
    network = new Network(shell, size, farMillis);
    delays = SyncDelay.prepare(size, home);
    for (Host host : hosts()) {
      shell.run("mkdir -p $1/data; mount -t tmpfs -o size=2g,mode=700 tmpfs $1/data", host.name());
      var urls =
          new FreePorts(
              host.url(Host.CLIENT_PORT),
              URI.create("http://" + host.domainName() + ":" + Host.PEER_PORT));
      members.add(
          MemberProcess.prepare(
              command.under(delays.get(host.number() - 1).runner()).under(host.runner()),
              Map.of(),
              host.name(),
              home.resolve(host.name()),
              urls));
    }
  }

  List<Host> hosts() {
    return network.hosts();
  }

  MemberProcess member(Host host) {
    return members.get(host.number() - 1);
  }

  /** Starts the members that do not run. Pre-vote is etcd's default from 3.5. */
  void start() throws IOException {
    for (Host host : hosts()) {
      if (!member(host).isAlive()) {
        start(host, hosts());
      }
    }
  }

  /** Starts a member that has the {@code listed} ones in its {@code --initial-cluster}. */
  void start(Host host, List<Host> listed, String... flags) throws IOException {
    List<String> all = new ArrayList<>(List.of(flags));
    all.add(
        "--initial-cluster="
            + ProcessCluster.initialCluster(listed.stream().map(this::member).toList()));
    all.add("--listen-peer-urls=http://0.0.0.0:" + Host.PEER_PORT);
    all.add("--listen-metrics-urls=" + host.url(Host.METRICS_PORT));
    all.add("--pre-vote");
    member(host).start(all);
  }

  /** Starts the members that do not run, and waits until each has served a put. */
  void startAndAwaitService() throws Exception {
    start();
    for (Host host : hosts()) {
      MemberProcess member = member(host);
      Polling.await(
          () -> "a put" + member.logTail(),
          () -> {
            member.requireAlive();
            return Client.writesAt(host);
          });
    }
  }

  /**
   * Keeps an earlier fault out of the next row's figures. etcd 3.5 does not replace a stalled
   * connection, and one between followers does not delay the recovery.
   */
  void endStalls() throws Exception {
    for (int waited = 0; hasStalledConnection(); waited++) {
      if (waited == STALL_SECONDS_MAX) {
        System.out.println("Restarting the members, because a connection is still stalled");
        close();
        startAndAwaitService();
        return;
      }
      Thread.sleep(Duration.ofSeconds(1));
    }
  }

  /** Returns the response of a member, or empty if none comes in time. */
  static Optional<WireResponse> send(URI member, WireRequest request) {
    try {
      return Optional.of(WireConnection.exchange(member, request, TIMEOUT));
    } catch (IOException unavailable) {
      return Optional.empty();
    }
  }

  /** Returns the body of a member's response, or {@link Json#NONE}. */
  static Json json(Host host, WireRequest request) {
    try {
      return Json.parse(
          WireConnection.exchange(host.url(Host.CLIENT_PORT), request, TIMEOUT).body());
    } catch (IOException unavailable) {
      return Json.NONE;
    }
  }

  private static Json status(Host host) {
    return json(host, WireRequest.form("POST", "/v3/maintenance/status", "{}"));
  }

  /** Returns the highest term of any member. */
  long term() {
    return hosts().stream()
        .mapToLong(host -> status(host).at("raftTerm").number())
        .max()
        .orElseThrow();
  }

  static boolean leads(Host host) {
    Json status = status(host);
    return !status.at("leader").text().isEmpty()
        && status.at("leader").text().equals(status.at("header").at("member_id").text());
  }

  List<Host> leaderFirst() {
    List<Host> leaders = hosts().stream().filter(HostedCluster::leads).toList();
    return Stream.concat(leaders.stream(), hosts().stream()).distinct().toList();
  }

  /** Whether TCP waits to repeat a packet on an open connection of any host. */
  private boolean hasStalledConnection() throws IOException, InterruptedException {
    for (Host host : hosts()) {
      if (new Shell(shell.directory(), host.runner())
          .run("ss -Htni state established")
          .contains("backoff:")) {
        return true;
      }
    }
    return false;
  }

  void delaySyncs(List<Host> some, Duration delay) {
    some.forEach(host -> delays.get(host.number() - 1).set(delay));
  }

  /** Shrinks the file systems to what they hold. That would fail if a member wrote meanwhile. */
  void fillDisks(List<Host> some) throws IOException, InterruptedException {
    signal("STOP", some);
    for (Host host : some) {
      shell.run(
          "shrink() { mount -o remount,size=$(df -B1 --output=used $1 | tr -dc 0-9) $1; }; shrink"
              + " $1 || shrink $1 || shrink $1", // A system call may still be running.
          host.name() + "/data");
    }
    signal("CONT", some);
  }

  /** Stops the members for 400 of every 500 ms. */
  void starve(List<Host> some) {
    repeat(() -> {
      signal("STOP", some);
      Thread.sleep(400);
      signal("CONT", some);
      Thread.sleep(100);
    });
  }

  /** Stops these members without closing their connections, and resumes those stopped before. */
  synchronized void freezeOnly(List<Host> some) throws IOException, InterruptedException {
    List<Host> before = List.copyOf(frozen);
    frozen.clear();
    signal("CONT", before);
    signal("STOP", some);
    frozen.addAll(some);
  }

  private synchronized void signal(String signal, List<Host> some)
      throws IOException, InterruptedException {
    shell.run(
        "for pid; do kill -" + signal + " $pid; done",
        some.stream()
            .filter(host -> !frozen.contains(host))
            .map(host -> Long.toString(member(host).pid()))
            .toArray(String[]::new));
  }

  /** Repeats a step on another thread until {@link #heal}. */
  void repeat(Step step) {
    var task =
        new FutureTask<Void>(() -> {
          while (!isHealing) {
            step.run();
          }
          return null;
        });
    repeated.add(task);
    Thread.ofPlatform().daemon().start(task);
  }

  /** Ends all faults. */
  void heal() throws IOException, InterruptedException, ExecutionException {
    isHealing = true;
    for (FutureTask<Void> task : repeated) {
      task.get();
    }
    repeated.clear();
    isHealing = false;
    network.heal();
    delaySyncs(hosts(), Duration.ZERO);
    shell.run("for disk in */data; do mount -o remount,size=2g $disk; done");
  }

  @Override
  public void close() {
    members.forEach(MemberProcess::close);
  }
}
