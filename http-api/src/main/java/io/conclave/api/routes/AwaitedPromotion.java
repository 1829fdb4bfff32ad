package io.conclave.api.routes;

import io.conclave.api.Probes;
import io.conclave.diagnosis.Diagnosis;
import io.conclave.member.Publications;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.RequestTarget;
import io.conclave.net.http.Responses;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Keeps an added member observable while its clients wait for its promotion.
 *
 * @param direct responds at once
 * @param gated responds when the member has started
 */
record AwaitedPromotion(Publications published, RequestHandler direct, RequestHandler gated)
    implements RequestHandler {
  private static final Set<String> PATHS =
      Set.of(Probes.HEALTH, "/metrics", "/v2/members", Diagnosis.PATH);

  @Override
  public CompletionStage<HttpResponse> handle(HttpRequest request, RequestTarget target) {
    if (!published.awaitsPromotion().get() || !request.method().equals(HttpMethods.GET)) {
      return gated.handle(request, target);
    }
    // Scripts wait for /version, so it must fail, and doctor needs the reason from it.
    // The member may not know the users yet, so it cannot tell who is root.
    if (target.pathText().equals("/version") || target.pathText().equals(Diagnosis.ROOT_PATH)) {
      return Responses.now(Responses.plainError(503, Diagnosis.AWAITS_PROMOTION + "\n"));
    }
    return (PATHS.contains(target.pathText()) ? direct : gated).handle(request, target);
  }
}
