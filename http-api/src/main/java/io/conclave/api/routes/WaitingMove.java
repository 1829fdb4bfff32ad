package io.conclave.api.routes;

import io.conclave.member.Publications;
import io.conclave.member.recovery.Wait;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.RequestTarget;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/**
 * Keeps a member observable while it waits in a move in place. Such a member may never catch up, so
 * the requests of {@code doctor}, of Prometheus and of the other moving members must not wait for
 * that. None of them reads keys.
 *
 * @param direct responds at once
 * @param gated responds when the member has caught up
 */
record WaitingMove(Publications published, RequestHandler direct, RequestHandler gated)
    implements RequestHandler {
  private static final Set<String> PATHS = Set.of("/version", "/metrics", "/members");

  @Override
  public CompletionStage<HttpResponse> handle(HttpRequest request, RequestTarget target) {
    Set<Wait> waits = published.waits();
    if (waits.isEmpty() || published.view().get().ready() || !PATHS.contains(target.pathText())) {
      return gated.handle(request, target);
    }
    Optional<RawHeader> header =
        waits.stream()
            .filter(Wait::isOfMove)
            .findFirst()
            .map(wait -> RawHeader.create(Wait.HEADER, wait.label()));
    return header.isEmpty()
        ? gated.handle(request, target)
        : direct.handle(request, target).thenApply(response -> response.addHeader(header.get()));
  }
}
