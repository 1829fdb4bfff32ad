package io.conclave.testkit.torture;

import static io.conclave.testkit.process.ProcessCluster.name;

import io.conclave.persistence.disk.DurableFiles;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.process.SyncDelay;
import io.conclave.testkit.torture.PeerRelay.Link;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Adds faults to a {@link ProcessCluster}. The members are numbered from 0, and their peer traffic
 * goes through {@link PeerRelay}s in this process. Not thread-safe.
 */
final class TortureCluster implements AutoCloseable {
  private static final Duration STATS_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration JOIN_LIMIT = Duration.ofSeconds(120);
  private static final Duration SYNC_LIMIT = Duration.ofSeconds(60);
  private static final int POLL_MILLIS = 50;
  private static final int TAIL_LINES = 8;

  private final ProcessCluster processes;
  private final List<MemberProcess> members;
  private final List<PeerRelay> relays;
  private final Optional<Certificates> certificates;
  private final boolean[] running;
  private final MemberChanges changes;

  /** The ids of the members that {@link #heal} replaces, by their numbers. */
  private final Map<Integer, String> leaving = new HashMap<>();

  /** The value of {@code --initial-cluster-state} for each member. */
  private final String[] clusterStates;

  /** The members that {@link #heal} starts on empty directories. */
  private final Set<Integer> wiped = new TreeSet<>();

  /** The members that were replaced since the last wipe. */
  private final Set<Integer> replaced = new TreeSet<>();

  private final boolean autoJoin;

  /** The delay of each member; empty if no fault of the plan delays syncs. */
  private final List<SyncDelay> syncDelays;

  private TortureCluster(
      ProcessCluster processes,
      List<PeerRelay> relays,
      Optional<Certificates> certificates,
      List<SyncDelay> syncDelays,
      boolean autoJoin) {
    this.syncDelays = syncDelays;
    this.autoJoin = autoJoin;
    this.processes = processes;
    this.members = processes.members();
    this.relays = new ArrayList<>(relays);
    this.certificates = certificates;
    this.running = new boolean[members.size()];
    this.changes = new MemberChanges(clientUrls(), this::requireAlive);
    this.clusterStates = new String[members.size()];
    Arrays.fill(clusterStates, "new");
  }

  /** Creates the members without starting them. All files will be below {@code home}. */
  static TortureCluster prepare(Server server, TorturePlan plan, Path home)
      throws IOException, InterruptedException {
    int size = plan.members();
    Optional<Certificates> certificates = Optional.empty();
    if (plan.tls()) {
      certificates = Optional.of(Certificates.generate(home.resolve("certificates")));
      certificates.get().use();
    }
    List<SyncDelay> syncDelays = plan.delaysSyncs() ? SyncDelay.prepare(size, home) : List.of();
    List<LaunchCommand> commands = new ArrayList<>();
    for (int member = 0; member < size; member++) {
      LaunchCommand command = server.command(member, plan);
      if (plan.delaysSyncs()) {
        // Snapshots must often become due while a journal lags.
        String count = System.getenv().getOrDefault("ETCD_SNAPSHOT_COUNT", "200");
        command =
            command
                .under(List.of("env", "ETCD_SNAPSHOT_COUNT=" + count))
                .under(syncDelays.get(member).runner());
      }
      commands.add(certificates.map(command::secured).orElse(command));
    }
    ProcessCluster processes = ProcessCluster.prepare(commands::get, size, home);
    List<PeerRelay> relays = new ArrayList<>();
    for (MemberProcess member : processes.members()) {
      relays.add(PeerRelay.open(member.peerUrl(), size));
    }
    return new TortureCluster(
        processes, relays, certificates, syncDelays, plan.faults().stream().anyMatch(Fault::wipes));
  }

  int size() {
    return members.size();
  }

  List<URI> clientUrls() {
    return members.stream().map(MemberProcess::clientUrl).toList();
  }

  long pid(int member) {
    return members.get(member).pid();
  }

  Path dataDirectory(int member) {
    return members.get(member).dataDirectory();
  }

