package io.conclave.api;

import io.conclave.net.http.ClientGone;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.RequestTarget;
import io.conclave.net.http.Responses;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Delays requests until the member has recovered its data. The ports are bound before that, as in
 * etcd, but a tree that lacks writes acknowledged before the start must not be served.
 *
 * <p>A request waits no longer than the request timeout, and only while its client is connected: a
 * client that gave up has retried at another member, and its write may have been overwritten since.
 * Liveness and readiness probes never wait.
 */
public final class RecoveryGate implements RequestHandler {
  private static final String STOPPING = "the member is stopping and has not recovered its data\n";
  private static final String STARTING = "the member has not recovered its data yet\n";

  private final RequestHandler handler;
  private final CompletableFuture<Void> recovered;
  private final Duration timeout;
  private final Executor executor;

  /**
   * One future per waiting request. It completes with true when recovery ends, and with false on a
   * timeout or a disconnect.
   */
  private final Set<CompletableFuture<Boolean>> waiting = ConcurrentHashMap.newKeySet();

  /**
   * @param recovered completes when the member can serve, and fails if it never will
   * @param timeout maximum time that a request waits for recovery
   * @param executor runs the handler for requests that have waited and have no event loop
   */
  public RecoveryGate(
      RequestHandler handler,
      CompletableFuture<Void> recovered,
      Duration timeout,
      Executor executor) {
    this.handler = handler;
    this.recovered = recovered;
    this.timeout = timeout;
    this.executor = executor;
    recovered.whenComplete((done, failure) -> waiting.forEach(one -> one.complete(true)));
  }

  @Override
  public CompletionStage<HttpResponse> handle(HttpRequest request, RequestTarget target) {
    if (recovered.state() == CompletableFuture.State.SUCCESS
        || Probes.isLiveOrReady(target.pathText())) {
      return handler.handle(request, target);
    }
    CompletableFuture<Boolean> admitted = new CompletableFuture<>();
    waiting.add(admitted);
    if (recovered.isDone()) {
      admitted.complete(true);
    }
    admitted.completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS);
    request
        .getAttribute(ClientGone.KEY)
        .ifPresent(client -> client.onDisconnect(() -> admitted.complete(false)));
    return admitted.thenComposeAsync(
        proceeds -> {
          waiting.remove(admitted);
          return !proceeds
              ? Responses.now(Responses.plainError(503, STARTING))
              : recovered.isCompletedExceptionally()
                  ? Responses.now(Responses.plainError(503, STOPPING))
                  : handler.handle(request, target);
        },
        request.getAttribute(EVENT_LOOP).orElse(executor));
  }
}
