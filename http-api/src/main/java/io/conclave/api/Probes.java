package io.conclave.api;

import io.conclave.diagnosis.Diagnosis;
import io.conclave.member.MemberReply;
import io.conclave.member.Publications;
import io.conclave.member.agreement.Agreement;
import io.conclave.member.loop.Obstacle;
import io.conclave.metrics.Metrics;
import io.conclave.net.http.HttpServer;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.RequestTarget;
import io.conclave.net.http.Responses;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Stall;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Serves {@code /health}, {@code /livez} and {@code /readyz}, with the sub-paths and the query
 * parameters of etcd 3.5: {@code verbose}, {@code exclude} and {@code serializable}.
 *
 * <p>The metrics URLs follow etcd 3.5, for which the probes of Kubernetes are written. The client
 * URLs keep the {@code /health} of etcd 2.3.8, which v2 clients parse (spec v2-cluster §9), and a
 * {@code /readyz} for load balancers, which also fails when the disk is full. Under the conventions
 * of etcd 3, they follow etcd 3.5 as well.
 */
public final class Probes implements RequestHandler {
  public static final String LIVE = HttpServer.LIVENESS_PATH;
  private static final String READY = "/readyz";
  public static final String HEALTH = "/health";

  /** A member that takes longer to confirm its leader is of no use to a client. */
  private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(1);

  /** While all reads are slow for a known reason, a member that serves them is still ready. */
  private static final Duration SLOW_CONFIRMATION_TIMEOUT = Duration.ofSeconds(4);

  /** The reason why a member with an initial root password serves no client. */
  public static final String AWAITS_AUTH = "starting: authentication has yet to be enabled";

  private static final String FOUNDING = "starting: a quorum of the new cluster has yet to start";

  private static final String PASSED = "";

  /** The checks that each path below {@code /livez} and {@code /readyz} runs. */
  private static final Map<String, Check> SUB_PATHS = new HashMap<>();

  static {
    SUB_PATHS.put(LIVE + "/" + Check.RUNNING.label(), Check.RUNNING);
    for (Check check : Check.values()) {
      if (check != Check.RUNNING) {
        SUB_PATHS.put(READY + "/" + check.label(), check);
      }
    }
  }

  private final MemberGateways gateways;
  private final Publications published;
  private final BooleanSupplier awaitsAuth;
  private final boolean followsEtcd3;
  private final Metrics metrics;

  private enum Check {
    /** Always passes: a restart would not help a member that responds, even one that starts. */
    RUNNING,
    /**
     * Fails while this member differs from the majority. If no majority agrees, it fails only when
     * it is requested alone, because otherwise no member would be ready.
     */
    DATA_CORRUPTION,
    SERIALIZABLE_READ,
    LINEARIZABLE_READ,
    NON_LEARNER,
    DISK_SPACE;

