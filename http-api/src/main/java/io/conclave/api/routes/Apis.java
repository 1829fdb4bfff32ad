package io.conclave.api.routes;

import io.conclave.api.EtcdHeaders;
import io.conclave.api.EtcdVersion;
import io.conclave.api.MemberGateways;
import io.conclave.api.Probes;
import io.conclave.api.ReadCounters;
import io.conclave.api.SlowRequests;
import io.conclave.api.admin.BackupRoute;
import io.conclave.api.admin.DiagnosisRoute;
import io.conclave.api.admin.LogLevelRoute;
import io.conclave.api.admin.MetricsRoutes;
import io.conclave.api.admin.MonitoringRoutes;
import io.conclave.api.admin.StatusRoutes;
import io.conclave.api.admin.UiRoute;
import io.conclave.api.auth.AccessControl;
import io.conclave.api.keys.KeyGateway;
import io.conclave.api.keys.KeyLimits;
import io.conclave.api.keys.OpenWatches;
import io.conclave.api.v1.MachinesRoute;
import io.conclave.api.v1.V1Route;
import io.conclave.api.v2.AuthRoute;
import io.conclave.api.v2.KeysRoute;
import io.conclave.api.v2.MembersRoute;
import io.conclave.api.v2.StatsRoute;
import io.conclave.api.v3.AuthCalls;
import io.conclave.api.v3.ClusterCalls;
import io.conclave.api.v3.ElectionCalls;
import io.conclave.api.v3.EtcdCalls;
import io.conclave.api.v3.GatewayRoute;
import io.conclave.api.v3.KeyCalls;
import io.conclave.api.v3.LeaseCalls;
import io.conclave.api.v3.LockCalls;
import io.conclave.api.v3.MaintenanceCalls;
import io.conclave.api.v3.ReplyHeader;
import io.conclave.api.v3.V3Access;
import io.conclave.api.v3.WatchCalls;
import io.conclave.cluster.StatusBoard;
import io.conclave.metrics.Metrics;
import io.conclave.net.grpc.GrpcServer;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.http.CleanPaths;
import io.conclave.net.http.Cors;
import io.conclave.net.http.HeldConnections;
import io.conclave.net.http.HttpSettings;
import io.conclave.net.http.OtherProtocol;
import io.conclave.net.http.RequestBodies;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.RequestTarget;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.http.Responses;
import io.conclave.net.transport.MemberLoops;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * The root handler of the client port. It constructs all routes and v3 services, and dispatches
 * each request by its path (spec v2-cluster §1).
 */
public final class Apis implements RequestHandler {
  /** Maximum length of a path outside the keys APIs. Some responses repeat the path. */
  private static final int PATH_BYTES_MAX = 4 << 10;

  private static final Duration SWEEP = Duration.ofSeconds(1);

  private final RequestHandler handler;
  private final RequestBodies bodies;
  private final ResponseBudget responseBudget;
  private final ReadCounters counters;
  private final OpenWatches watches;
  private final AccessControl access;
  private final KeysRoute keys;
  private final V1Route keysOfV1;
  private final MachinesRoute machines;
  private final MembersRoute members;
  private final StatsRoute stats;
  private final AuthRoute auth;
  private final StatusRoutes status;
  private final Probes probes;
  private final MonitoringRoutes monitoring;
  private final MetricsRoutes metrics;
  private final LogLevelRoute logLevel;
  private final BackupRoute backup;
  private final UiRoute ui;
  private final DiagnosisRoute diagnosis;
  private final SlowRequests slow;
  private final boolean v3;
  private final boolean servesGateway;
  private final KeyCalls keyCalls;
  private final LongResponses longResponses;
  private final GatewayRoute jsonGateway;
  private final GrpcServer grpc;
  private final OtherProtocol grpcOnceStarted;

