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
import org.apache.pekko.http.scaladsl.model.Uri.Path;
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
   * A key can have a million segments, and Pekko's paths recurse for each.
   */
  private static final int SEGMENTS_MAX = 8;

  private static final int PATH_BYTES_MAX = 8 << 10;

  private static final Uri ROOT = Uri.EMPTY.path("/");
  private static final Path END = Uri.EMPTY.asScala().path();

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
    return Directives.handleSync(request -> {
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

  /**
   * Returns the URI to match. It is assembled from the decoded segments, which is much cheaper than
   * parsing it. A path that does not begin with exactly one slash becomes "/".
   */
  private static Uri uri(Bytes path) {
    boolean isUsual = path.length() >= 2 && path.at(0) == '/' && path.at(1) != '/';
    return isUsual ? Uri.create(ROOT.asScala().withPath(segments(path, 0, SEGMENTS_MAX))) : ROOT;
  }

  /** Converts at most {@code count} segments, beginning with the slash at {@code slash}. */
  private static Path segments(Bytes path, int slash, int count) {
    int length = Math.min(path.length(), PATH_BYTES_MAX);
    if (slash >= length || count == 0) {
      return END;
    }
    int end = slash + 1;
    while (end < length && path.at(end) != '/') {
      end++;
    }
    Path rest = segments(path, end, count - 1);
    // These are Scala's operators for prepending. An empty segment adds nothing.
    return rest.$colon$colon(path.slice(slash + 1, end).utf8()).$colon$colon('/');
  }
}
