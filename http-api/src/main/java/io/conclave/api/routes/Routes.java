package io.conclave.api.routes;

import io.conclave.api.Probes;
import io.conclave.api.admin.UiFiles;
import io.conclave.api.admin.UiRoute;
import io.conclave.api.auth.AccessControl.Access;
import io.conclave.base.Bytes;
import io.conclave.client.V2Off;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.http.HandlerDirectives;
import io.conclave.net.http.MessageErrors;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.RequestTarget;
import io.conclave.net.http.Responses;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The whole URL space of a member, as Pekko HTTP routes: the client URLs (spec v2-cluster §1), the
 * peer URLs and the metrics URLs. The routes only select a handler of {@link Apis}. {@link
 * RootHandlers} puts the checks that apply to all paths in front of them.
 */
final class Routes extends HandlerDirectives {
  /** Maximum length of a path outside the keys APIs. Some responses repeat the path. */
  private static final int PATH_BYTES_MAX = 4 << 10;

  private static final RequestHandler NOT_FOUND =
      (request, target) -> Responses.now(Responses.notFound());

  private static final RequestHandler V2_OFF =
      (request, target) ->
          Responses.now(
              MessageErrors.of(404, V2Off.MESSAGE, List.of(RawHeader.create(V2Off.HEADER, "off"))));

  private final Apis apis;

  Routes(Apis apis, Function<RequestHandler, Route> completion) {
    super(completion);
    this.apis = apis;
  }

  /** Everything at the client URLs except gRPC. With authentication on, only root gets a 404. */
  Route client() {
    return concat(v1AndV2(), v3Gateway(), administration(), serve(guarded(NOT_FOUND)));
  }

  /** The paths that v1 and v2 clients use. Other paths are rejected, for a host to serve. */
  Route v1AndV2() {
    return concat(
        below("v2/keys", unlessOff(serve(apis.keys))), // first, because most requests end here
        below("v2", concat(ownPathsBelowV2(), unlessOff(v2()))),
        below("v1", unlessOff(v1())),
        at("machines", unlessOff(serve(guarded(apis.machines::addresses)))),
        at("leader", unlessOff(serve(guarded(apis.machines::leaderAddress)))),
        at("version", onlyGet(guarded(apis.status::version))),
        at("health", onlyGet(guarded(apis.probes))));
  }

  /**
   * The paths at the peer URLs, which joining members and proxies read (spec v2-cluster §13). Raft
   * has its own protocol on the same port (divergence 21).
   */
  Route peer() {
    return concat(
        at("version", onlyGet(now(apis.peerStatus::version))),
        at("members", onlyGet(now(apis.members::listForPeers))),
        at("metrics", serve((request, target) -> apis.metrics.metrics())),
        serve(NOT_FOUND));
  }

  /** The paths at {@code --listen-metrics-urls}, which need no credentials. */
  Route monitoring() {
    return concat(
        at("metrics", serve((request, target) -> apis.metrics.metricsWithPrefixes())),
        at("health", onlyGet(apis.monitoringProbes)),
        livezAndReadyz(apis.monitoringProbes),
        serve(NOT_FOUND));
  }

  private Route unlessOff(Route ofV1OrV2) {
    return apis.servesV2 ? ofV1OrV2 : serve(V2_OFF);
  }

  private Route v1() {
    Route keys = serve(apis.v1Keys);
    return concat(
        below("keys", keys),
        below("get", keys),
        below("watch", keys),
        below("stats", stats()),
        at("machines", serve(guarded(apis.machines::urls))),
        at("leader", serve(guarded(apis.machines::leaderUrl))));
  }

  private Route v2() {
    RequestHandler machines = guarded(apis.status::machines);
    return concat(
        below("members", countingAuthLookup(members(UnaryOperator.identity()))),
        below("auth", countingAuthLookup(auth())),
        below("stats", stats()),
        at("machines", methods(onGet(machines), onHead(machines))));
  }

