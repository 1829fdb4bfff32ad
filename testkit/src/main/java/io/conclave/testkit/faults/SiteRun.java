package io.conclave.testkit.faults;

import io.conclave.ctl.connection.Json;
import io.conclave.json.JsonMappers;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.Polling;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The process of a {@link SiteTorture}. It acts as docs/operate/two-sites.md tells an operator to.
 */
public final class SiteRun {
  private static final int ROUND_TRIP_MILLIS = 100;

  /** The learners have every write that is older than this when their link fails. */
  private static final Duration REPLICATED_WITHIN = Duration.ofSeconds(3);

  private static final Duration RETURN_WITHIN = Duration.ofMinutes(4);

  private final HostedCluster cluster;
  private final Random random;
  private List<Host> voters;
  private List<Host> learners;

  private SiteRun(HostedCluster cluster, long seed) {
    this.cluster = cluster;
    this.random = new Random(seed);
    this.voters = cluster.hosts().subList(0, 3);
    this.learners = cluster.hosts().subList(3, 6);
  }

  /** Follows the plan in the given directory. A violation ends the process with an exception. */
  public static void main(String[] arguments) throws Exception {
    Path home = Path.of(arguments[0]);
    SiteTorture plan =
        JsonMappers.create().readValue(home.resolve(SiteTorture.FILE).toFile(), SiteTorture.class);
    try (var cluster = new HostedCluster(plan.server(), 6, home, ROUND_TRIP_MILLIS)) {
      new SiteRun(cluster, plan.seed()).run(plan);
    }
  }

  private void run(SiteTorture plan) throws Exception {
    setUp();
    try (var clients = new SiteClients(cluster.hosts())) {
      long end = System.nanoTime() + Duration.ofSeconds(plan.seconds()).toNanos();
      List<String> actions = plan.actions();
      for (int done = 0; done < actions.size() || System.nanoTime() - end < 0; done++) {
        Thread.sleep(random.nextInt(3000, 6000));
        if (actions
            .get(done < actions.size() ? done : random.nextInt(actions.size()))
            .equals("switch")) {
          switchSites(clients);
        } else {
          loseSite(clients);
        }
      }
      System.out.println(clients.summary());
    }
    for (Host host : cluster.hosts()) {
      // A member that joins again sets its files aside, which is no repair of a fault.
      List<String> repairs =
          cluster.member(host).repairs().stream()
              .filter(line -> !line.contains("removed-"))
              .toList();
      SiteClients.check(repairs.isEmpty(), "a member has repaired itself: " + repairs);
    }
  }

  private void setUp() throws Exception {
    connectSites();
    for (Host host : voters) {
      start(host);
    }
    awaitRoles(voters, List.of());
    for (Host host : learners) {
      ctl(
          voters.getFirst(),
          "member",
          "add",
          host.name(),
          "--learner",
          "--peer-urls=" + cluster.member(host).peerUrl());
      start(host);
    }
    awaitRoles(voters, learners);
  }

  private void connectSites() throws IOException, InterruptedException {
    cluster.network.heal();
    cluster.network.delay(voters, learners);
  }

  /** Each member keeps the list of its first start, which lacks the members after it. */
  private void start(Host host, String... flags) throws IOException {
    String state = "--initial-cluster-state=" + (host.number() <= 3 ? "new" : "existing");
    cluster.start(
        host,
        cluster.hosts().subList(0, Math.max(3, host.number())),
        Stream.concat(Stream.of("--auto-join", "--max-learners=3", state), Stream.of(flags))
            .toArray(String[]::new));
  }

  private void switchSites(SiteClients clients) throws Exception {
    clients.beginPeriod();
    String names = learners.stream().map(Host::name).collect(Collectors.joining(","));
    Host endpoint = any(cluster.hosts());
    boolean isInterrupted = random.nextBoolean();
    if (isInterrupted) {
      Process first =
          cluster.shell.start("exec \"$@\"", words(endpoint, "member", "switch", names, "--yes"));
      first.waitFor(random.nextInt(3500, 8000), TimeUnit.MILLISECONDS);
      first.destroyForcibly().waitFor();
      Thread.sleep(1000);
    }
    ctl(endpoint, "member", "switch", names, "--yes");
    exchangeRoles();
    awaitRoles(voters, learners);
    System.out.printf(
        "switch to %s%s: writes paused for %d ms%n",
        names, isInterrupted ? ", repeated after a kill" : "", clients.longestPauseMillis());
    clients.requireUndisturbed();
    clients.verify(any(voters), System.nanoTime());
  }

