package io.conclave.api.admin;

import io.conclave.api.Probes;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.RequestTarget;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.http.Responses;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Serves {@code --listen-metrics-urls}: the metrics and the probes, and nothing else. These URLs
 * are usually open to clients without a certificate, so their responses have a memory budget of
 * their own. Requests do not wait for the member to start.
 */
public final class MonitoringRoutes implements RequestHandler {
  private static final int RESPONSES_BYTES_MAX = 8 << 20;
  private static final Duration IDLE_MAX = Duration.ofMinutes(5);

  private final ResponseBudget budget = new ResponseBudget(RESPONSES_BYTES_MAX, IDLE_MAX);
  private final MetricsRoutes metrics;
  private final Probes probes;

  public MonitoringRoutes(MetricsRoutes metrics, Probes probes) {
    this.metrics = metrics;
    this.probes = probes;
  }

  @Override
  public CompletionStage<HttpResponse> handle(HttpRequest request, RequestTarget target) {
    String path = target.pathText();
    if (path.equals("/metrics")) {
      return budget.counted(metrics.metrics());
    }
    return Probes.serves(path)
        ? probes.handle(request, target)
        : Responses.now(Responses.notFound());
  }
}
