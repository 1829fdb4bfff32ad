package io.conclave.node.autojoin;

import io.conclave.api.MemberChanges;
import io.conclave.api.MemberGateways;
import io.conclave.auth.AuthState;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.MemberAccess;
import io.conclave.member.MemberView;
import io.conclave.member.Publications;
import io.conclave.member.Requester;
import io.conclave.member.peer.PeerAddress;
import io.conclave.member.recovery.Admissions;
import io.conclave.member.recovery.Admissions.Candidate;
import io.conclave.member.recovery.JoinReport;
import io.conclave.member.recovery.JoinReport.Running;
import io.conclave.member.recovery.JoinReport.Verdict;
import io.conclave.member.recovery.RejoinRules;
import io.conclave.member.recovery.Wait;
import io.conclave.metrics.Metrics;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.Responses;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.flags.NodeSettings;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership.Change;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the rounds of {@link Admissions} on a member, and serves its report. It has a thread of its
 * own, because it waits for peers that may be down. It sends nothing while all declared members
 * respond.
 */
public final class AdmissionService implements Admissions.Port {
  /** Security events are logged in this package. */
  private static final Logger LOG = LoggerFactory.getLogger(AuthState.class.getPackageName());

  private static final Duration PAUSE = Duration.ofMillis(400);

  /** A leader that was deposed before this member's admission has stepped down by then. */
  private static final int JOIN_CHECK_PAUSES = 25;

  private final NodeSettings settings;
  private final Publications published;
  private final MemberChanges changes;
  private final MemberAccess member;
  private final Metrics metrics;
  private final JoinProtocol protocol;
  private final boolean isTakenOver;

  private volatile List<Verdict> verdicts = List.of();
  private volatile List<List<String>> declared;
  private List<Candidate> candidates = List.of();
  private String loggedFailure = "";
  private boolean hasWarnedOfProof;

  private AdmissionService(NodeSettings settings, MemberGateways gateways, Metrics metrics) {
    this.settings = settings;
    this.published = gateways.published();
    this.changes = new MemberChanges(gateways, true);
    this.member = gateways.member();
    this.declared = List.copyOf(settings.initialCluster().texts().values());
    this.metrics = metrics;
    this.protocol = new JoinProtocol(settings);
    this.isTakenOver = DataDirectory.layoutOf(settings).isTakenOver();
  }

  /** Starts the service for the life of {@code system}, and adds its path to {@code peers}. */
  public static RequestHandler start(
      ActorSystem<?> system, NodeSettings settings, MemberGateways gateways, RequestHandler peers) {
    var service = new AdmissionService(settings, gateways, Metrics.of(system));
    Thread thread = Thread.ofPlatform().name("auto-join").daemon().start(service::run);
    var _ = system.getWhenTerminated().thenRun(thread::interrupt);
    return (request, target) ->
        target.pathText().equals(JoinProtocol.PATH)
            ? Responses.now(service.report())
            : peers.handle(request, target);
  }

  private HttpResponse report() {
    if (!hasRecovered()) {
      return Responses.plainError(503, "the member has not recovered its data yet\n");
    }
    MemberView view = published.view().get();
    KeySpace tree = published.tree().get();
    return JoinProtocol.response(
        new Running(
            view.clusterId(),
            view.self(),
            leads(view),
            isUnused() ? protocol.plan() : "",
            tree.members(),
            tree.membership().removed(),
            verdicts,
            declared,
            !view.hasLeader() && published.waits().stream().anyMatch(Wait::isOfRefusal),
            published.conflicts().get(),
            !view.hasLeader() && tree.membership().isStandby(view.self()),
            view.commitIndex(),
            published.unwrittenSinceMillis().get()));
  }

  private boolean hasRecovered() {
    return published.caughtUp().state() == CompletableFuture.State.SUCCESS
        && !published.tree().get().members().isEmpty();
  }

  private static boolean leads(MemberView view) {
    return view.isLeader() && view.ready();
  }

  /** Whether the member has only what each founder gets from the flags. */
  private boolean isUnused() {
    KeySpace tree = published.tree().get();
    return !isTakenOver
        && published.view().get().leaderSinceMillis() == 0
        && tree.members().stream().allMatch(member -> member.clientUrls().isEmpty())
        && (settings.restoreFrom().isPresent() || tree.keyCount() == 0);
  }