  /**
   * @param nanoTime the monotonic clock by which this member's copy of the rights expires
   */
  public Apis(
      ActorSystem<?> system,
      HttpSettings settings,
      MemberGateways gateways,
      StatusBoard statuses,
      LongSupplier nanoTime) {
    EtcdHeaders headers = new EtcdHeaders(gateways.published().view().get().clusterId());
    this.counters = new ReadCounters(() -> gateways.published().tree().get().auth().hasBegun());
    this.bodies = new RequestBodies(settings);
    this.responseBudget = new ResponseBudget(settings.responsesBytesMax(), settings.idleTimeout());
    this.handler = new Cors(settings.corsOrigins(), new CleanPaths(this::route));
    this.access =
        new AccessControl(
            gateways,
            settings.auth(),
            settings.rightsValid(),
            settings.clientCertUsers(),
            nanoTime);
    this.watches = watches(system, settings, gateways);
    Metrics metrics = Metrics.of(system);
    responseBudget.registerMetrics(metrics);
    access.showIn(metrics);
    var gateway =
        new KeyGateway(gateways, metrics, responseBudget, counters, system.executionContext());
    var limits = KeyLimits.of(settings);
    this.keys =
        new KeysRoute(
            system, limits, gateway, watches, access, headers, bodies, responseBudget, counters);
    this.keysOfV1 =
        new V1Route(system, limits, gateway, watches, access, bodies, responseBudget, counters);
    this.machines = new MachinesRoute(gateways);
    this.members = new MembersRoute(gateways, access, headers, bodies);
    this.stats = new StatsRoute(gateways, counters);
    this.auth = new AuthRoute(gateways, access, headers, bodies, responseBudget);
    EtcdVersion version = EtcdVersion.of(settings.v3());
    this.status = new StatusRoutes(gateways, version);
    this.probes = Probes.atClientUrls(gateways);
    this.metrics = new MetricsRoutes(system, gateways, bodies, version);
    this.logLevel = new LogLevelRoute(gateways.logLevels(), bodies);
    this.backup = new BackupRoute(system, gateways, access);
    this.ui = new UiRoute(settings.ui(), gateways, access);
    this.diagnosis = new DiagnosisRoute(gateways, statuses);
    this.slow = new SlowRequests(gateways, settings.slowRequest());
    ReplyHeader header = new ReplyHeader(gateways);
    var executor = system.executionContext();
    var v3Access = new V3Access(gateways, access, settings.v3Api().tokenTtl());
    this.keyCalls = new KeyCalls(gateway, limits, v3Access, responseBudget, header);
    this.longResponses =
        new LongResponses(responseBudget, gateway::newest, gateways.treeLimit().bytesMax());
    var watchCalls =
        new WatchCalls(
            gateways.published().tree(),
            gateway,
            v3Access,
            header,
            MemberLoops.of(system.classicSystem()).all(),
            settings.watchBytesMax(),
            settings.v3Api().progressInterval());
    var maintenance = new MaintenanceCalls(gateways, gateway, v3Access, header);
    this.monitoring =
        new MonitoringRoutes(
            this.metrics, Probes.atMetricsUrls(gateways, maintenance::hasSpaceAlarm));
    var calls =
        new EtcdCalls(
            gateways,
            keyCalls,
            new LeaseCalls(gateways, gateway, v3Access, header),
            watchCalls,
            new LockCalls(gateway, limits, watchCalls, v3Access, header),
            new ElectionCalls(gateway, limits, watchCalls, v3Access, header),
            new ClusterCalls(gateways, v3Access, header),
            maintenance,
            new AuthCalls(gateways, v3Access, header));
    this.v3 = settings.v3();
    this.servesGateway = v3 && settings.v3Api().gateway();
    this.jsonGateway =
        new GatewayRoute(calls, bodies, responseBudget, longResponses, settings.messageBytesMax());
    this.grpc =
        new GrpcServer(
            calls,
            new GrpcServer.Limits(
                settings.messageBytesMax(), settings.idleTimeout(), settings.stopGrace()),
            bodies.budget(),
            responseBudget,
            longResponses,
            () -> gateways.published().view().get().hasLeader());
    this.grpcOnceStarted =
        new HeldConnections(
            grpc, gateways.published().founded(), bodies.budget(), settings.idleTimeout());
    system.scheduler().scheduleAtFixedRate(SWEEP, SWEEP, this::sweep, executor);
  }