  /** Returns the directory that etcd's runbooks treat as a member's data. */
  Path memberDirectory(int member) {
    return dataDirectory(member).resolve("member");
  }

  /** Returns the flags with which {@code conclavectl} connects to a member. */
  List<String> clientFlags(int member) {
    List<String> flags = new ArrayList<>(List.of("--endpoints=" + clientUrls().get(member)));
    certificates.ifPresent(files -> flags.addAll(files.clientFlags()));
    return flags;
  }

  /** Returns the flags that name the current peer URLs of a member and of all others. */
  List<String> peerFlags(int member) {
    String all =
        IntStream.range(0, size())
            .mapToObj(other -> name(other) + "=" + relays.get(other).url())
            .collect(Collectors.joining(","));
    String own = relays.get(member).url().toString();
    return List.of("--initial-advertise-peer-urls", own, "--initial-cluster", all);
  }

  /** Starts a member on its existing data. */
  void start(int member) throws IOException {
    List<String> flags = new ArrayList<>(peerFlags(member));
    flags.addAll(List.of("--initial-cluster-state", clusterStates[member]));
    if (autoJoin) {
      flags.add("--auto-join");
    }
    members.get(member).start(flags);
    running[member] = true;
  }

  /** Restarts a member at a new peer URL, and then registers that URL through the member itself. */
  void changeAddress(int member) throws IOException, InterruptedException, TimeoutException {
    String id = changes.id(relays.get(member).url());
    kill(member);
    relays.set(member, PeerRelay.open(members.get(member).peerUrl(), size())).close();
    start(member);
    changes.update(id, relays.get(member).url(), clientUrls().get(member));
  }

  /** Kills all members so that they can be restored, which may bring removed ids back. */
  void killForRestore() throws InterruptedException {
    killAll();
    changes.forgetRemovals();
  }

  void killAll() throws InterruptedException {
    for (int member = 0; member < size(); member++) {
      kill(member);
    }
  }

  /** Starts all members and waits until they serve clients. */
  void form() throws IOException, TimeoutException, InterruptedException {
    for (int member = 0; member < size(); member++) {
      start(member);
    }
    processes.awaitReady(members);
  }

  void kill(int member) throws InterruptedException {
    running[member] = false;
    members.get(member).kill();
  }

  /**
   * Kills a member, and makes the next {@link #heal} delete its data if a quorum keeps its own. A
   * replaced member may still lack the data, so this waits for it first.
   */
  void wipe(int member) throws InterruptedException, TimeoutException {
    for (int other : replaced) {
      changes.awaitVote(clientUrls().get(other));
    }
    if (!replaced.isEmpty()) {
      new Recovery(this, JOIN_LIMIT).await();
      replaced.clear();
    }
    String id = changes.id(relays.get(member).url());
    kill(member);
    if (wiped.size() < (size() - 1) / 2) {
      wiped.add(member);
      changes.noteRemoval(id);
    }
  }

  /** Stops a member gracefully and returns its exit code. */
  int terminate(int member) throws InterruptedException {
    running[member] = false;
    return members.get(member).terminate();
  }

  void pause(int member) throws IOException, InterruptedException {
    members.get(member).pause();
  }

  /** Delays a member's syncs, and returns once one of them waits. */
  void delaySyncs(int member, Duration delay) throws InterruptedException, TimeoutException {
    syncDelays.get(member).set(delay);
    if (!syncDelays.get(member).awaitDelayedSync(SYNC_LIMIT)) {
      throw new TimeoutException(
          "the fault was not injected: %s made no sync in %d s"
              .formatted(name(member), SYNC_LIMIT.toSeconds()));
    }
  }

  /** False also for a member that is being removed, because that may end at any moment. */
  boolean isRunning(int member) {
    return running[member] && !leaving.containsKey(member);
  }

  /** Makes the next {@link #heal} remove this member, delete its data, and add it again. */
  void planReplacement(int member) throws TimeoutException, InterruptedException {
    leaving.put(member, changes.id(relays.get(member).url()));
  }

