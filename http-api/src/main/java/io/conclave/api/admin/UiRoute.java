package io.conclave.api.admin;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.api.MemberGateways;
import io.conclave.api.auth.AccessControl;
import io.conclave.api.v3.V3Access;
import io.conclave.api.v3.gateway.GatewayRoute;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.Bytes;
import io.conclave.json.JsonDocument;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.metrics.Metrics;
import io.conclave.metrics.RecentRates;
import io.conclave.net.grpc.BrowseService;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.HistoryService;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.http.ClientAddress;
import io.conclave.net.http.Cors;
import io.conclave.net.http.HttpSettings;
import io.conclave.net.http.MessageErrors;
import io.conclave.net.http.RequestTarget;
import io.conclave.net.http.Responses;
import io.conclave.net.http.UiMode;
import java.net.URLDecoder;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/**
 * Serves the data of the page at {@code /ui}. A member refuses every POST of a web page (ADR 10),
 * so the page makes its v3 calls with GET, at {@code /ui/read/}. Only calls that read are served
 * there. With {@code --ui edit}, its transactions go to {@code /ui/save}, and the values that its
 * editor compares go to {@code /ui/compare}.
 */
public final class UiRoute {
  /** The gateway paths of the calls that the page may make. */
  public static final Set<String> READS =
      Stream.of(
              KvService.RANGE,
              HistoryService.CHANGE_LIST,
              HistoryService.USAGE_GET,
              BrowseService.BROWSE_KEYS,
              BrowseService.BROWSE_LEASES,
              BrowseService.BROWSE_LOCKS,
              BrowseService.BROWSE_REVISIONS,
              BrowseService.BROWSE_VALUE,
              BrowseService.BROWSE_DIFF)
          .map(call -> call.gatewayPaths().getFirst())
          .collect(Collectors.toUnmodifiableSet());

  private static final HttpHeader NO_STORE = RawHeader.create("Cache-Control", "no-store");

  private static final String CLOSED =
      "this member serves no keys over HTTP, because both the v2 API and the JSON gateway are off;"
          + " use conclavectl or etcdctl to see them";

  private static final String UNLISTED_HOST =
      "the v2 API is off, so keys are shown under a host name only to a user who has logged in;"
          + " open the page by the member's IP address, or name the host in --host-whitelist";

  private final HttpSettings settings;
  private final MemberGateways gateways;
  private final AccessControl access;
  private final V3Access v3Access;
  private final GatewayRoute gateway;
  private final Metrics metrics;
  private final RecentRates rates;

  public UiRoute(
      HttpSettings settings,
      MemberGateways gateways,
      AccessControl access,
      V3Access v3Access,
      GatewayRoute gateway,
      Metrics metrics,
      RecentRates rates) {
    this.metrics = metrics;
    this.settings = settings;
    this.gateways = gateways;
    this.access = access;
    this.v3Access = v3Access;
    this.gateway = gateway;
    this.rates = rates;
  }

  /** Whether a request for {@code /} comes from a browser, which is sent on to the page. */
  public static boolean wantsPage(HttpRequest request) {
    return request.method().value().equals("GET")
        && request.getHeader("Accept").filter(a -> a.value().contains("text/html")).isPresent();
  }

  /**
   * Makes a v3 call, whose request is the query string, as JSON.
   *
   * @param path one of {@link #READS}
   */
  public CompletionStage<HttpResponse> read(
      String path, HttpRequest request, RequestTarget target) {
    if (isClosed()) {
      return refusal(403, CLOSED);
    }
    if (!settings.access().v2() && mayBeRebound(request)) {
      return refusal(403, UNLISTED_HOST);
    }
    String json;
    try {
      json = URLDecoder.decode(target.rawQuery(), UTF_8);
    } catch (IllegalArgumentException malformed) {
      return refusal(400, "the query must be the call's request as percent-encoded JSON");
    }
    return gateway
        .read(EtcdApi.ofGateway(path).orElseThrow(), Bytes.utf8(json), request)
        .thenApply(response -> response.addHeader(NO_STORE));
  }

  /** Runs a transaction of the page. {@link Cors} has checked its origin. */
  public CompletionStage<HttpResponse> save(HttpRequest request) {
    return forEditor(KvService.TXN, request);
  }

  /** Compares two values for the editor. They are too long for the query of a GET. */
  public CompletionStage<HttpResponse> compare(HttpRequest request) {
    return forEditor(BrowseService.BROWSE_COMPARE, request);
  }