  private static OpenWatches watches(
      ActorSystem<?> system, HttpSettings settings, MemberGateways gateways) {
    var watches =
        new OpenWatches(
            gateways.watchers(),
            gateways.watchStats()::get,
            settings.watchQueueEvents(),
            settings.watchBytesMax());
    watches.showIn(Metrics.of(system));
    return watches;
  }

  @Override
  public CompletionStage<HttpResponse> handle(HttpRequest request, RequestTarget target) {
    CompletionStage<HttpResponse> pending = responseBudget.counted(handler.handle(request, target));
    return V1Route.watches(target) ? pending : slow.timed(request, target, pending);
  }

  /** Returns the {@code /metrics} response of this member. */
  public CompletionStage<HttpResponse> metrics() {
    return metrics.metrics();
  }

  /** The handler for {@code --listen-metrics-urls}. */
  public RequestHandler monitoring() {
    return monitoring;
  }

  private void sweep() {
    access.refreshRights();
    watches.sweep();
    keyCalls.sweep();
    longResponses.sweep();
    grpc.sweep();
  }

  /** Returns the gRPC server that shares the client port, if v3 is served. */
  public Optional<OtherProtocol> grpc() {
    return v3 ? Optional.of(grpcOnceStarted) : Optional.empty();
  }

  /** Ends all open watches and any opened later. Call this before stopping the server. */
  public void endWatches() {
    watches.close();
    jsonGateway.stop();
  }

  private CompletionStage<HttpResponse> route(HttpRequest request, RequestTarget target) {
    if (KeysRoute.serves(target)) {
      return keys.handle(request, target);
    }
    if (V1Route.serves(target)) {
      return keysOfV1.handle(request, target);
    }
    if (target.path().length() > PATH_BYTES_MAX) {
      return Responses.now(Responses.notFound());
    }
    String path = target.pathText();
    if (path.equals("/v2/members") || path.startsWith("/v2/members/")) {
      counters.lookUpAuth();
      return neverRefusingWrite(request, members.handle(request, target));
    }
    if (path.startsWith("/v2/auth/")) {
      counters.lookUpAuth();
      return neverRefusingWrite(request, auth.handle(request, target));
    }
    if (path.equals("/v2/backup")) {
      return access.guard(request, target.path(), allowed -> backup.handle(request, allowed));
    }
    if (servesGateway && GatewayRoute.call(path).isPresent()) {
      return jsonGateway.handle(request, target);
    }
    RequestHandler other = other(path);
    return access.guard(request, target.path(), allowed -> other.handle(request, target));
  }

  /**
   * Reserves memory for the response to a successful write even if that exceeds the budget. The
   * change of members or users is already applied, so its response must be sent.
   */
  private CompletionStage<HttpResponse> neverRefusingWrite(
      HttpRequest request, CompletionStage<HttpResponse> response) {
    return response.thenApply(
        result ->
            result.status().isSuccess() && !request.method().value().equals("GET")
                ? responseBudget.countedAnyway(result)
                : result);
  }

  /** Returns the handler for a path that needs no checks of its own before the access check. */
  private RequestHandler other(String path) {
    return switch (path) {
      case "/version" -> (request, target) -> status.version(request);
      case String probe when Probes.serves(probe) -> probes;
      case "/ui", UiRoute.USER -> ui;
      case "/v2/stats/cluster" -> (request, target) -> diagnosis.handle(request);
      case "/v2/machines" -> (request, target) -> status.machines(request);
      case "/v2/stats/self", "/v2/stats/leader", "/v2/stats/store" -> stats;
      case "/v1/stats/self", "/v1/stats/leader", "/v1/stats/store" -> stats;
      case "/machines", "/leader", "/v1/machines", "/v1/leader" -> machines;
      case "/metrics" -> (request, target) -> metrics.metrics();
      case "/debug/vars" -> (request, target) -> metrics.vars(request);
      case "/config/local/log" -> (request, target) -> logLevel.handle(request);
      default -> (request, target) -> Responses.now(Responses.notFound());
    };
  }
}
