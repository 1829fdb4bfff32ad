package io.conclave.api.routes;

import io.conclave.api.EtcdHeaders;
import io.conclave.api.EtcdVersion;
import io.conclave.api.MemberChanges;
import io.conclave.api.MemberGateways;
import io.conclave.api.Probes;
import io.conclave.api.ReadCounters;
import io.conclave.api.RequestLog;
import io.conclave.api.admin.BackupRoute;
import io.conclave.api.admin.DiagnosisRoute;
import io.conclave.api.admin.LogLevelRoute;
import io.conclave.api.admin.MetricsRoutes;
import io.conclave.api.admin.OverruledRoute;
import io.conclave.api.admin.StatusRoutes;
import io.conclave.api.admin.UiFiles;
import io.conclave.api.admin.UiRoute;
import io.conclave.api.auth.AccessControl;
import io.conclave.api.auth.SimpleTokens;
import io.conclave.api.auth.TokenOptions;
import io.conclave.api.auth.Tokens;
import io.conclave.api.keys.KeyGateway;
import io.conclave.api.keys.KeyLimits;
import io.conclave.api.keys.OpenWatches;
import io.conclave.api.v1.MachinesRoute;
import io.conclave.api.v1.V1Route;
import io.conclave.api.v2.AuthRoute;
import io.conclave.api.v2.KeysRoute;
import io.conclave.api.v2.MembersRoute;
import io.conclave.api.v2.StatsRoute;
import io.conclave.api.v3.AgreementGate;
import io.conclave.api.v3.AuthCalls;
import io.conclave.api.v3.BrowseCalls;
import io.conclave.api.v3.ClusterCalls;
import io.conclave.api.v3.ElectionCalls;
import io.conclave.api.v3.EtcdCalls;
import io.conclave.api.v3.HistoryCalls;
import io.conclave.api.v3.KeyCalls;
import io.conclave.api.v3.LeaseCalls;
import io.conclave.api.v3.LockCalls;
import io.conclave.api.v3.LockQueue;
import io.conclave.api.v3.LockWaiters;
import io.conclave.api.v3.LoggedCalls;
import io.conclave.api.v3.MaintenanceCalls;
import io.conclave.api.v3.OldTrees;
import io.conclave.api.v3.QuotaCalls;
import io.conclave.api.v3.RangeStreams;
import io.conclave.api.v3.SnapshotCalls;
import io.conclave.api.v3.V3Access;
import io.conclave.api.v3.WatchCalls;
import io.conclave.api.v3.gateway.GatewayRoute;
import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.api.v3.response.ResponseValues;
import io.conclave.diagnosis.ClientFindings;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.lease.Lease;
import io.conclave.member.Publications;
import io.conclave.metrics.Metrics;
import io.conclave.metrics.RecentRates;
import io.conclave.net.access.AccessLog;
import io.conclave.net.clients.ClientTable;
import io.conclave.net.clients.ClientTracking;
import io.conclave.net.clients.Limit;
import io.conclave.net.grpc.CallCounters;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.ClientMoves;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.GrpcServer;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.grpc.ReadLimits;
import io.conclave.net.http.HeldConnections;
import io.conclave.net.http.HttpSettings;
import io.conclave.net.http.OtherProtocol;
import io.conclave.net.http.RequestBodies;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.http.UiMode;
import io.conclave.net.transport.MemberThreads;
import io.conclave.reading.ReadThreads;
import io.conclave.settings.InvalidSettings;
import io.conclave.settings.PlannedHeap;
import io.conclave.watch.WatchSettings;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Constructs the handlers of all APIs of a member, and the budgets and access control that they
 * share. It also runs their periodic cleanup and stops them. {@link Routes} maps URLs to the
 * handlers.
 */
public final class Apis {
  private static final Duration SWEEP = Duration.ofSeconds(1);

