package io.conclave.api.routes;

import io.conclave.api.EtcdHeaders;
import io.conclave.api.EtcdVersion;
import io.conclave.api.MemberGateways;
import io.conclave.api.admin.StatusRoutes;
import io.conclave.api.v2.MembersJson;
import io.conclave.net.http.CleanPaths;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.RequestTarget;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.http.Responses;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * The HTTP routes of the peer port: those that joining members and etcd 2.3.8 proxies read (spec
 * v2-cluster §13), and this member's metrics, for the other members. Raft traffic between members
 * uses Conclave's own protocol (divergence 21).
 */
public final class PeerRoutes implements RequestHandler {
  private static final int RESPONSES_BYTES_MAX = 8 << 20;

  private static final Duration IDLE_MAX = Duration.ofMinutes(5);

  private final ResponseBudget budget = new ResponseBudget(RESPONSES_BYTES_MAX, IDLE_MAX);
  private final RequestHandler handler;
  private final MemberGateways gateways;
  private final EtcdHeaders headers;
  private final StatusRoutes status;
  private final Supplier<CompletionStage<HttpResponse>> metrics;

  /**
   * @param metrics supplies the same {@code /metrics} response as the client port
   */
  public PeerRoutes(MemberGateways gateways, Supplier<CompletionStage<HttpResponse>> metrics) {
    this.metrics = metrics;
    this.gateways = gateways;
    this.headers = new EtcdHeaders(gateways.published().view().get().clusterId());
    this.handler = new CleanPaths(this::route);
    this.status = new StatusRoutes(gateways, EtcdVersion.V2);
  }

  @Override
  public CompletionStage<HttpResponse> handle(HttpRequest request, RequestTarget target) {
    return budget.counted(handler.handle(request, target));
  }

  private CompletionStage<HttpResponse> route(HttpRequest request, RequestTarget target) {
    return switch (target.pathText()) {
      case "/version" -> status.version(request);
      case "/members" -> Responses.onlyGet(request, () -> Responses.now(members()));
      case "/metrics" -> metrics.get();
      default -> Responses.now(Responses.notFound());
    };
  }

  private HttpResponse members() {
    return Responses.of(
        200,
        Responses.JSON,
        MembersJson.forPeers(gateways.published().tree().get().members()),
        headers.cluster());
  }
}
