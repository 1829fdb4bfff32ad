package io.conclave.junit;

import io.conclave.junit.bridge.Server;
import java.net.URI;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A Conclave cluster in the JVM of a test. Clients of etcd connect to it over loopback. The test
 * can kill members, cut the network and advance time.
 *
 * {@snippet :
 * try (ConclaveCluster etcd = ConclaveCluster.start(3)) {
 *   List<URI> endpoints = etcd.clientEndpoints(); // for any etcd client
 *   etcd.leader().kill();
 *   etcd.awaitLeader();
 * }
 * }
 *
 * <p>The methods that need a leader wait for one. They throw {@link IllegalStateException} at once
 * if no quorum is possible, and otherwise after the {@linkplain ClusterBuilder#withTimeout
 * timeout}. All methods may be called from any thread.
 */
public sealed class ConclaveCluster implements AutoCloseable permits ConclaveExtension {
  private static final Duration ADVANCE_MAX = Duration.ofDays(3650);

  private final ClusterBuilder.Plan plan;
  private final ClusterLog log = new ClusterLog();
  private Optional<Members> members = Optional.empty();
  private boolean closed;

  ConclaveCluster(ClusterBuilder.Plan plan) {
    this.plan = plan;
  }

  /** Returns a builder for a cluster of one member with the server's default flags. */
  public static ClusterBuilder builder() {
    return new ClusterBuilder();
  }

  /** Starts a cluster of {@code nodes} members, and returns when all of them serve clients. */
  public static ConclaveCluster start(int nodes) {
    return builder().withNodes(nodes).start();
  }

  /** Returns the name that was given to the builder. */
  public String clusterName() {
    return plan.clusterName();
  }

  /** Returns the client URLs of all members, whether they run or not. */
  public List<URI> clientEndpoints() {
    return members().stream().map(Member::clientEndpoint).toList();
  }

  /** Returns the peer URLs of all members. */
  public List<URI> peerEndpoints() {
    return members().stream().map(Member::peerEndpoint).toList();
  }

  /** Returns all members in the order of their numbers, whether they run or not. */
  public List<Member> members() {
    return started().all();
  }

  /** Returns the member with a number, counted from 0. */
  public Member member(int index) {
    List<Member> all = members();
    if (index < 0 || index >= all.size()) {
      throw new IndexOutOfBoundsException(
          "there is no member " + index + " among " + all + ": see withNodes()");
    }
    return all.get(index);
  }

  /**
   * Waits until a member leads a quorum and all members that it reaches follow it. A former leader
   * that is cut off does not count.
   *
   * @return the leader
   */
  public Member awaitLeader() {
    return started().awaitLeader();
  }

  /** Returns the leader. During an election it waits, as {@link #awaitLeader} does. */
  public Member leader() {
    return awaitLeader();
  }

  /** Returns the running members other than the {@link #leader}. */
  public List<Member> followers() {
    Member leader = leader();
    return members().stream().filter(one -> one != leader && one.isRunning()).toList();
  }

  /**
   * Drops all messages between a member and the other members. Clients still reach it, but it can
   * serve them only local reads; {@link Member#cutClients} cuts them off.
   */
  public Fault isolate(Member member) {
    requireOwn(member);
    Members cluster = started();
    List<Member> others = cluster.all().stream().filter(one -> one != member).toList();
    if (others.isEmpty()) {
      throw new IllegalArgumentException(
          "a single member has no peers to be isolated from: use withNodes(3), or cutClients()");
    }
    return cluster.logged("isolate " + member, cluster.partitions().cut(List.of(member), others));
  }

  /** Drops all messages between two members. Both still reach the other members. */
  public Fault partition(Member one, Member other) {
    return partition(List.of(one), List.of(other));
  }

  /** Drops all messages between two groups of members. Members in neither group reach both. */
  public Fault partition(Collection<Member> one, Collection<Member> other) {
    one.forEach(this::requireOwn);
    other.forEach(this::requireOwn);
    if (one.isEmpty() || other.isEmpty() || !Collections.disjoint(one, other)) {
      throw new IllegalArgumentException(
          "the two sides need different members, unlike " + one + " and " + other);
    }
    Members cluster = started();
    return cluster.logged(
        "partition " + one + " from " + other, cluster.partitions().cut(one, other));
  }