  final ClientTable clients = new ClientTable(System::nanoTime);
  final ResponseBudget responseBudget;
  final ReadCounters counters;
  final AccessControl access;
  final Optional<AuthGate> authGate;
  final KeysRoute keys;
  final V1Route v1Keys;
  final MachinesRoute machines;
  final MembersRoute members;
  final StatsRoute stats;
  final AuthRoute auth;
  final StatusRoutes status;
  final StatusRoutes peerStatus;
  final Probes probes;
  final Probes monitoringProbes;
  final MetricsRoutes metrics;
  final LogLevelRoute logLevel;
  final OverruledRoute overruled;
  final BackupRoute backup;
  final UiRoute ui;
  final UiFiles uiFiles = new UiFiles();
  final DiagnosisRoute diagnosis;
  final GatewayRoute gateway;
  final boolean servesV2;
  final boolean servesGateway;
  final boolean servesUi;

  private final ClientTracking tracking;
  private final OpenWatches watches;
  private final boolean v3;
  private final OldTrees oldTrees = new OldTrees();
  private final WatchCalls watchCalls;
  private final LockWaiters lockWaiters = new LockWaiters();
  private final LongResponses longResponses;
  private final GrpcServer grpc;
  private final Function<CompletableFuture<Void>, OtherProtocol> heldGrpc;
  private volatile boolean stopped;

