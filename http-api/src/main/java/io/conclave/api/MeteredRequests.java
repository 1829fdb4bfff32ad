package io.conclave.api;

import io.conclave.metrics.Metrics;
import io.prometheus.metrics.model.snapshots.Unit;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Records metrics for key requests and their outcomes, for any API version. */
public record MeteredRequests(Metrics metrics) {
  /**
   * @param method the value of the metrics' method label
   */
  public CompletionStage<HttpResponse> metered(
      String method, Supplier<CompletionStage<HttpResponse>> request) {
    long begunNanos = System.nanoTime();
    metrics.httpReceived.labelValues(method).inc();
    CompletionStage<HttpResponse> pending = request.get();
    pending.thenAccept(response -> {
      int status = response.status().intValue();
      if (status < 300) {
        metrics
            .httpSuccessful
            .labelValues(method)
            .observe(Unit.nanosToSeconds(System.nanoTime() - begunNanos));
      } else {
        metrics.httpFailed.labelValues(method, Integer.toString(status)).inc();
      }
    });
    return pending;
  }
}
