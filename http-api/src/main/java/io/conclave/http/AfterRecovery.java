package io.conclave.http;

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
 * Lets requests wait until the member has its data back. The ports are bound before that, as etcd's
 * are, but a tree that lacks what was acknowledged before the start must not be served.
 *
 * <p>They wait no longer than any request may take, or than their clients do: who has given up has
 * asked another member by then, and what he wrote may have been overwritten since. Liveness and
 * readiness probes never wait.
 */
public final class AfterRecovery implements RequestHandler {
  private static final String STOPPING = "the member stops before it has its data back\n";
  private static final String STARTING = "the member does not have its data back yet\n";

  private final RequestHandler handler;
  private final CompletableFuture<Void> recovered;
  private final Duration patience;
  private final Executor executor;

  /** Each is done when its request goes on: true if it is to be carried out. */
  private final Set<CompletableFuture<Boolean>> waiting = ConcurrentHashMap.newKeySet();

  /**
   * @param recovered done when there is something to serve; fails when there never will be
   * @param patience how long a request may wait for that
   * @param executor runs the handler of requests that have waited
   */
  public AfterRecovery(
      RequestHandler handler,
      CompletableFuture<Void> recovered,
      Duration patience,
      Executor executor) {
    this.handler = handler;
    this.recovered = recovered;
    this.patience = patience;
    this.executor = executor;
    recovered.whenComplete((done, failure) -> waiting.forEach(one -> one.complete(true)));
  }

  @Override
  public CompletionStage<HttpResponse> handle(HttpRequest request, RequestTarget target) {
    if (recovered.state() == CompletableFuture.State.SUCCESS
        || Probes.isLiveOrReady(target.pathText())) {
      return handler.handle(request, target);
    }
    CompletableFuture<Boolean> turn = new CompletableFuture<>();
    waiting.add(turn);
    if (recovered.isDone()) {
      turn.complete(true);
    }
    turn.completeOnTimeout(false, patience.toMillis(), TimeUnit.MILLISECONDS);
    request
        .getAttribute(ClientGone.KEY)
        .ifPresent(client -> client.then(() -> turn.complete(false)));
    return turn.thenComposeAsync(
        goesOn -> {
          waiting.remove(turn);
          return !goesOn
              ? Responses.now(Responses.plainError(503, STARTING))
              : recovered.isCompletedExceptionally()
                  ? Responses.now(Responses.plainError(503, STOPPING))
                  : handler.handle(request, target);
        },
        executor);
  }
}