  /**
   * @param nanoTime the monotonic clock by which this member's copy of the rights expires
   */
  public Apis(
      ActorSystem<?> system,
      HttpSettings settings,
      MemberGateways gateways,
      Optional<AccessLog.Settings> accessLog,
      LongSupplier nanoTime) {
    ReadThreads threads = MemberThreads.reads(system.classicSystem());
    EtcdHeaders headers = new EtcdHeaders(gateways.published().view().get().clusterId());
    this.counters = new ReadCounters(() -> gateways.published().tree().get().auth().hasBegun());
    LongSupplier queueRoom = () -> queueRoom(gateways);
    var bodies = new RequestBodies(settings, queueRoom);
    this.responseBudget =
        new ResponseBudget(settings.responsesBytesMax(), settings.idleTimeout(), queueRoom);
    Tokens tokens = tokens(settings, gateways.published());
    this.access =
        new AccessControl(
            gateways,
            tokens,
            settings.auth(),
            settings.rightsValid(),
            settings.clientCertUsers(),
            settings.access().bcryptCost(),
            nanoTime);
    this.authGate = AuthGate.start(system, settings, gateways, access);
    this.watches = watches(system, settings, gateways);
    Metrics metrics = Metrics.of(system);
    responseBudget.registerMetrics(metrics);
    access.showIn(metrics);
    clients.showIn(metrics);
    var gateway = new KeyGateway(gateways, metrics, responseBudget, counters, threads);
    var limits = KeyLimits.of(settings);
    this.longResponses =
        new LongResponses(
            responseBudget, gateway::newest, gateways.space().limit().heapBytesMax(), threads);
    this.keys =
        new KeysRoute(
            system, limits, gateway, watches, access, headers, bodies, longResponses, counters);
    this.v1Keys =
        new V1Route(system, limits, gateway, watches, access, bodies, longResponses, counters);
    this.machines = new MachinesRoute(gateways);
    var memberChanges = new MemberChanges(gateways, settings.v3Api().strictRemoval());
    this.members = new MembersRoute(gateways, access, headers, bodies, memberChanges);
    this.stats = new StatsRoute(gateways, counters);
    this.auth = new AuthRoute(gateways, access, headers, bodies, responseBudget);
    EtcdVersion version =
        EtcdVersion.of(settings.access().v2(), settings.v3(), settings.v3Api().reportedVersion());
    this.status = new StatusRoutes(gateways, version);
    this.peerStatus = new StatusRoutes(gateways, EtcdVersion.V2);
    this.metrics = new MetricsRoutes(system, gateways, bodies, version);
    this.overruled = new OverruledRoute(gateways);
    this.logLevel = new LogLevelRoute(gateways.logLevels(), bodies);
    this.backup = new BackupRoute(system, gateways, access);
    this.servesV2 = settings.access().v2();
    this.servesUi = settings.ui() != UiMode.OFF;
    gateways.statuses().readClientsFrom(() -> ClientFindings.summarize(clients.report()));
    this.diagnosis = new DiagnosisRoute(gateways, settings.v3Api(), metrics);
    ReplyHeader header = new ReplyHeader(gateways);
    var executor = system.executionContext();
    boolean isStatusPublic = servesV2 && !settings.v3Api().etcd3Conventions();
    var v3Access = new V3Access(gateways, access, tokens, isStatusPublic);
    Optional<AccessLog> logged = accessLog.map(given -> startAccessLog(system, given, gateway));
    this.tracking =
        new ClientTracking(
            clients,
            new KnownUsers(access, v3Access),
            new RequestLog(gateways, settings.slowRequest()),
            logged);
    var keyCalls = new KeyCalls(gateway, limits, v3Access, longResponses, oldTrees, header);
    this.watchCalls =
        new WatchCalls(
            gateways.published().tree(),
            gateway,
            v3Access,
            header,
            MemberThreads.loops(system.classicSystem()).all(),
            clients.newLimit(Limit.WATCH_BYTES, settings.watchBytesMax()),
            settings.v3Api().progressInterval(),
            version);
    watchCalls.registerMetrics(metrics.v3);
    var maintenance = new MaintenanceCalls(gateways, gateway, v3Access, oldTrees, header, version);
    maintenance.registerMetrics(metrics);
    BooleanSupplier awaitsAuth = () -> authGate.filter(AuthGate::isClosed).isPresent();
    this.monitoringProbes = new Probes(gateways, metrics, awaitsAuth, true);
    this.probes = new Probes(gateways, metrics, awaitsAuth, settings.v3Api().etcd3Conventions());
    Function<Credentials, LockQueue> lockQueues =
        from -> new LockQueue(gateway, limits, watchCalls, lockWaiters, v3Access, from);
    var services =
        new EtcdCalls(
            gateways,
            keyCalls,
            new RangeStreams(keyCalls, gateways.values(), longResponses, settings.idleTimeout()),
            new LeaseCalls(gateways, gateway, v3Access, header),
            watchCalls,
            new LockCalls(lockQueues, header),
            new ElectionCalls(lockQueues, gateway, watchCalls, v3Access, header),
            new ClusterCalls(gateways, v3Access, header, memberChanges),
            maintenance,
            new SnapshotCalls(
                gateways,
                gateway,
                v3Access,
                header,
                longResponses,
                settings.idleTimeout(),
                version),
            new BrowseCalls(gateway, v3Access, responseBudget, header),
            new AuthCalls(gateways, v3Access, header, version),
            new HistoryCalls(gateway, v3Access, responseBudget, header, settings.v3Api()),
            new QuotaCalls(gateway, v3Access, responseBudget, header),
            new ResponseValues(longResponses));
    var agreed = new AgreementGate(gateways, oldTrees, services);
    Calls guarded = authGate.map(gate -> gate.guardCalls(agreed)).orElse(agreed);
    LongFunction<Optional<KeyRange>> keysOfLease =
        id -> gateway.newest().lease(id).flatMap(Lease::span);
    Calls calls =
        logged
            .<Calls>map(log -> new LoggedCalls(guarded, log, tracking.users(), keysOfLease))
            .orElse(guarded);
    this.v3 = settings.v3();
    this.servesGateway = v3 && settings.v3Api().gateway();
    var callCounters = new CallCounters(metrics.grpc, settings.v3Api().extensiveMetrics());
    var messageLimits =
        new GrpcServer.Limits(
            settings.messageBytesMax(), ReadLimits.valuesMax(settings.v3Api().txnOperationsMax()));
    this.gateway =
        new GatewayRoute(
            calls,
            bodies,
            longResponses,
            callCounters,
            messageLimits,
            version,
            gateways.published()::hasWorkingLeader);
    var moves = new ClientMoves(gateways.published().obstacle()::get);
    gateways.published().obstacle().onChange(moves::onChange);
    metrics.callsHandedBack.read(moves::handedBack);
    this.grpc =
        new GrpcServer(
            calls,
            clients.newLimit(Limit.CALLS, GrpcServer.CALLS_MAX),
            messageLimits,
            bodies.budget(),
            longResponses,
            callCounters,
            gateways.published()::hasWorkingLeader,
            moves);
    this.heldGrpc =
        admitsClients ->
            new HeldConnections(
                grpc,
                authGate.map(AuthGate::opened).orElse(gateways.published().founded()),
                admitsClients,
                bodies.budget(),
                settings.idleTimeout(),
                moves::takeDelay);
    var rates = new RecentRates(metrics, System.nanoTime());
    this.ui = new UiRoute(settings, gateways, access, v3Access, this.gateway, metrics, rates);
    if (servesUi) {
      Duration interval = RecentRates.INTERVAL;
      Runnable sample = () -> rates.sample(System.nanoTime());
      system.scheduler().scheduleAtFixedRate(interval, interval, sample, executor);
    }
    system.scheduler().scheduleAtFixedRate(SWEEP, SWEEP, this::sweep, executor);
    system.getWhenTerminated().thenRun(this::stop);
  }

