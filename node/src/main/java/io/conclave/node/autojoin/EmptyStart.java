package io.conclave.node.autojoin;

import com.typesafe.config.Config;
import io.conclave.member.recovery.JoinReport;
import io.conclave.member.recovery.JoinReport.Empty;
import io.conclave.member.recovery.JoinReport.Running;
import io.conclave.member.recovery.JoinRules;
import io.conclave.member.recovery.JoinRules.Step;
import io.conclave.member.recovery.Wait;
import io.conclave.net.http.Responses;
import io.conclave.node.bootstrap.Bootstrap;
import io.conclave.node.bootstrap.Joining;
import io.conclave.node.directory.PeerUrls;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.StartupLog;
import io.conclave.raft.core.MemberId;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Holds the start of a member on an empty data directory until {@link JoinRules} lets it found or
 * join a cluster. It responds to peers and probes until it is closed, and so also during a long
 * restore.
 */
public final class EmptyStart implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofMillis(250);
  private static final Duration LOG_AGAIN = Duration.ofMinutes(1);
  private static final Duration OTHER_FOUNDERS = Duration.ofSeconds(12);

  /** The members of a running cluster challenge a silent peer's URL within this time. */
  private static final Duration CHALLENGE_WITHIN = Duration.ofSeconds(8);

  private final NodeSettings settings;
  private final StartupLog log;
  private final JoinProtocol protocol;
  private final WaitingServer server;

  private volatile Empty self;
  private volatile Step.Hold hold = new Step.Hold(Wait.JOIN_LACKS_FOUNDERS, "it is starting");

  /** Guarded by {@code this}, so that a process that may be replaced does not also found. */
  private long challengedNanos = System.nanoTime() - CHALLENGE_WITHIN.toNanos();

  /** Guarded by {@code this}. The other side of a forced start must not admit the same ticket. */
  private boolean hasChosenCluster;

  /**
   * Checks the flags and the directory, so that no entry is replaced for a start that must fail.
   */
  public EmptyStart(NodeSettings settings, Config config, StartupLog log) throws StartRefused {
    Bootstrap.verify(settings);
    JoinDirectory.requireEmpty(settings);
    this.settings = settings;
    this.log = log;
    this.protocol = new JoinProtocol(settings);
    this.self = newReport(settings, protocol, false);
    this.server = new WaitingServer(config);
  }

  private static Empty newReport(NodeSettings settings, JoinProtocol protocol, boolean founds) {
    var ticket = new MemberId(new SecureRandom().nextLong() | 1);
    return new Empty(
        settings.name(), JoinDirectory.ownUrls(settings), ticket, protocol.plan(), founds);
  }

  /**
   * Waits without a time limit.
   *
   * @param listening called once if there is no leader, because the other members may be started
   *     only after this one. A member that joins a working cluster reports its start when it votes
   * @return the identity under which the member joins, or empty if it is to found the cluster
   */
  public Optional<Bootstrap> await(Runnable listening) throws StartRefused {
    server.listen(settings, this::report, () -> hold);
    boolean reported = false;
    long listeningNanos = System.nanoTime();
    long loggedNanos = System.nanoTime();
    while (true) {
      JoinDirectory.refuseNewContent(settings);
      long began = System.nanoTime();
      switch (decide(protocol.survey(), began, listeningNanos)) {
        case Step.Found() -> {
          log.info("founding a cluster, because all initial members respond and none has data");
          hold = new Step.Hold(Wait.JOIN_LACKS_FOUNDERS, "they are founding the cluster");
          awaitOtherFounders();
          return Optional.empty();
        }
        case Step.Join(MemberId id, Running cluster) -> {
          log.info("joining cluster %x as member %s".formatted(cluster.clusterId(), id));
          return Optional.of(
              new Bootstrap(
                  id, cluster.clusterId(), Optional.empty(), PeerUrls.of(cluster.members())));
        }
        case Step.JoinManually() -> {
          return Optional.of(Joining.join(settings, log));
        }
        case Step.RenewTicket() -> self = newReport(settings, protocol, false);
        case Step.Hold next -> {
          if (!next.equals(hold) || began - loggedNanos > LOG_AGAIN.toNanos()) {
            log.warn(WaitingServer.describe(next));
            loggedNanos = began;
          }
          hold = next;
          if (!reported && next.state() != Wait.JOIN_NOT_ADMITTED) {
            reported = true;
            listening.run();
          }
        }
      }
      pause(PAUSE);
    }
  }

  private synchronized HttpResponse report(String query) {
    if (hasChosenCluster) {
      return Responses.plainError(503, "it is joining a cluster\n");
    }
    if (query.startsWith(JoinProtocol.CHALLENGE)) {
      challengedNanos = System.nanoTime();
    }
    return protocol.response(self, query);
  }

  private synchronized Step decide(
      Map<String, JoinReport> peers, long surveyNanos, long listeningNanos) {
    boolean wasChallenged = surveyNanos - challengedNanos < CHALLENGE_WITHIN.toNanos();
    Step step = JoinRules.next(self, !settings.joinsCluster(), wasChallenged, peers);
    hasChosenCluster = step instanceof Step.Join;
    if (step instanceof Step.Found) {
      if (surveyNanos - listeningNanos < CHALLENGE_WITHIN.toNanos()) {
        return new Step.Hold(
            Wait.JOIN_LACKS_FOUNDERS,
            "all respond, but members that --initial-cluster does not list get %d s to report data"
                .formatted(CHALLENGE_WITHIN.toSeconds()));
      }
      self = newReport(settings, protocol, true);
    }
    return step;
  }

  /** Lets the others see this process too. One that misses it joins later, under a new id. */
  private void awaitOtherFounders() throws StartRefused {
    long began = System.nanoTime();
    while (System.nanoTime() - began < OTHER_FOUNDERS.toNanos()
        && protocol.survey().values().stream()
            .anyMatch(report -> report instanceof Empty peer && !peer.founds())) {
      pause(PAUSE);
    }
  }

  static void pause(Duration time) throws StartRefused {
    try {
      Thread.sleep(time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw StartRefused.because("interrupted while waiting for the other members");
    }
  }

  /** Frees the ports. It may be called again. */
  @Override
  public void close() {
    server.close();
  }
}
