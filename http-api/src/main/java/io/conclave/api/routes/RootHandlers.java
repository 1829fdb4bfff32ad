package io.conclave.api.routes;

import io.conclave.api.MemberGateways;
import io.conclave.api.Probes;
import io.conclave.api.RecoveryGate;
import io.conclave.member.agreement.Agreement;
import io.conclave.net.clients.ClientConnection;
import io.conclave.net.clients.ClientRequest;
import io.conclave.net.http.CleanPaths;
import io.conclave.net.http.ClientAddress;
import io.conclave.net.http.Cors;
import io.conclave.net.http.HostCheck;
import io.conclave.net.http.HostWhitelist;
import io.conclave.net.http.HostedHandler;
import io.conclave.net.http.HttpSettings;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.http.Responses;
import io.conclave.net.http.RouteHandler;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Provides the root handler for each kind of URL that a member listens on, and the route that a
 * Pekko application can mount. Each consists of a part of {@link Routes} and the steps that apply
 * to all of its paths: the wait for recovery, the host whitelist, cross-origin rules, clean paths,
 * and the budget for responses.
 */
public final class RootHandlers {
  /**
   * The peer URLs and the metrics URLs each have a response budget of their own, so that they and
   * the clients cannot starve each other.
   */
  private static final int OWN_BUDGET_BYTES = 8 << 20;

  private static final Duration OWN_BUDGET_IDLE = Duration.ofMinutes(5);

  private static final AttributeKey<RequestHandler> SELECTED =
      AttributeKey.create("selected-handler", RequestHandler.class);

  /** The paths of v1 and v2 that serve the replicated data. */
  private static final List<String> DATA_PATHS =
      List.of("/v1/keys", "/v1/get", "/v1/watch", "/v2/keys", "/v2/auth", "/v2/backup");

  private final ActorSystem<?> system;
  private final HttpSettings settings;
  private final MemberGateways gateways;
  private final Apis apis;
  private final Routes routes;

  public RootHandlers(
      ActorSystem<?> system, HttpSettings settings, MemberGateways gateways, Apis apis) {
    this.system = system;
    this.settings = settings;
    this.gateways = gateways;
    this.apis = apis;
    this.routes = new Routes(apis, RouteHandler::complete);
  }

  /** Returns the handler for the client URLs. */
  public RequestHandler clients() {
    RequestHandler handler = forClients(new RouteHandler(routes.client(), system));
    return new AwaitedPromotion(gateways.published(), handler, afterRecovery(handler));
  }

  /** Returns the handler for HTTP at the peer URLs. */
  public RequestHandler peers() {
    return afterRecovery(withOwnBudget(new CleanPaths(new RouteHandler(routes.peer(), system))));
  }

  /** Returns the handler for the metrics URLs, whose requests do not wait for recovery. */
  public RequestHandler monitoring() {
    return withOwnBudget(new RouteHandler(routes.monitoring(), system));
  }

  /**
   * Returns the v1 and v2 APIs as a route for another Pekko HTTP server. That server outlives the
   * member, so the route responds with 503 once the member has stopped.
   */
  public Route mountable() {
    RequestHandler stopped =
        (request, target) -> Responses.now(Responses.plainError(503, "the member has stopped\n"));
    // All paths share the steps in front of them, which pass the selected handler along.
    RequestHandler steps =
        afterRecovery(
            forClients((request, target) ->
                (apis.isStopped() ? stopped : request.getAttribute(SELECTED).orElseThrow())
                    .handle(request, target)));
    Routes hosted =
        new Routes(
            apis,
            selected ->
                HostedHandler.complete(
                    tracked((request, target) ->
                        steps.handle(request.addAttribute(SELECTED, selected), target))));
    return HostedHandler.mountable(hosted.v1AndV2());
  }

  private RequestHandler forClients(RequestHandler route) {
    RequestHandler guarded =
        apis.authGate.map(gate -> gate.guardHttp(route, system.executionContext())).orElse(route);
    HostWhitelist hosts = settings.access().hosts();
    RequestHandler handler =
        HostCheck.guard(
            hosts,
            new Cors(
                settings.corsOrigins(),
                settings.ui(),
                hosts,
                new CleanPaths(unlessDiffering(guarded))));
    return (request, target) -> apis.responseBudget.counted(handler.handle(request, target));
  }

  /** Counts the requests of a host's server for their clients, up to the start of the response. */
  private RequestHandler tracked(RequestHandler handler) {
    return (request, target) -> {
      var account =
          new ClientRequest(
              new ClientConnection(apis.tracking(), ClientAddress.from(request).address()));
      account.begin(request.method().value(), target.path(), target.path().length());
      return CompletableFuture.completedFuture(request.addAttribute(ClientRequest.KEY, account))
          .thenCompose(counted -> handler.handle(counted, target))
          .whenComplete((response, failure) -> {
            account.countSentBytes(
                failure == null ? response.entity().getContentLengthOption().orElse(0) : 0);
            int status = failure == null ? response.status().intValue() : 500;
            account.logAccess(status);
            account.end(status);
          });
    };
  }

  private RequestHandler unlessDiffering(RequestHandler handler) {
    return (request, target) ->
        gateways.agreement().differs()
                && DATA_PATHS.stream().anyMatch(target.pathText()::startsWith)
            ? Responses.now(Responses.plainError(503, Agreement.REFUSAL + "\n"))
            : handler.handle(request, target);
  }

  private RequestHandler afterRecovery(RequestHandler handler) {
    RequestHandler gate =
        new WaitingMove(
            gateways.published(),
            handler,
            new RecoveryGate(
                handler,
                gateways.published().caughtUp(),
                gateways.requestTimeout(),
                system.executionContext()));
    if (!settings.v3Api().etcd3Conventions()) {
      return gate;
    }
    // The /health of etcd 3 is also a liveness probe, so it must not wait.
    return (request, target) ->
        (target.pathText().equals(Probes.HEALTH) ? handler : gate).handle(request, target);
  }

  private static RequestHandler withOwnBudget(RequestHandler handler) {
    ResponseBudget budget = new ResponseBudget(OWN_BUDGET_BYTES, OWN_BUDGET_IDLE);
    return (request, target) -> budget.counted(handler.handle(request, target));
  }
}
