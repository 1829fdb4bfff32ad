package io.conclave.net.http;

import io.conclave.base.Bytes;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.Uri;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.japi.function.Function;

/**
 * Runs a Pekko HTTP {@link Route} for the requests of {@link HttpServer}, without Pekko's server.
 * It gives each request a URI for the path directives to match. The handlers at the ends of the
 * route get the exact {@link RequestTarget}, which travels along as an attribute.
 */
public final class RouteHandler implements RequestHandler {
  private static final AttributeKey<RequestTarget> TARGET =
      AttributeKey.create("request-target", RequestTarget.class);

  /**
   * The URI contains only the beginning of a path: more segments and bytes than any route matches.
   * A key can have a million segments, and Pekko's parser recurses for each.
   */
  private static final int SEGMENTS_MAX = 8;

  private static final int PATH_BYTES_MAX = 8 << 10;

  private static final AttributeKey<Pending> PENDING =
      AttributeKey.create("pending", Pending.class);
  private static final HttpResponse DEFERRED = HttpResponse.create();

  /**
   * The response of a handler, which leaves the route in an attribute of a placeholder. If the
   * route itself waited for it, Pekko would continue on its dispatcher, and that change of thread
   * costs a single client a quarter of its writes (ADR 9).
   */
  private record Pending(CompletionStage<HttpResponse> response) {}

  private final Function<HttpRequest, CompletionStage<HttpResponse>> route;

  /**
   * @param route a route that leads every request to a handler wrapped by {@link #complete}, with
   *     directives that neither wait nor change the response
   */
  public RouteHandler(Route route, ActorSystem<?> system) {
    this.route = route.handler(system);
  }

  /** Returns a route that completes a request with the response of {@code handler}. */
  public static Route complete(RequestHandler handler) {
    return Directives.handleSync(
        request -> {
          RequestTarget target = request.getAttribute(TARGET).orElseThrow();
          return DEFERRED.addAttribute(PENDING, new Pending(call(handler, request, target)));
        });
  }

  private static CompletionStage<HttpResponse> call(
      RequestHandler handler, HttpRequest request, RequestTarget target) {
    try {
      return handler.handle(request, target);
    } catch (RuntimeException bug) {
      return CompletableFuture.failedFuture(bug);
    }
  }

  @Override
  public CompletionStage<HttpResponse> handle(HttpRequest request, RequestTarget target) {
    try {
      return route
          .apply(request.withUri(uri(target.path())).addAttribute(TARGET, target))
          .toCompletableFuture()
          .resultNow()
          .getAttribute(PENDING)
          .orElseThrow()
          .response();
    } catch (Exception bug) {
      return CompletableFuture.failedFuture(bug);
    }
  }

  /** Returns the URI to match. A path that does not begin with exactly one slash becomes "/". */
  private static Uri uri(Bytes path) {
    if (path.length() < 2 || path.at(0) != '/' || path.at(1) == '/') {
      return Uri.EMPTY.path("/");
    }
    int end = 0;
    for (int slashes = 0; end < Math.min(path.length(), PATH_BYTES_MAX); end++) {
      if (path.at(end) == '/' && ++slashes > SEGMENTS_MAX) {
        break;
      }
    }
    return Uri.EMPTY.path(
        PercentEncoding.encode(path.slice(0, end), PercentEncoding.LITERAL_IN_PATHS));
  }
}