  private CompletionStage<HttpResponse> forEditor(Rpc<?, ?> call, HttpRequest request) {
    if (settings.ui() != UiMode.EDIT) {
      return refusal(403, "the page may only read: start the member with --ui edit");
    }
    return isClosed() ? refusal(403, CLOSED) : gateway.handle(call, request);
  }

  private boolean isClosed() {
    return !settings.access().v2() && !settings.v3Api().gateway();
  }

  /**
   * Whether the request may come from a foreign page after a DNS rebinding, and would be served
   * without a password. Without v2 such a page has no other way to read keys.
   */
  private boolean mayBeRebound(HttpRequest request) {
    boolean hasToken =
        request.getHeader("Authorization").filter(token -> !token.value().isEmpty()).isPresent();
    return !(hasToken && checksUsers())
        && !settings.access().hosts().isExplicit()
        && !ClientAddress.from(request).isTls()
        && !Cors.hasAddressAsHost(request);
  }

  private boolean checksUsers() {
    return access.applies() && access.auth().isEnabled();
  }

  /** Reports the APIs that are on, the user of the request, and a v3 token for that user. */
  public CompletionStage<HttpResponse> user(HttpRequest request) {
    if (!checksUsers()) {
      return Responses.now(user(false, "", Optional.empty()));
    }
    KeySpace tree = gateways.published().tree().get();
    return access
        .login(request)
        .handle((caller, failure) ->
            switch (caller) {
              case null -> refusal(503, "passwords can't be checked now");
              case Caller.InvalidCredentials() -> refusal(401, "wrong user name or password");
              case Caller.Known known when known.passwordHash().isEmpty() ->
                  Responses.now(user(true, known.name().utf8(), Optional.empty()));
              case Caller.Known known -> loggedIn(known, tree);
              case Caller.Guest guest -> Responses.now(user(true, "", Optional.empty()));
              case Caller.Owner owner -> Responses.now(user(true, "", Optional.empty()));
            })
        .thenCompose(Function.identity());
  }

  private CompletionStage<HttpResponse> loggedIn(Caller.Known known, KeySpace tree) {
    return v3Access
        .token(known, tree)
        .thenCompose(token ->
            token.isPresent()
                ? Responses.now(user(true, known.name().utf8(), token))
                : refusal(403, "this member has no key to sign tokens; log in at another one"));
  }

  private HttpResponse user(boolean enabled, String name, Optional<String> token) {
    return respond(
        JsonDocument.of(json -> {
          json.writeBooleanProperty("enabled", enabled);
          json.writeStringProperty("user", name);
          json.writeStringProperty("token", token.orElse(""));
          json.writeBooleanProperty("v2", settings.access().v2());
          json.writeBooleanProperty("v3", settings.v3());
          if (settings.ui() == UiMode.EDIT) {
            json.writeBooleanProperty("edit", true);
          }
        }));
  }

  /** Reports each series of {@link RecentRates}. A sample is the rate, the median and the p99. */
  public HttpResponse rates() {
    Map<String, List<RecentRates.Sample>> all = rates.samples();
    return respond(
        JsonDocument.of(json -> {
          json.writeNumberProperty("intervalSeconds", RecentRates.INTERVAL.toSeconds());
          json.writeNumberProperty("samplesMax", RecentRates.SAMPLES_MAX);
          json.writeNumberProperty("waitingWrites", metrics.proposalsPending.current().sum());
          json.writeNumberProperty(
              "watches", metrics.watchers.current().sum() + metrics.v3.watches.current().sum());
          json.writeNumberProperty("slowWatches", metrics.watchesSlow.current().sum());
          for (Map.Entry<String, List<RecentRates.Sample>> series : all.entrySet()) {
            json.writeArrayPropertyStart(series.getKey());
            for (RecentRates.Sample sample : series.getValue()) {
              json.writeStartArray();
              json.writeNumber((float) sample.perSecond());
              json.writeNumber((float) sample.medianSeconds());
              json.writeNumber((float) sample.p99Seconds());
              json.writeEndArray();
            }
            json.writeEndArray();
          }
        }));
  }

  private static HttpResponse respond(Bytes json) {
    return Responses.json(json, List.of(NO_STORE));
  }

  private static CompletionStage<HttpResponse> refusal(int status, String message) {
    return Responses.now(MessageErrors.of(status, message, List.of()));
  }
}