  /**
   * Conclave's own paths, which stay open without v2. The backup needs root, like v3's snapshot.
   * The status needs no login, like the metrics, because {@code doctor} must work without the
   * quorum that a login needs.
   */
  private Route ownPathsBelowV2() {
    return concat(
        at("stats/cluster", onlyGet(guarded((request, target) -> apis.diagnosis.respond()))),
        at(
            "backup",
            onlyGet(authorized((request, target, access) -> apis.backup.handle(request, access)))));
  }

  private Route stats() {
    return concat(
        at("self", onlyGet(guarded(apis.stats::self))),
        at("leader", onlyGet(guarded(apis.stats::leader))),
        at("store", onlyGet(guarded(apis.stats::store))));
  }

  /**
   * As in etcd, a POST adds a member whatever follows {@code /v2/members}.
   *
   * @param at adapts each handler to the path at which this route is mounted
   */
  private Route members(UnaryOperator<RequestHandler> at) {
    RequestHandler add = at.apply(changing(authorized(apis.members::add)));
    RequestHandler update = at.apply(changing(authorized(apis.members::update)));
    RequestHandler remove = at.apply(changing(authorized(apis.members::remove)));
    RequestHandler missingId = at.apply(guarded(apis.members::missingId));
    RequestHandler list = at.apply(guarded(apis.members::list));
    Function<RequestHandler, Route> one =
        get -> methods(onGet(at.apply(get)), onPost(add), onDelete(remove), onPut(update));
    Route all = methods(onGet(list), onPost(add), onDelete(missingId), onPut(missingId));
    return concat(
        pathEndOrSingleSlash(() -> all),
        at("leader", one.apply(guarded(apis.members::leader))),
        one.apply(guarded(apis.members::notFound)));
  }

  /**
   * Gives a handler the v2 path of a request below {@link V2Off#MEMBERS}, and so its access rule.
   */
  private static RequestHandler withV2Path(RequestHandler handler) {
    return (request, target) -> {
      Bytes rest = target.path().slice(V2Off.MEMBERS.length(), target.path().length());
      Bytes path = Bytes.utf8(V2Off.V2_MEMBERS).concat(rest);
      return handler.handle(request, new RequestTarget(path, target.rawQuery()));
    };
  }

  private Route auth() {
    var auth = apis.auth;
    Route unknown = serve(NOT_FOUND);
    return concat(
        at("enable", resource(auth::isEnabled, auth::enable, auth::disable)),
        below(
            "users",
            collection(auth::users, resource(auth::user, auth::putUser, auth::deleteUser))),
        below(
            "roles",
            collection(auth::roles, resource(auth::role, auth::putRole, auth::deleteRole))),
        rawPathPrefix(PathMatchers.slash(), () -> unknown));
  }

  /** The list of users or roles, and below it one of them by name. */
  private Route collection(AuthorizedHandler list, Route named) {
    Route all = onlyGet(apis.auth.onceCapable(authorized(list)));
    Route one = pathEndOrSingleSlash(() -> named);
    return concat(
        pathEndOrSingleSlash(() -> all),
        pathPrefix(PathMatchers.segment(), name -> one),
        serve(apis.auth.onceCapable(now(apis.auth::invalidPath))));
  }

  private Route resource(AuthorizedHandler get, AuthorizedHandler put, AuthorizedHandler delete) {
    return methods(
        onGet(apis.auth.onceCapable(authorized(get))),
        onPut(apis.auth.onceCapable(changing(authorized(put)))),
        onDelete(apis.auth.onceCapable(changing(authorized(delete)))));
  }

  /**
   * The v3 calls as JSON, below every version prefix that etcd has used. {@link EtcdApi} lists
   * them.
   */
  private Route v3Gateway() {
    Route calls =
        rawPathPrefix(
            PathMatchers.slash().concat(PathMatchers.remaining()),
            path ->
                EtcdApi.ofGateway(path)
                    .map(call -> serve((request, target) -> apis.gateway.handle(call, request)))
                    .orElseGet(this::reject));
    return apis.servesGateway
        ? concat(below("v3", calls), below("v3beta", calls), below("v3alpha", calls))
        : reject();
  }