  /**
   * Advances the time on which leases and the TTLs of v2 keys run. It returns when those that are
   * due have ended, and all members that the leader reaches show that.
   *
   * <p>Clients renew their leases in real time, so a step beyond the TTL ends the leases of healthy
   * clients too; {@link #expireLease} ends a single one. As in etcd, an election extends each lease
   * to its TTL plus an election timeout. Raft's timers and the JVM's clocks do not change.
   *
   * @param time from zero to ten years
   */
  public void advanceTime(Duration time) {
    if (time.isNegative() || time.compareTo(ADVANCE_MAX) > 0) {
      throw new IllegalArgumentException("time can advance by 0 to 3650 days, not by " + time);
    }
    long target = read("read the time", Server::clusterTime) + time.toMillis();
    change("advance time by " + time, leader -> leader.skipTimeTo(target));
  }

  /**
   * Ends one lease now, and deletes its keys. Its holder sees the same as after an expiry.
   *
   * @throws IllegalArgumentException if there is no such lease
   */
  public void expireLease(long id) {
    if (!leases().contains(id)) {
      throw new IllegalArgumentException(
          "there is no lease " + id + ": it has already ended, or was never granted");
    }
    change("expire lease " + id, leader -> leader.revoke(id));
  }

  /** Returns the ids of all leases, for code under test that does not show its own. */
  public List<Long> leases() {
    return started().onLeader("list the leases", Server::leases);
  }

  /**
   * Discards the history before the current revision. Reads and new watches at an older revision
   * then fail as compacted.
   *
   * @return the current revision
   */
  public long compact() {
    long revision = read("read the revision", Server::revision);
    change("compact to revision " + revision, leader -> leader.compact(revision));
    return revision;
  }

  /**
   * Prepares the cluster for another test. It ends all faults, starts the members that do not run,
   * disables authentication, and removes all users, roles, leases, keys and the v3 history.
   * Connections stay open, watches see the deletions, and revisions keep counting.
   */
  public void reset() {
    Members cluster = started();
    cluster.healAll();
    cluster.start(cluster.all());
    change("reset the cluster", Server::clear);
  }

  /** Stops all members, waits for {@code delay}, and starts them with the same data and ports. */
  public void restart(long delay, TimeUnit unit) {
    Members cluster = started();
    log.action("stop all members");
    Members.inParallel(cluster.all(), Member::stopServer);
    try {
      unit.sleep(delay);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while all members were stopped", e);
    }
    cluster.start(cluster.all());
  }

  /**
   * Returns the last 1,000 lines that the members have logged, together with the test's actions.
   */
  public String log() {
    return log.since(0);
  }

  /** Ends all members, and deletes their data. Further calls have no effect. */
  @Override
  public synchronized void close() {
    closed = true;
    endMembers();
  }

  /** Ends all members and deletes their data. The next use starts a new cluster on other ports. */
  synchronized void endMembers() {
    members.ifPresent(Members::close);
    members = Optional.empty();
  }

  /** Starts the cluster unless it runs, even if it was closed. */
  synchronized void open() {
    closed = false;
    started();
  }

  ClusterLog lines() {
    return log;
  }

  private synchronized Members started() {
    if (closed) {
      throw new IllegalStateException("the cluster is closed");
    }
    if (members.isEmpty()) {
      members = Optional.of(Members.found(plan, log));
    }
    return members.get();
  }

  private long read(String operation, Function<Server, OptionalLong> value) {
    return started().onLeader(operation, leader -> value.apply(leader).stream().boxed().findAny());
  }

  private void change(String operation, Predicate<Server> attempt) {
    log.action(operation);
    started().onLeader(operation, leader -> Optional.of(leader).filter(attempt));
  }

  private void requireOwn(Member member) {
    if (!members().contains(member)) {
      throw new IllegalArgumentException(member + " is a member of another cluster");
    }
  }
}
