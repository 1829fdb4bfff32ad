package io.conclave.api;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.net.http.ClientGone;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.RequestTarget;
import io.conclave.net.http.Responses;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.junit.jupiter.api.Test;

final class RecoveryGateTest {
  private final CompletableFuture<Void> recovered = new CompletableFuture<>();
  private RequestHandler handler = waitingAtMost(Duration.ofHours(1));

  @Test
  void requestsWaitForTheDataAndAreAnsweredThen() throws Exception {
    CompletableFuture<HttpResponse> early = ask();
    recovered.complete(null);
    assertEquals(200, early.get(10, TimeUnit.SECONDS).status().intValue());
    assertEquals(200, ask().get(0, TimeUnit.SECONDS).status().intValue());
  }

  /** A watch can be opened only there. */
  @Test
  void aRequestContinuesOnItsEventLoop() throws Exception {
    List<Runnable> loop = new ArrayList<>();
    CompletableFuture<HttpResponse> early =
        ask(HttpRequest.GET("/v2/keys/a").addAttribute(RequestHandler.EVENT_LOOP, loop::add));
    recovered.complete(null);
    assertEquals(1, loop.size());
    loop.getFirst().run();
    assertEquals(200, early.get(0, TimeUnit.SECONDS).status().intValue());
  }

  @Test
  void probesDoNotWait() throws Exception {
    for (String path : List.of("/livez", "/readyz?verbose", "/readyz/linearizable_read")) {
      var response = handler.handle(HttpRequest.GET(path), RequestTarget.parse(path).orElseThrow());
      assertEquals(
          200, response.toCompletableFuture().get(0, TimeUnit.SECONDS).status().intValue());
    }
  }

  @Test
  void nobodyIsLeftWaitingWhenThereWillBeNoData() throws Exception {
    CompletableFuture<HttpResponse> early = ask();
    recovered.completeExceptionally(new CancellationException("stopping"));
    assertEquals(503, early.get(10, TimeUnit.SECONDS).status().intValue());
    assertEquals(503, ask().get(10, TimeUnit.SECONDS).status().intValue());
  }

  /** Their requests may meanwhile have been executed by another member, and then undone. */
  @Test
  void whoHasWaitedTooLongOrGoneIsNotServed() throws Exception {
    handler = waitingAtMost(Duration.ofMillis(1));
    assertEquals(503, ask().get(10, TimeUnit.SECONDS).status().intValue());
    handler = waitingAtMost(Duration.ofHours(1));
    ClientGone client = new ClientGone();
    CompletableFuture<HttpResponse> gone =
        ask(HttpRequest.PUT("/v2/keys/a").addAttribute(ClientGone.KEY, client));
    client.notifyDisconnected();
    recovered.complete(null);
    assertEquals(503, gone.get(10, TimeUnit.SECONDS).status().intValue());
  }

  private RequestHandler waitingAtMost(Duration limit) {
    return new RecoveryGate(
        (request, target) -> Responses.now(Responses.empty(200)), recovered, limit, Runnable::run);
  }

  private CompletableFuture<HttpResponse> ask() {
    return ask(HttpRequest.GET("/v2/keys/a"));
  }

  private CompletableFuture<HttpResponse> ask(HttpRequest request) {
    RequestTarget target = RequestTarget.parse("/v2/keys/a").orElseThrow();
    return handler.handle(request, target).toCompletableFuture();
  }
}