  private Route administration() {
    return concat(
        at("metrics", serve(guarded((request, target) -> apis.metrics.metrics()))),
        livezAndReadyz(guarded(apis.probes)),
        apis.servesUi ? ui() : reject(),
        apis.servesV2 ? reject() : below("admin", below("members", members(Routes::withV2Path))),
        at("admin/cluster", onlyGet(guarded((request, target) -> apis.diagnosis.respondToRoot()))),
        at(
            "admin/overruled",
            methods(
                onGet(guarded(apis.overruled::list)),
                onDelete(guarded((request, target) -> apis.overruled.giveUp())))),
        at("debug/vars", onlyGet(guarded(apis.metrics::vars))),
        at(
            "config/local/log",
            methods(onPut(guarded((request, target) -> apis.logLevel.handle(request))))));
  }

  /** The page's files and rates are open to all, like the metrics. Its reads check the token. */
  private Route ui() {

    return concat(
        pathSingleSlash(() ->
            extractRequest(request -> UiRoute.wantsPage(request) ? redirect("ui") : reject())),
        at("ui", onlyGet(guarded(apis.uiFiles::page))),
        at("ui/user", onlyGet(guarded((request, target) -> apis.ui.user(request)))),
        at("ui/save", methods(onPost((request, target) -> apis.ui.save(request)))),
        at("ui/compare", methods(onPost((request, target) -> apis.ui.compare(request)))),
        at("ui/rates", onlyGet(now(apis.ui::rates))),
        below(
            "ui",
            concat(pathSingleSlash(() -> redirect("../ui")), uiFiles(), below("read", uiReads()))));
  }

  /** The target is relative, because a proxy may serve the member below a path. */
  private Route redirect(String target) {
    return serve(now(() -> Responses.empty(302).addHeader(RawHeader.create("Location", target))));
  }

  private Route uiFiles() {
    return path(
        PathMatchers.remaining(),
        name ->
            UiFiles.NAMES.contains(name) ? onlyGet(now(() -> apis.uiFiles.file(name))) : reject());
  }

  private Route uiReads() {
    return path(
        PathMatchers.remaining(),
        call ->
            UiRoute.READS.contains(call)
                ? onlyGet((request, target) -> apis.ui.read(call, request, target))
                : reject());
  }

  /** {@code /livez}, {@code /readyz}, and the single checks below them. */
  private Route livezAndReadyz(RequestHandler probes) {
    Route probe = onlyGet(probes);
    return extractUnmatchedPath(path -> Probes.isLiveOrReady(path) ? probe : reject());
  }

  /** A handler that needs the result of the access check, in order to repeat it later. */
  private interface AuthorizedHandler {
    CompletionStage<HttpResponse> handle(HttpRequest request, RequestTarget target, Access access);
  }

  /**
   * Calls {@code handler} only if {@code AccessRule} allows the request. The keys APIs and the v3
   * gateway check access themselves, because it depends on the request's parameters.
   */
  private RequestHandler authorized(AuthorizedHandler handler) {
    return (request, target) ->
        target.path().length() > PATH_BYTES_MAX
            ? NOT_FOUND.handle(request, target)
            : apis.access.guard(
                request, target.path(), access -> handler.handle(request, target, access));
  }

  private RequestHandler guarded(RequestHandler handler) {
    return authorized((request, target, access) -> handler.handle(request, target));
  }

  private RequestHandler guarded(Supplier<HttpResponse> response) {
    return guarded(now(response));
  }

  private static RequestHandler now(Supplier<HttpResponse> response) {
    return (request, target) -> Responses.now(response.get());
  }

  /**
   * Reserves memory for the response to a successful change even if that exceeds the budget. The
   * change is already applied, so its response must be sent.
   */
  private RequestHandler changing(RequestHandler handler) {
    return (request, target) ->
        handler
            .handle(request, target)
            .thenApply(response ->
                response.status().isSuccess()
                    ? apis.responseBudget.countedAnyway(response)
                    : response);
  }

  /** etcd's store statistics count a read for each of these requests. */
  private Route countingAuthLookup(Route inner) {
    return extractRequest(request -> {
      apis.counters.lookUpAuth();
      return inner;
    });
  }
}