  /**
   * Returns the memory that each of the three queues for requests and responses may take. With less
   * than 1 GiB, the keys may fill half of the heap, and the queues then shrink.
   */
  private static long queueRoom(MemberGateways gateways) {
    return (PlannedHeap.maximum() / 5 * 3 - gateways.published().tree().get().treeHeapBytes()) / 3;
  }

  private static AccessLog startAccessLog(
      ActorSystem<?> system, AccessLog.Settings settings, KeyGateway keys) {
    AccessLog log = AccessLog.start(settings, () -> keys.newest().revision());
    Metrics.of(system).accessLinesLost.read(log::lostLines);
    system.classicSystem().registerOnTermination((Runnable) log::close);
    return log;
  }

  private static Tokens tokens(HttpSettings settings, Publications published) {
    try {
      Optional<Tokens> signed =
          TokenOptions.parse(settings.access().authToken()).jwt().map(Tokens.class::cast);
      return signed.orElseGet(() ->
          new SimpleTokens(
              settings.v3Api().tokenTtl(),
              () -> published.tree().get().tokenSecret(),
              () -> published.now().get().at(System.nanoTime()).wallTime()));
    } catch (TokenOptions.Invalid invalid) {
      throw new InvalidSettings(List.of("conclave.http.auth-token: " + invalid.getMessage()));
    }
  }

  private OpenWatches watches(
      ActorSystem<?> system, HttpSettings settings, MemberGateways gateways) {
    var watches =
        new OpenWatches(
            gateways.watchers(),
            gateways.watchStats()::get,
            clients,
            WatchSettings.from(system.settings().config()).watchersMax(),
            settings.watchQueueEvents(),
            settings.watchBytesMax(),
            MemberThreads.reads(system.classicSystem()));
    watches.showIn(Metrics.of(system));
    return watches;
  }

  private void sweep() {
    access.refreshRights();
    tracking.access().ifPresent(AccessLog::warnOfLoss);
    watches.sweep();
    oldTrees.sweep();
    watchCalls.sweep();
    longResponses.sweep();
    grpc.sweep();
    if (grpc.hasLostLeader()) {
      gateway.onLeaderLost();
    }
  }

  /** Returns what the server of the client URLs needs to keep the table of clients. */
  public ClientTracking tracking() {
    return tracking;
  }

  /**
   * Returns the gRPC server that shares the client port, if v3 is served.
   *
   * @param admitsClients completes when the balancers of clients may use this member
   */
  public Optional<OtherProtocol> grpc(CompletableFuture<Void> admitsClients) {
    return v3 ? Optional.of(heldGrpc.apply(admitsClients)) : Optional.empty();
  }

  /**
   * Ends all watches and waits for locks, also later ones. Call this before stopping the servers.
   *
   * @return completes when the calls that waited have tried to remove their keys, which needs Raft
   */
  public CompletableFuture<Void> stop() {
    stopped = true;
    authGate.ifPresent(gate -> gate.opened().cancel(false));
    watches.close();
    gateway.stop();
    return lockWaiters.stop();
  }

  /** See {@link Probes#hasCaughtUp}. */
  public CompletionStage<Boolean> hasCaughtUp() {
    return probes.hasCaughtUp();
  }

  boolean isStopped() {
    return stopped;
  }
}
