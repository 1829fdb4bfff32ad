package io.conclave.junit;

import static java.util.stream.Collectors.joining;

import io.conclave.junit.bridge.Server;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** The members of a cluster from its start to its close: it starts them and finds their leader. */
final class Members {
  /** How often the first member asks for votes while the others are still starting. */
  private static final long CAMPAIGN_NANOS = Duration.ofMillis(20).toNanos();

  private static final int PORT_ATTEMPTS = 3;
  private static final Pattern PORT_TAKEN = Pattern.compile("(?i)address already in use");

  private final ClusterBuilder.Plan plan;
  private final ClusterLog log;
  private final Partitions partitions = new Partitions();
  private final List<Member> all;
  private final List<String> flags = new ArrayList<>();
  private final Path directory;
  private volatile boolean closed;
  private long campaignedAt = System.nanoTime() - CAMPAIGN_NANOS;

  private Members(ClusterBuilder.Plan plan, ClusterLog log) {
    this.plan = plan;
    this.log = log;
    this.all =
        IntStream.range(0, plan.nodes())
            .mapToObj(index -> new Member(this, plan.prefix() + index, plan.clientScheme()))
            .toList();
    flags.add(
        "--initial-cluster="
            + all.stream().map(one -> one.name() + "=" + one.peerEndpoint()).collect(joining(",")));
    flags.add("--initial-cluster-token=" + plan.clusterName());
    flags.addAll(plan.flags());
    this.directory = TemporaryFiles.newDirectory("cluster");
  }

  /**
   * Starts a new cluster, and returns when all its members serve requests. It tries other ports if
   * another process has taken one that was just free.
   */
  static Members found(ClusterBuilder.Plan plan, ClusterLog log) {
    if (System.getProperty("os.name").startsWith("Windows")) {
      throw new IllegalStateException(
          "Conclave needs a file system of Linux or macOS, and does not run on Windows itself: run"
              + " these tests in WSL or in a container, or skip them there with"
              + " @DisabledOnOs(OS.WINDOWS)");
    }
    for (int attempt = 1; ; attempt++) {
      var members = new Members(plan, log);
      try {
        inParallel(members.all, member -> member.startServer(members.flags, members.directory));
        members.await("the cluster has not elected its first leader", members::electFirstLeader);
        return members;
      } catch (RuntimeException | Error failed) {
        members.close();
        if (attempt == PORT_ATTEMPTS || !PORT_TAKEN.matcher(failed.toString()).find()) {
          throw failed;
        }
        log.action("start again on other ports, because one was taken");
      }
    }
  }

  /** Spares the new cluster the election timeout, which would be most of its start. */
  private Optional<Member> electFirstLeader() {
    all.forEach(Member::requireNoFailure);
    if (System.nanoTime() - campaignedAt >= CAMPAIGN_NANOS) {
      campaignedAt = System.nanoTime();
      all.getFirst().server().ifPresent(Server::campaign);
    }
    return leader();
  }

  /** Starts those of the members that do not run. If there is a quorum, it waits for a leader. */
  void start(List<Member> members) {
    requireOpen();
    List<Member> ended = members.stream().filter(member -> !member.isRunning()).toList();
    ended.forEach(member -> log.action("start " + member));
    inParallel(ended, member -> member.startServer(flags, directory));
    await(
        "the cluster has not elected a leader",
        () -> {
          ended.forEach(Member::requireNoFailure);
          return leader().isPresent() || !hasQuorum() ? Optional.of(ended) : Optional.empty();
        });
  }

  Member awaitLeader() {
    return await("the cluster has not elected a leader", this::leaderIfPossible);
  }

  /**
   * Repeats an operation on the leader until it has a result. Then it waits until the members that
   * the leader reaches have applied it, so that even their local reads show it.
   */
  <T> T onLeader(String operation, Function<Server, Optional<T>> attempt) {
    T result =
        await(
            "could not " + operation,
            () -> leaderIfPossible().flatMap(Member::server).flatMap(attempt));
    long index =
        await("could not " + operation, () -> leaderIfPossible().flatMap(Member::state))
            .commitIndex();
    await(
        "not all members have applied the log",
        () -> leaderIfPossible().filter(leader -> haveApplied(reachedBy(leader), index)));
    return result;
  }

  private static boolean haveApplied(List<Server.State> states, long index) {
    return states.stream().allMatch(state -> state.appliedIndex() >= index);
  }

  private Optional<Member> leaderIfPossible() {
    requireOpen();
    if (!hasQuorum()) {
      throw failure(
          "the cluster cannot have a leader, because no member reaches a quorum: restart members or"
              + " close a Fault first");
    }
    return leader();
  }

