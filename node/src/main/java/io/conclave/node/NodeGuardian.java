package io.conclave.node;

import io.conclave.api.routes.Apis;
import io.conclave.api.routes.RootHandlers;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.member.Founding;
import io.conclave.member.MemberAccess;
import io.conclave.member.MemberView;
import io.conclave.member.PeerSetup;
import io.conclave.member.Publications;
import io.conclave.member.RaftSupervisor;
import io.conclave.member.loop.Clocks;
import io.conclave.member.loop.ClusterNow;
import io.conclave.member.peer.ArteryConnections;
import io.conclave.member.peer.PeerAddress;
import io.conclave.net.http.HttpSettings;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.Responses;
import io.conclave.net.transport.MemberThreads;
import io.conclave.node.autojoin.AdmissionService;
import io.conclave.node.bootstrap.ArteryAddress;
import io.conclave.node.bootstrap.Relocation;
import io.conclave.node.bootstrap.RouteSearch;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.MoveNote;
import io.conclave.node.directory.OriginNote;
import io.conclave.node.directory.PeerUrls;
import io.conclave.node.flags.AccessLogFlags;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.peerport.MessageStreams;
import io.conclave.node.peerport.PeerPort;
import io.conclave.node.peerport.PeerRoutes;
import io.conclave.node.peerport.PeerTls;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.server.Route;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The root actor of a member. It starts the other actors and the listeners, and reports when the
 * member is ready. It also runs the graceful stop: clients move to other members and leadership is
 * transferred, requests in progress finish beside a last snapshot, and then the Raft subtree stops.
 */