  private void loseSite(SiteClients clients) throws Exception {
    List<Host> lost = voters;
    Host forced = any(learners);
    long safeNanos = System.nanoTime() - REPLICATED_WITHIN.toNanos();
    clients.use(lost);
    cluster.network.cut(lost, List.of(forced));
    Thread.sleep(random.nextInt(300)); // The other learners get a few more writes.
    cluster.network.cut(lost, learners);
    Thread.sleep(random.nextInt(2) * 3000L); // Clients see writes that no learner has.
    for (Host host : lost) {
      cluster.member(host).kill();
    }
    exchangeRoles();
    cluster.member(forced).terminate();
    clients.use(voters);

    long begunNanos = System.nanoTime();
    start(forced, "--force-new-cluster");
    Polling.await(() -> "a put" + cluster.member(forced).logTail(), () -> Client.writesAt(forced));
    double firstWrite = (System.nanoTime() - begunNanos) / 1e9;
    awaitRoles(voters, List.of());
    double threeVoters = (System.nanoTime() - begunNanos) / 1e9;
    int missing = clients.verify(forced, safeNanos);

    connectSites();
    boolean isReported = awaitReturn(lost);
    SiteClients.check(isReported || missing == 0, missing + " writes are lost without a report");
    cluster.member(forced).terminate();
    start(forced);
    awaitRoles(voters, learners);
    clients.use(cluster.hosts());
    clients.verify(any(learners), System.nanoTime());
    System.out.printf(
        "site-loss, forced %s: first write after %.1f s, three voters after %.1f s, %d writes"
            + " overruled%n",
        forced.name(), firstWrite, threeVoters, missing);
  }

  /** Starts the lost members, gives up their writes, and returns whether any were reported. */
  private boolean awaitReturn(List<Host> lost) throws Exception {
    for (Host host : lost) {
      start(host);
    }
    boolean isReported = false;
    long deadline = System.nanoTime() + RETURN_WITHIN.toNanos();
    while (!haveRoles(voters, lost)) {
      SiteClients.check(System.nanoTime() - deadline < 0, "the lost site does not return");
      Thread.sleep(2000);
      List<Json> overruled =
          HostedCluster.json(voters.getFirst(), WireRequest.get("/admin/overruled"))
              .at("overruled")
              .items();
      if (!overruled.isEmpty()) {
        String given = ctl(voters.getFirst(), "overruled", "give-up");
        isReported |= lost.stream().map(Host::domainName).anyMatch(given::contains);
      }
    }
    return isReported;
  }

  private void exchangeRoles() {
    List<Host> before = voters;
    voters = learners;
    learners = before;
  }

  private void awaitRoles(List<Host> voting, List<Host> learning) throws Exception {
    Polling.await(
        () -> "the voters " + voting.stream().map(Host::name).toList(),
        () -> haveRoles(voting, learning));
  }

  /** Whether these members all serve, and each knows that exactly {@code voting} vote. */
  private boolean haveRoles(List<Host> voting, List<Host> learning) {
    Set<String> wanted = voting.stream().map(Host::name).collect(Collectors.toSet());
    for (Host host : Stream.concat(voting.stream(), learning.stream()).toList()) {
      cluster.member(host).requireAlive();
      Set<String> listed =
          HostedCluster.json(host, WireRequest.form("POST", "/v3/cluster/member/list", "{}"))
              .at("members")
              .items()
              .stream()
              .filter(member -> !member.at("isLearner").isTrue())
              .map(member -> member.at("name").text())
              .collect(Collectors.toSet());
      if (!listed.equals(wanted) || !Client.writesAt(host)) {
        return false;
      }
    }
    return true;
  }

  private Host any(List<Host> hosts) {
    return hosts.get(random.nextInt(hosts.size()));
  }

  private String ctl(Host endpoint, String... command) throws IOException, InterruptedException {
    return cluster.shell.run("\"$@\"", words(endpoint, command));
  }

  private static String[] words(Host endpoint, String... command) throws IOException {
    List<String> words = new ArrayList<>();
    words.add(LaunchCommand.conclavectl().toString());
    words.add("--endpoints=" + endpoint.url(Host.CLIENT_PORT));
    words.addAll(List.of(command));
    return words.toArray(String[]::new);
  }
}