  private void run() {
    try {
      for (int pauses = 1; !hasRecovered() || isUnused(); pauses++) {
        Thread.sleep(PAUSE);
        if (pauses % JOIN_CHECK_PAUSES == 0) {
          checkJoin();
        }
      }
      var admissions = new Admissions(settings.initialCluster().texts(), this, nowMillis());
      while (true) {
        Thread.sleep(PAUSE);
        try {
          round(admissions);
        } catch (RuntimeException unexpected) {
          verdicts = List.of();
          logFailure(unexpected.toString());
        }
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private void checkJoin() {
    MemberView view = published.view().get();
    if (published.tree().get().membership().member(view.self()).isEmpty()
        && RejoinRules.isAbandoned(view.clusterId(), view.self(), protocol.survey().values())) {
      member.abandoned();
    }
  }

  private void round(Admissions admissions) {
    MemberView view = published.view().get();
    KeySpace tree = published.tree().get();
    Set<MemberId> reachable = published.reachable().get();
    if (tree.auth().isEnabled()
        && !protocol.hasSecret()
        && !settings.peerTls().verifiesWithCa()
        && !hasWarnedOfProof) {
      hasWarnedOfProof = true;
      LOG.warn(
          "--auto-join cannot admit any member, because authentication is on: add"
              + " --auto-join-secret-file, or peer certificates of a CA");
    }
    List<Verdict> before = verdicts;
    // The set lacks even this member while its Raft subtree restarts.
    verdicts =
        !reachable.contains(view.self())
            ? List.of()
            : admissions.round(
                new Admissions.Facts(
                    view.self(),
                    leads(view),
                    tree.membership(),
                    tree.members(),
                    reachable,
                    tree.auth().isEnabled() || protocol.hasSecret(),
                    nowMillis()));
    verdicts.stream()
        .filter(verdict -> !verdict.consents() && !before.contains(verdict))
        .forEach(this::logObjection);
    declared = admissions.declared();
    if (admissions.delays()) {
      published.waits().add(Wait.DELAYS_REPLACEMENT);
    } else {
      published.waits().remove(Wait.DELAYS_REPLACEMENT);
    }
  }

  private void logObjection(Verdict verdict) {
    candidates.stream()
        .map(Candidate::process)
        .filter(process -> process.ticket().equals(verdict.ticket()))
        .forEach(process ->
            LOG.atWarn()
                .addKeyValue("urls", String.join(",", process.peerUrls()))
                .addKeyValue("reason", verdict.objection())
                .log("a member with an empty data directory is not admitted"));
  }

  @Override
  public List<Candidate> challenge(List<List<String>> peerUrls) {
    candidates = protocol.challenge(peerUrls, this::found);
    return candidates;
  }

  private void found(List<String> peerUrls, JoinReport report) {
    MemberView view = published.view().get();
    if (report instanceof JoinReport.Refused waiting) {
      member.found(waiting.writes());
    } else if (report instanceof Running peer && peer.hasRemoved(view.clusterId(), view.self())) {
      peerUrls.stream().flatMap(url -> PeerAddress.ofUrl(url).stream()).forEach(member::foundRival);
    }
  }

  @Override
  public JoinReport ask(ClusterMember member) {
    return protocol.ask(member.peerUrls());
  }

  @Override
  public void propose(Change change) {
    MemberChanges.Result result =
        (change instanceof Change.Add addition && addition.member().standby()
                ? changes.replaceStandby(addition)
                : changes.make(change, Requester.PATIENT))
            .toCompletableFuture()
            .join();
    if (!(result instanceof MemberChanges.Result.Done)) {
      logFailure("member " + change.id() + ": " + result);
    } else if (change instanceof Change.Remove) {
      LOG.atWarn()
          .addKeyValue("id", change.id())
          .log("removed a member, because a process with an empty data directory has its peer URL");
    }
  }

  @Override
  public void admitted(String name, ClusterMember entry, MemberId replaced, int lately) {
    var line =
        LOG.atWarn()
            .addKeyValue("name", name)
            .addKeyValue("urls", String.join(",", entry.peerUrls()))
            .addKeyValue("id", entry.id());
    if (replaced.isNone()) {
      line.log("admitted a member");
    } else {
      metrics.memberReplacements.increment();
      line.addKeyValue("before", replaced)
          .addKeyValue("inLastHour", lately)
          .log("replaced a member");
    }
  }

  private void logFailure(String reason) {
    if (!reason.equals(loggedFailure)) {
      loggedFailure = reason;
      LOG.atWarn().addKeyValue("reason", reason).log("an admission has failed, and is repeated");
    }
  }

  private static long nowMillis() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }
}
