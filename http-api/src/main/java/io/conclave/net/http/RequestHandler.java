package io.conclave.net.http;

import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Handles HTTP requests. It is called on an event loop that many connections share, so it must
 * neither block nor compute for long: work that takes more than about 100 µs belongs on another
 * thread.
 */
@FunctionalInterface
public interface RequestHandler {
  /** The event loop of a request's connection. A request of another server has none. */
  AttributeKey<Executor> EVENT_LOOP = AttributeKey.create("event-loop", Executor.class);

  /**
   * @param request the request, whose body may still be arriving; read it with {@link
   *     RequestBodies}
   * @param target the parsed request target; always use it instead of the request's own URI
   */
  CompletionStage<HttpResponse> handle(HttpRequest request, RequestTarget target);
}