  /** Requests a planned removal at the member {@code via}; true if it is acknowledged. */
  boolean tryRemove(int member, int via) {
    return changes.tryRemove(leaving.get(member), clientUrls().get(via));
  }

  /**
   * Returns how many snapshots a member has installed from leaders, over all starts. Thread-safe.
   */
  long snapshotsInstalled(int member) {
    return countLogLines(member, "installed a snapshot");
  }

  /** Sets the state of the link from one member to another. */
  void link(int from, int to, Link link) throws IOException {
    relays.get(to).set(from, link);
  }

  /** Makes one existing connection drop all data. Returns false if there is no such connection. */
  boolean forget(int from, int to, PeerRelay.Stream stream) {
    return relays.get(to).forget(from, stream);
  }

  /**
   * Undoes all faults: syncs are quick, links are open, paused members go on, ended ones are
   * started, wiped ones vote, and planned replacements are completed.
   */
  void heal() throws IOException, InterruptedException, TimeoutException {
    syncDelays.forEach(delay -> delay.set(Duration.ZERO));
    for (int member = 0; member < size(); member++) {
      for (int from = 0; from < size(); from++) {
        link(from, member, Link.OPEN);
      }
      if (isRunning(member)) {
        members.get(member).resume();
      } else if (!running[member]) {
        if (wiped.contains(member)) {
          DurableFiles.deleteTree(dataDirectory(member));
        }
        start(member);
      }
    }
    for (int member : wiped) {
      changes.awaitVote(clientUrls().get(member));
    }
    wiped.clear();
    for (int member : List.copyOf(leaving.keySet())) {
      replace(member);
    }
  }

  private void replace(int member) throws IOException, InterruptedException, TimeoutException {
    changes.remove(leaving.get(member));
    kill(member);
    leaving.remove(member);
    DurableFiles.deleteTree(memberDirectory(member));
    changes.add(relays.get(member).url());
    clusterStates[member] = "existing";
    join(member);
    replaced.add(member);
  }

  /**
   * Starts an added member and waits until it has fetched the list of members, but not until it has
   * caught up. As in etcd, that start is refused while no peer has the current list.
   */
  private void join(int member) throws IOException, InterruptedException, TimeoutException {
    String identified = "member " + name(member) + " (";
    long before = countLogLines(member, identified);
    long deadline = System.nanoTime() + JOIN_LIMIT.toNanos();
    while (countLogLines(member, identified) == before) {
      if (System.nanoTime() - deadline > 0) {
        throw new TimeoutException(name(member) + " does not join" + members.get(member).logTail());
      }
      if (!members.get(member).isAlive()) {
        start(member);
      }
      Thread.sleep(POLL_MILLIS);
    }
  }

  /** Returns the last lines of each member's log, without those about slow requests. */
  String logTails() {
    StringBuilder tails = new StringBuilder();
    for (MemberProcess member : members) {
      List<String> lines =
          member.log().lines().filter(line -> !line.contains("a request was slow")).toList();
      lines.stream()
          .skip(Math.max(0, lines.size() - TAIL_LINES))
          .forEach(line -> tails.append("\n" + member.name() + ": " + line));
    }
    return tails.toString();
  }

  private long countLogLines(int member, String part) {
    return members.get(member).log().lines().filter(line -> line.contains(part)).count();
  }

  /** Returns the members' repairs. No fault or action should need one, so each is a violation. */
  List<String> repairs() {
    return processes.repairs();
  }

  /** Throws if a member has exited unexpectedly. */
  void requireAlive() {
    for (int member = 0; member < size(); member++) {
      if (isRunning(member)) {
        members.get(member).requireAlive();
      }
    }
  }

  /** Returns a member that reports itself as the leader, if there is one. */
  OptionalInt leader() {
    return IntStream.range(0, size())
        .filter(this::isRunning)
        .filter(member -> ProcessCluster.leads(members.get(member), STATS_TIMEOUT))
        .findFirst();
  }

  @Override
  public void close() throws IOException {
    processes.close();
    for (PeerRelay relay : relays) {
      relay.close();
    }
  }
}