  /**
   * Returns the member that leads a quorum. A leader that is cut off still believes that it leads,
   * so its own view is not enough: all members that it reaches must follow it and be ready.
   */
  private Optional<Member> leader() {
    return all.stream().filter(this::leadsQuorum).findAny();
  }

  private boolean leadsQuorum(Member member) {
    List<Server.State> reached = reachedBy(member);
    return member
        .state()
        .filter(own -> reached.size() >= own.quorum())
        .filter(own ->
            reached.stream()
                .allMatch(other ->
                    other.ready() && other.leader() == own.id() && other.term() == own.term()))
        .isPresent();
  }

  /** A member that has just started may not have applied the membership yet. */
  private boolean hasQuorum() {
    int quorum =
        all.stream()
            .flatMap(member -> member.state().stream())
            .filter(Server.State::ready)
            .mapToInt(Server.State::quorum)
            .min()
            .orElse(all.size() / 2 + 1);
    return all.stream().anyMatch(one -> one.isRunning() && reachedBy(one).size() >= quorum);
  }

  /** Returns the states of the running members that {@code member} reaches, including its own. */
  private List<Server.State> reachedBy(Member member) {
    return all.stream()
        .filter(other -> partitions.areConnected(member, other))
        .flatMap(other -> other.state().stream())
        .toList();
  }

  boolean mayReach(Member from, int peerPort) {
    for (Member to : all) {
      if (to.peerEndpoint().getPort() == peerPort) {
        return partitions.areConnected(from, to);
      }
    }
    return true;
  }

  void healAll() {
    partitions.healAll();
    all.forEach(member -> member.relay().endStalls());
  }

  /** Records the beginning of a fault, and returns a fault that also records its end. */
  Fault logged(String action, Fault fault) {
    requireOpen();
    log.action(action);
    var ended = new AtomicBoolean();
    return () -> {
      if (!ended.getAndSet(true)) {
        log.action("heal: " + action);
        fault.close();
      }
    };
  }

  /** Kills all members, and deletes their data. */
  void close() {
    closed = true;
    inParallel(all, Member::killServer);
    healAll();
    TemporaryFiles.delete(directory);
  }

  /**
   * Polls until there is a result.
   *
   * @param problem describes the situation in which the timeout ends the wait
   */
  <T> T await(String problem, Supplier<Optional<T>> attempt) {
    long begun = System.nanoTime();
    while (true) {
      Optional<T> result = attempt.get();
      if (result.isPresent()) {
        return result.get();
      }
      if (plan.timeout().compareTo(Duration.ofNanos(System.nanoTime() - begun)) < 0) {
        throw failure(
            problem + " within " + plan.timeout() + ": on a slow machine, raise withTimeout()");
      }
      try {
        Thread.sleep(1);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted: " + problem, e);
      }
    }
  }

  /** Returns an exception whose message ends with the last lines of the log. */
  IllegalStateException failure(String problem) {
    return new IllegalStateException(
        problem + "\nThe log ends with:\n" + log.since(Math.max(0, log.position() - 20)));
  }

  private void requireOpen() {
    if (closed) {
      throw new IllegalStateException("the cluster is closed");
    }
  }

  /**
   * Runs the action for each member in a thread of its own, and waits for all of them. The threads
   * have the server's class loader, and an interrupt of the test does not reach their files.
   */
  static void inParallel(List<Member> members, Consumer<Member> action) {
    ClassLoader loader = ServerLoader.factory().getClass().getClassLoader();
    // Conclave's own tests set this, to learn which test a member belongs to.
    boolean inherits = Boolean.getBoolean("io.conclave.junit.inherit-thread-locals");
    Executor newThread =
        work -> {
          Thread thread =
              Thread.ofPlatform()
                  .daemon()
                  .name("conclave-junit")
                  .inheritInheritableThreadLocals(inherits)
                  .unstarted(work);
          thread.setContextClassLoader(loader);
          thread.start();
        };
    try {
      CompletableFuture.allOf(
              members.stream()
                  .map(member -> CompletableFuture.runAsync(() -> action.accept(member), newThread))
                  .toArray(CompletableFuture<?>[]::new))
          .join();
    } catch (CompletionException failed) {
      if (failed.getCause() instanceof RuntimeException cause) {
        cause.addSuppressed(new Exception("called from here"));
        throw cause;
      }
      throw failed;
    }
  }

  List<Member> all() {
    return all;
  }

  Partitions partitions() {
    return partitions;
  }

  ClusterLog log() {
    return log;
  }
}
