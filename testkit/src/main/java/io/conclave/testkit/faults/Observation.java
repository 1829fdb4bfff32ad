package io.conclave.testkit.faults;

import io.conclave.testkit.wire.WireRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** What clients get from a cluster, and what it says at the same time. */
record Observation(List<Member> members, Statement doctor, Set<String> alerts) {
  /** How long a probe waits for a quorum, unless the cluster is known to be slow. */
  private static final Duration PROBE_PATIENCE = Duration.ofSeconds(1);

  /** A probe. The metrics port follows etcd 3, and the client port etcd 2. */
  enum Probe {
    LIVE(Host.METRICS_PORT, "/livez"),
    READY(Host.METRICS_PORT, "/readyz"),
    HEALTH(Host.METRICS_PORT, "/health"),
    READY_OF_V2(Host.CLIENT_PORT, "/readyz"),
    HEALTH_OF_V2(Host.CLIENT_PORT, "/health");

    private final int port;
    private final String path;

    Probe(int port, String path) {
      this.port = port;
      this.path = path;
    }

    private boolean passesAt(Host host) {
      return HostedCluster.send(host.url(port), WireRequest.get(path))
          .filter(response -> response.status() == 200)
          .isPresent();
    }
  }

  /** The observations at one member. */
  record Member(
      Host host,
      boolean writes,
      boolean reads,
      Duration readTime,
      boolean isWatchSilent,
      boolean isEventDue,
      boolean hasWatchEnded,
      Set<Probe> passed,
      Statement page) {
    boolean serves() {
      return writes && reads;
    }
  }

  static Observation of(HostedCluster cluster, Map<Host, Client> clients)
      throws InterruptedException, ExecutionException {
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      Future<Statement> doctor = threads.submit(() -> Statement.ofDoctor(cluster));
      Future<Set<String>> alerts = threads.submit(() -> Alerts.firing(cluster));
      List<Client> due =
          clients.values().stream().filter(client -> client.isEventDue(clients.values())).toList();
      List<Future<Member>> pending = new ArrayList<>();
      clients.forEach((host, client) ->
          pending.add(threads.submit(() -> at(host, client, due.contains(client), threads))));
      List<Member> members = new ArrayList<>();
      for (Future<Member> member : pending) {
        members.add(member.get());
      }
      return new Observation(members, doctor.get(), alerts.get());
    }
  }

  private static Member at(Host host, Client client, boolean isEventDue, ExecutorService threads)
      throws InterruptedException, ExecutionException {
    boolean isWatchSilent = client.isWatchSilent();
    Future<Boolean> writes = threads.submit(() -> client.put());
    Future<Statement> page = threads.submit(() -> Statement.ofPage(host));
    // A probe can take seconds, so all begin with the calls and describe the same moment.
    Map<Probe, Future<Boolean>> probes = new EnumMap<>(Probe.class);
    for (Probe probe : Probe.values()) {
      probes.put(probe, threads.submit(() -> probe.passesAt(host)));
    }
    long readNanos = System.nanoTime();
    boolean reads = client.read();
    Duration readTime = Duration.ofNanos(System.nanoTime() - readNanos);
    Set<Probe> passed = EnumSet.noneOf(Probe.class);
    for (var probe : probes.entrySet()) {
      if (probe.getValue().get()) {
        passed.add(probe.getKey());
      }
    }
    return new Member(
        host,
        writes.get(),
        reads,
        readTime,
        isWatchSilent,
        isEventDue,
        client.hasWatchEnded(),
        passed,
        page.get());
  }

  boolean commits() {
    return members.stream().anyMatch(Member::writes);
  }

  /**
   * Whether the parts of this observation may describe different states. They take seconds, so a
   * page can change before {@code doctor} has started, and a link can stall for longer than a probe
   * waits but not as long as a call does. This method reads the pages again.
   */
  boolean spansChange() {
    return members.stream()
        .anyMatch(member ->
            (member.reads && member.readTime.compareTo(PROBE_PATIENCE) > 0)
                || !Statement.ofPage(member.host).headline().equals(member.page.headline()));
  }
}