final class NodeGuardian extends AbstractMatchingBehavior<NodeGuardian.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(NodeGuardian.class);
  private static final Duration READY_CHECK = Duration.ofMillis(10);
  private static final Duration HANDOVER_TIMEOUT = Duration.ofMillis(300);

  /**
   * A snapshot gets the grace period, up to this much, and what the handover leaves of its time.
   */
  private static final Duration SNAPSHOT_GRACE_MAX = Duration.ofSeconds(1);

  private static final Duration PEER_URLS_CHECK = Duration.ofSeconds(1);

  private final TimerScheduler<Command> timers;
  private final Member member;
  private final MemberActors actors;
  private final Publications published;
  private final Apis apis;
  private final Duration stopGrace;
  private final PeerUrls knownAtStart;
  private final Relocation relocation;
  private final HttpsPeers httpsPeers;
  private final RouteSearch routeSearch;
  private final MessageStreams messages;

  /** Whether the member joined a running cluster. One that moves from etcd may precede a quorum. */
  private final boolean wasAdded;

  /** Completes when the balancers of clients may use this member. */
  private final CompletableFuture<Void> admitsClients = new CompletableFuture<>();

  private CompletableFuture<Boolean> healthCheck = CompletableFuture.completedFuture(false);

  private volatile List<ClusterMember> savedMembers = List.of();

  /** Chains the tasks that use the peer URL file, so that they run one at a time. */
  private CompletableFuture<Void> saving = CompletableFuture.completedFuture(null);

  private Optional<Listeners> listeners = Optional.empty();

  private Optional<ActorRef<Done>> stopping = Optional.empty();
  private boolean listeningReported;
  private long handOverEndNanos;
  private boolean handedOver;
  private boolean refused;

  /** The messages of the guardian. */
  sealed interface Command {}

  /** Stops the member gracefully. The reply is sent when only the peer port is still running. */
  record Stop(ActorRef<Done> replyTo) implements Command {}

  /** Requests the state that the member publishes. */
  record GetPublications(ActorRef<Publications> replyTo) implements Command {}

  private record Bound(Listeners listeners) implements Command {}

  private record RoutesFound(Map<String, String> routes) implements Command {}

  private record NotBound(Throwable cause) implements Command {}

  private record CheckServing(CatchUpWait waiting) implements Command {}

  private enum Event implements Command {
    CHECK_READY,
    SAVE_PEER_URLS,
    FIND_ROUTES,
    HANDED_OVER,
    HTTP_STOPPED,
    RAFT_STOPPED
  }

  /**
   * The parameters of a guardian.
   *
   * @param peerTls TLS for peer connections, if the member has usable certificate files
   * @param ignoredFlags the flags whose values are invalid
   * @param ready called when the member serves the requests of all APIs; must not block
   * @param move stops this guardian and restarts the member at another address; returns at once
   * @param route receives the factory of the route that an embedding application can mount
   */
  record Member(
      NodeSettings settings,
      DataDirectory directory,
      Founding founding,
      ClusterOrigin origin,
      PeerSetup peers,
      Optional<PeerTls> peerTls,
      List<String> ignoredFlags,
      Clocks clocks,
      Host host,
      Runnable ready,
      Consumer<ArteryAddress> move,
      Consumer<Supplier<Route>> route) {}

  private NodeGuardian(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      Member member,
      MemberActors.Settings modules) {
    super(context);
    this.timers = timers;
    this.member = member;
    this.wasAdded =
        member.directory().identity().orElseThrow().joined()
            && !DataDirectory.layoutOf(member.settings()).isTakenOver();
    member.host().starting(context.getSystem());
    this.routeSearch =
        new RouteSearch(member.settings(), member.directory().identity().orElseThrow());
    this.messages =
        new MessageStreams(
            PeerRoutes.of(context.getSystem().classicSystem()),
            MemberThreads.loops(context.getSystem().classicSystem()),
            member.peerTls(),
            context.getSystem().settings().config().getString(NodeConfig.CONNECT_FROM));
    this.actors = MemberActors.spawn(context, member, messages, modules);
    member.host().spawned(actors.gateways());
    this.published = actors.gateways().published();
    published.caughtUp().thenRun(this::warnOfNewName);
    this.knownAtStart = knownPeerUrls(member.directory());
    this.relocation = new Relocation(member.settings(), published, member.peers().address());
    this.httpsPeers = new HttpsPeers(published);
    member.peerTls().ifPresent(tls -> tls.setPlainTextPeers(this::isPlain));
    ActorSystem<Void> system = context.getSystem();
    HttpSettings http = modules.http();
    this.stopGrace = http.stopGrace();
    this.apis =
        new Apis(
            system,
            http,
            actors.gateways(),
            member.settings().accessLog().map(AccessLogFlags::settings),
            System::nanoTime);
    var handlers = new RootHandlers(system, http, actors.gateways(), apis);
    member.route().accept(handlers::mountable);
    context.pipeToSelf(
        Listeners.open(
            system,
            member,
            http,
            new Listeners.Handlers(
                handlers.clients(),
                withNotes(
                    member.settings().autoJoin().isEmpty()
                        ? handlers.peers()
                        : AdmissionService.start(
                            system, member.settings(), actors.gateways(), handlers.peers())),
                handlers.monitoring(),
                apis.grpc(admitsClients),
                apis.tracking(),
                messages),
            new PeerPortEvents(actors.gateways().member())),
        (bound, failure) -> failure == null ? new Bound(bound) : new NotBound(failure));
  }

  static Behavior<Command> create(Member member, MemberActors.Settings modules) {
    return Behaviors.withTimers(
        timers -> Behaviors.setup(context -> new NodeGuardian(context, timers, member, modules)));
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    return switch (command) {
      case Bound(Listeners bound) -> onBound(bound);
      case NotBound(Throwable cause) -> onNotBound(cause);
      case Event.FIND_ROUTES -> onFindRoutes();
      case RoutesFound(Map<String, String> routes) -> onRoutesFound(routes);
      case Event.CHECK_READY -> onCheckReady();
      case CheckServing(CatchUpWait waiting) -> onCheckServing(waiting);
      case Event.SAVE_PEER_URLS -> onSavePeerUrls();
      case Stop(ActorRef<Done> replyTo) -> onStop(replyTo);
      case GetPublications(ActorRef<Publications> replyTo) -> {
        replyTo.tell(published);
        yield this;
      }
      case Event.HANDED_OVER -> onHandedOver();
      case Event.HTTP_STOPPED -> onHttpStopped();
      case Event.RAFT_STOPPED -> onRaftStopped();
    };
  }

  /** Closes the peer connections last, because Pekko Cluster sends its leave messages over them. */
  @Override
  public Behavior<Command> onSignal(Signal signal) {
    if (signal instanceof PostStop) {
      listeners.ifPresent(Listeners::closePeerPort);
    }
    return this;
  }

  /**
   * Logs a warning if the member has restarted under another name. etcd allows that too, but
   * silently.
   */
  private void warnOfNewName() {
    String name = member.settings().name();
    published.tree().get().members().stream()
        .filter(one -> one.id().equals(published.view().get().self()))
        .filter(one -> !one.name().isEmpty() && !one.name().equals(name))
        .forEach(before ->
            LOG.atWarn()
                .addKeyValue("member", before.id())
                .addKeyValue("before", before.name())
                .addKeyValue("now", name)
                .log(
                    "this member has restarted under another name, which replaces the old"
                        + " one"));
  }

  /** Adds the paths at which others read the {@link OriginNote} and the {@link MoveNote}. */
  private RequestHandler withNotes(RequestHandler peers) {
    Map<String, String> notes = new HashMap<>();
    notes.put(OriginNote.PATH, OriginNote.encode(member.origin()));
    try {
      MoveNote.read(member.directory().member())
          .ifPresent(note -> notes.put(MoveNote.PATH, note.encode()));
    } catch (IOException unreadable) {
      LOG.warn("cannot read the note of the move", unreadable);
    }
    return (request, target) ->
        notes.containsKey(target.pathText())
            ? Responses.now(HttpResponse.create().withEntity(notes.get(target.pathText())))
            : peers.handle(request, target);
  }

  private static PeerUrls knownPeerUrls(DataDirectory directory) {
    try {
      return PeerUrls.read(directory.member()).orElse(PeerUrls.NONE);
    } catch (IOException unreadable) {
      return PeerUrls.NONE;
    }
  }

  /**
   * Whether the peer at {@code address} uses plain http, according to the log or else to the URLs
   * known at the start. A joining member needs those to respond to the peer that sends it the log.
   * A peer at an unregistered address uses http only if all members do. May be called from any
   * thread.
   */
  private boolean isPlain(String address) {
    Stream<String> known =
        published.tree().get().members().stream().flatMap(one -> one.peerUrls().stream());
    Stream<String> before = knownAtStart.byMember().values().stream().flatMap(List::stream);
    List<String> urls = Stream.concat(known, before).toList();
    Predicate<String> isHttp = url -> url.startsWith("http:");
    return urls.stream()
        .filter(url -> PeerAddress.ofUrl(url).equals(Optional.of(address)))
        .findFirst()
        .map(isHttp::test)
        .orElseGet(() -> !urls.isEmpty() && urls.stream().allMatch(isHttp));
  }

  /**
   * Logs a warning if peers will reject this member's certificate. The member would otherwise just
   * hang, with the reason only in the peers' logs.
   */
  private void warnOfRejectedCertificate(PeerTls tls) {
    for (MemberUrl url : member.settings().advertisePeerUrls()) {
      Optional<String> reason = url.isHttps() ? tls.selfTestFailure(url.host()) : Optional.empty();
      reason.ifPresent(why ->
          LOG.atWarn()
              .addKeyValue("url", url)
              .addKeyValue("reason", why)
              .log("other members will refuse the certificate of this one"));
    }
  }

  private Behavior<Command> onBound(Listeners bound) {
    listeners = Optional.of(bound);
    NettyLibraries.logTransport(
        ListenCheck.all(member.settings()).stream().anyMatch(MemberUrl::isHttps),
        member.settings().clientTls().demandsCertificate());
    member.peerTls().ifPresent(tls -> onBlocking(() -> warnOfRejectedCertificate(tls)));
    actors.linkCluster(getContext(), member.peers().address());
    if (handedOver) {
      stopHttp();
    } else if (stopping.isEmpty()) {
      new LinkWatch(getContext().getSystem(), published, messages, this::peerUrls).start();
      timers.startTimerWithFixedDelay(Event.CHECK_READY, READY_CHECK);
      timers.startTimerWithFixedDelay(
          new CheckServing(new CatchUpWait(System.nanoTime())), READY_CHECK);
      timers.startTimerWithFixedDelay(Event.SAVE_PEER_URLS, PEER_URLS_CHECK);
      timers.startSingleTimer(Event.FIND_ROUTES, PEER_URLS_CHECK);
    }
    return this;
  }

  private Behavior<Command> onNotBound(Throwable cause) {
    refused = true;
    if (handedOver) {
      stopHttp();
    }
    member.host().refuse(ListenCheck.problem(cause));
    return this;
  }

  private boolean hasRecovered() {
    return published.view().get().ready() || !published.now().get().equals(ClusterNow.UNKNOWN);
  }

  private Behavior<Command> onCheckServing(CatchUpWait waiting) {
    waiting.observe(stage(), System.nanoTime());
    if (waiting.admitsClients()) {
      admitsClients.complete(null);
    }
    if (waiting.notifiesSupervisor() && listeningReported) {
      timers.cancel(new CheckServing(waiting));
      onBlocking(member.host()::started);
    }
    return this;
  }

  private CatchUpWait.Stage stage() {
    MemberView view = published.view().get();
    if (!hasRecovered()) {
      return CatchUpWait.Stage.READS_JOURNAL;
    }
    if (healthCheck.getNow(false)
        || (view.ready() && view.isLeader())
        || actors.gateways().disk().isReached()
        || actors.gateways().agreement().differs()
        || published.stall().get().isPresent()) {
      return CatchUpWait.Stage.DONE;
    }
    if (healthCheck.isDone()) {
      healthCheck = apis.hasCaughtUp().toCompletableFuture();
    }
    return view.hasLeader() ? CatchUpWait.Stage.CATCHES_UP : CatchUpWait.Stage.LACKS_LEADER;
  }

  private Behavior<Command> onCheckReady() {
    MemberView view = published.view().get();
    // A ready member is not checked again, so it must be reported in this check at the latest.
    if (hasRecovered() && !listeningReported && (!wasAdded || published.caughtUp().isDone())) {
      listeningReported = true;
      onBlocking(member.host()::listening);
    }
    if (view.ready()) {
      timers.cancel(Event.CHECK_READY);
      NodeSettings settings = member.settings();
      LOG.atInfo()
          .addKeyValue("member", view.self())
          .addKeyValue("cluster", Long.toHexString(view.clusterId()))
          .addKeyValue("clients", MemberUrl.join(settings.listenClientUrls()))
          .addKeyValue("peers", MemberUrl.join(settings.listenPeerUrls()))
          .addKeyValue("data", settings.dataDirectory())
          .log("ready to serve clients");
      // Test suites and start scripts that were written for etcd 3 wait for these words.
      LOG.info("ready to serve client requests");
      published.founded().thenRun(member.ready());
    }
    return this;
  }

  /**
   * Saves the members' peer URLs, and checks whether this member must move to a new address. URLs
   * are saved only once this member is in the membership: until then a joining member is replaying
   * old entries.
   */
  private Behavior<Command> onSavePeerUrls() {
    savePeerUrls();
    if (member.peerTls().isEmpty()) {
      httpsPeers.check(peerUrls());
    }
    // the previous check may outlast the timer interval
    if (saving.isDone() && relocation.isDue()) {
      saving = saving.thenRunAsync(() -> relocation.target().ifPresent(member.move()), blocking());
    }
    return this;
  }

  private PeerUrls peerUrls() {
    return savedMembers.isEmpty() ? knownAtStart : PeerUrls.of(savedMembers);
  }

  /** The search has its own thread, because it would delay name lookups on the blocking pool. */
  private Behavior<Command> onFindRoutes() {
    PeerUrls known = peerUrls();
    getContext()
        .pipeToSelf(
            CompletableFuture.supplyAsync(
                () -> routeSearch.find(known), Thread.ofVirtual().name("peer-routes")::start),
            (routes, failure) -> new RoutesFound(failure == null ? routes : Map.of()));
    return this;
  }

  private Behavior<Command> onRoutesFound(Map<String, String> found) {
    if (stopping.isPresent()) {
      return this;
    }
    var system = getContext().getSystem().classicSystem();
    PeerRoutes routes = PeerRoutes.of(system);
    for (String peer : routes.replace(found)) {
      LOG.atWarn()
          .addKeyValue("peer", PeerAddress.forDisplay(peer))
          .addKeyValue("via", PeerAddress.forDisplay(routes.to(peer)))
          .log("the connections to a peer change to another of its URLs");
      ArteryConnections.renew(system, peer);
      messages.reconnect(peer);
    }
    timers.startSingleTimer(Event.FIND_ROUTES, PEER_URLS_CHECK);
    return this;
  }

  private void savePeerUrls() {
    List<ClusterMember> members = published.tree().get().members();
    boolean belongs =
        members.stream().anyMatch(one -> one.id().equals(published.view().get().self()));
    if (belongs && !members.equals(savedMembers)) {
      saving = saving.thenRunAsync(() -> save(members), blocking());
    }
  }

  private void onBlocking(Runnable work) {
    CompletableFuture.runAsync(work, blocking());
  }

  private Executor blocking() {
    return getContext().getSystem().dispatchers().lookup(DispatcherSelector.blocking());
  }

  private void save(List<ClusterMember> members) {
    PeerUrls peerUrls = PeerUrls.of(members);
    try {
      if (!PeerUrls.read(member.directory().member()).equals(Optional.of(peerUrls))) {
        peerUrls.write(member.directory().member());
      }
      savedMembers = members;
    } catch (IOException e) {
      LOG.warn("cannot save the members' peer URLs in the data directory", e);
    }
  }

  /**
   * Begins the stop by transferring leadership. Clients are still served meanwhile, and their
   * writes go to the next leader.
   */
  private Behavior<Command> onStop(ActorRef<Done> replyTo) {
    if (stopping.isEmpty()) {
      timers.cancelAll();
      savePeerUrls();
      saving.join(); // the next start needs these URLs, and nothing may be written after the stop
      stopping = Optional.of(replyTo);
      handOverEndNanos = System.nanoTime() + HANDOVER_TIMEOUT.toNanos();
      CompletionStage<Void> moved =
          listeners.map(Listeners::moveClients).orElse(CompletableFuture.completedFuture(null));
      getContext()
          .pipeToSelf(
              actors
                  .gateways()
                  .member()
                  .handOver(MemberId.NONE, handOverEndNanos)
                  .runAfterBoth(moved, () -> {}),
              (done, failure) -> Event.HANDED_OVER);
    }
    return this;
  }

  private Behavior<Command> onHandedOver() {
    handedOver = true;
    stopHttp();
    return this;
  }

  /**
   * Stops HTTP. Requests in progress can still finish, and waiting locks can remove their keys,
   * since Raft runs until both have happened or the grace period is over. If the listeners are
   * still being opened, this is called again when that has succeeded or failed.
   */
  private void stopHttp() {
    CompletableFuture<Void> withdrawn =
        apis.stop().completeOnTimeout(null, stopGrace.toMillis(), TimeUnit.MILLISECONDS);
    long snapshotNanos =
        Math.min(stopGrace.toNanos(), SNAPSHOT_GRACE_MAX.toNanos())
            + handOverEndNanos
            - System.nanoTime();
    CompletableFuture<Void> saved =
        actors
            .gateways()
            .member()
            .prepareStop()
            .completeOnTimeout(null, snapshotNanos, TimeUnit.NANOSECONDS);
    published.caughtUp().completeExceptionally(new CancellationException("stopping"));
    published.founded().completeExceptionally(new CancellationException("stopping"));
    if (refused) {
      getContext().getSelf().tell(Event.HTTP_STOPPED);
    }
    listeners.ifPresent(open ->
        getContext()
            .pipeToSelf(
                open.stopHttp().runAfterBoth(CompletableFuture.allOf(withdrawn, saved), () -> {}),
                (done, failure) -> Event.HTTP_STOPPED));
  }

  private Behavior<Command> onHttpStopped() {
    ActorRef<RaftSupervisor.Stopped> replyTo =
        getContext().messageAdapter(RaftSupervisor.Stopped.class, stopped -> Event.RAFT_STOPPED);
    actors.raft().tell(new RaftSupervisor.Stop(replyTo));
    return this;
  }

  private Behavior<Command> onRaftStopped() {
    stopping.orElseThrow().tell(Done.getInstance());
    return this;
  }

  /** Receives the events of the peer port, on its event loops. */
  private record PeerPortEvents(MemberAccess access) implements PeerPort.Events {
    @Override
    public void memberConnectionClosed(InetSocketAddress remote) {
      LOG.atDebug().addKeyValue("remote", remote).log("a peer's connection has ended");
      access.connectionLost();
    }

    @Override
    public void refused(InetSocketAddress remote, PeerPort.ResetReason why) {
      LOG.atDebug().addKeyValue("remote", remote).addKeyValue("why", why).log("reset a connection");
    }
  }
}