    /** The name in paths and responses. etcd calls its liveness check a serializable read. */
    String label() {
      return (this == RUNNING ? SERIALIZABLE_READ : this).name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * @param awaitsAuth whether clients are kept out until authentication is on
   * @param followsEtcd3 whether to respond as etcd 3.5 does, and not as etcd 2.3.8
   */
  public Probes(
      MemberGateways gateways, Metrics metrics, BooleanSupplier awaitsAuth, boolean followsEtcd3) {
    this.awaitsAuth = awaitsAuth;
    this.gateways = gateways;
    this.published = gateways.published();
    this.followsEtcd3 = followsEtcd3;
    this.metrics = metrics;
  }

  /** Whether the path is {@code /livez}, {@code /readyz}, or one of their single checks. */
  public static boolean isLiveOrReady(String path) {
    return path.equals(LIVE) || path.equals(READY) || SUB_PATHS.containsKey(path);
  }

  /** Handles a GET of {@code /health}, or of a path for which {@link #isLiveOrReady} holds. */
  @Override
  public CompletionStage<HttpResponse> handle(HttpRequest request, RequestTarget target) {
    String path = target.pathText();
    // The names and values that mean something here never need escaping.
    List<String> query = Arrays.asList(target.rawQuery().split("&"));
    if (path.equals(HEALTH)) {
      return healthProblem(query).thenApply(this::healthResponse);
    }
    List<Check> checks =
        checksOf(path).stream()
            .filter(check -> !query.contains("exclude=" + check.label()))
            .toList();
    boolean verbose = query.stream().anyMatch(p -> p.equals("verbose") || p.startsWith("verbose="));
    CompletionStage<String> quorum =
        checks.contains(Check.LINEARIZABLE_READ)
            ? quorumProblem()
            : CompletableFuture.completedFuture(PASSED);
    return quorum.thenApply(problem -> checksResponse(checks, problem, verbose));
  }

  private List<Check> checksOf(String path) {
    return switch (path) {
      case LIVE -> List.of(Check.RUNNING);
      case READY ->
          followsEtcd3
              ? List.of(
                  Check.DATA_CORRUPTION,
                  Check.SERIALIZABLE_READ,
                  Check.LINEARIZABLE_READ,
                  Check.NON_LEARNER)
              : List.of(Check.SERIALIZABLE_READ, Check.LINEARIZABLE_READ, Check.DISK_SPACE);
      default -> List.of(SUB_PATHS.get(path));
    };
  }

  private HttpResponse checksResponse(List<Check> checks, String quorumProblem, boolean verbose) {
    StringBuilder list = new StringBuilder();
    Optional<String> firstProblem = Optional.empty();
    for (Check check : checks) {
      String problem = problemOf(check, quorumProblem, checks.size() == 1);
      if (problem.equals(PASSED)) {
        list.append("[+]%s ok\n".formatted(check.label()));
      } else {
        list.append("[-]%s failed: %s\n".formatted(check.label(), problem));
        firstProblem = firstProblem.or(() -> Optional.of(problem));
      }
    }
    if (firstProblem.isEmpty()) {
      return Responses.of(200, Responses.TEXT, (verbose ? list : "") + "ok\n");
    }
    return Responses.plainError(503, (verbose || followsEtcd3 ? list : firstProblem.get()) + "\n");
  }

  private String problemOf(Check check, String quorumProblem, boolean isAlone) {
    return switch (check) {
      case RUNNING -> PASSED;
      case DATA_CORRUPTION ->
          isAlone || gateways.agreement().differs()
              ? gateways.agreement().problem().orElse(PASSED)
              : PASSED;
      case SERIALIZABLE_READ -> localProblem();
      case LINEARIZABLE_READ -> quorumProblem;
      case NON_LEARNER ->
          membership().isVoter(published.view().get().self())
              ? PASSED
              : "this member is a learner and does not vote";
      case DISK_SPACE ->
          !gateways.disk().isReached()
              ? PASSED
              : "no data can be added: the disk is nearly full or lacks inodes, or the data"
                  + " directory is gone";
    };
  }

  private String localProblem() {
    if (gateways.agreement().differs()) {
      return Agreement.REFUSAL;
    }
    if (published.awaitsPromotion().get()) {
      return Diagnosis.AWAITS_PROMOTION;
    }
    if (published.caughtUp().isDone() && awaitsAuth.getAsBoolean()) {
      return AWAITS_AUTH;
    }
    return published.caughtUp().isDone() && !published.tree().get().isPlaceholder()
        ? PASSED
        : "starting: the member is still recovering acknowledged writes";
  }

  /** Whether the member serves a linearizable read in time, which every probe of health needs. */
  public CompletionStage<Boolean> hasCaughtUp() {
    return quorumProblem().thenApply(PASSED::equals);
  }

  /**
   * Asks a majority to confirm the leader, which takes a round of messages and no entry in the log
   * (divergence 9). Completes also when the member's own thread is blocked by its disk.
   */
  private CompletionStage<String> quorumProblem() {
    Optional<String> known = knownProblem();
    if (known.isPresent()) {
      return CompletableFuture.completedFuture(known.get());
    }
    boolean isSlow = published.fitness().get().delaysReads();
    Duration timeout = isSlow ? SLOW_CONFIRMATION_TIMEOUT : CONFIRMATION_TIMEOUT;
    String unconfirmed =
        "no majority has confirmed the leader within "
            + (isSlow ? timeout.toSeconds() + " seconds" : "a second");
    return gateways
        .member()
        .read(System.nanoTime() + timeout.toNanos())
        .thenApply(reply -> reply instanceof MemberReply.Done ? PASSED : unconfirmed)
        .toCompletableFuture()
        .completeOnTimeout(unconfirmed, timeout.plusSeconds(1).toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Returns the problem that this member knows without asking a majority. */
  private Optional<String> knownProblem() {
    return Optional.of(localProblem())
        .filter(problem -> !problem.equals(PASSED))
        .or(() -> published.stall().get().map(Stall::message))
        .or(() -> published.presentObstacle().map(this::describe))
        .or(() -> published.founded().isDone() ? Optional.empty() : Optional.of(FOUNDING));
  }

  private String describe(Obstacle obstacle) {
    return obstacle == Obstacle.NO_LEADER
        ? "no leader: %d of %d members have to reach each other"
            .formatted(membership().quorum(), membership().voters().size())
        : obstacle.text();
  }

  /** With {@code serializable=true} it is the liveness probe of kubeadm before 1.31. */
  private CompletionStage<String> healthProblem(List<String> query) {
    if (followsEtcd3 && !query.contains("exclude=NOSPACE") && gateways.spaceProblem().isPresent()) {
      return CompletableFuture.completedFuture("ALARM NOSPACE");
    }
    if (query.contains("serializable=true")) {
      return CompletableFuture.completedFuture(PASSED);
    }
    if (gateways.agreement().differs()) {
      return CompletableFuture.completedFuture("ALARM CORRUPT");
    }
    return published.view().get().hasLeader()
        ? quorumProblem()
        : CompletableFuture.completedFuture("RAFT NO LEADER");
  }

  private HttpResponse healthResponse(String problem) {
    boolean healthy = problem.equals(PASSED);
    (healthy ? metrics.healthSuccesses : metrics.healthFailures).increment();
    String json =
        followsEtcd3
            ? "{\"health\":\"%s\",\"reason\":\"%s\"}".formatted(healthy, problem)
            : "{\"health\": \"%s\"}".formatted(healthy);
    return healthy
        ? Responses.of(200, Responses.TEXT, json)
        : Responses.plainError(503, json + "\n");
  }

  private Membership membership() {
    return published.tree().get().membership();
  }
}
