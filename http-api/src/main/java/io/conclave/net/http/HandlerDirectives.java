package io.conclave.net.http;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.MethodRejection;
import org.apache.pekko.http.javadsl.server.PathMatcher0;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.RejectionHandler;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Pekko's directives, and a few more for routes that end in {@link RequestHandler}s. The added
 * directives take their inner route as a value, so that a route is built once and not for each
 * request.
 */
public class HandlerDirectives extends AllDirectives {
  private final Function<RequestHandler, Route> completion;
  private final RejectionHandler methodNotAllowed;

  /**
   * @param completion turns a handler into a route for the server in use: {@link
   *     RouteHandler#complete} or {@link HostedHandler#complete}
   */
  protected HandlerDirectives(Function<RequestHandler, Route> completion) {
    this.completion = completion;
    this.methodNotAllowed =
        RejectionHandler.newBuilder()
            .handleAll(MethodRejection.class, all -> completion.apply(methodNotAllowed(all)))
            .build();
  }

  /** Completes requests of any method with {@code handler}. */
  protected final Route serve(RequestHandler handler) {
    return completion.apply(handler);
  }

  /** Matches if the rest of the path is exactly {@code path}, which may contain slashes. */
  protected final Route at(String path, Route inner) {
    return path(PathMatchers.separateOnSlashes(path), () -> inner);
  }

  /**
   * Matches whole segments and everything below them. {@link #pathPrefix} alone would also match
   * {@code /keystore} for the segment {@code keys}.
   */
  protected final Route below(String segments, Route inner) {
    PathMatcher0 boundary = PathMatchers.slash().orElse(PathMatchers.pathEnd());
    // The double negation looks ahead without consuming the slash.
    return pathPrefix(
        PathMatchers.separateOnSlashes(segments).concat(boundary.invert().invert()), () -> inner);
  }

  /**
   * Tries the routes of the allowed methods. Any other method gets etcd's 405 response, whose Allow
   * header lists them in this order.
   */
  protected final Route methods(Route first, Route... others) {
    Route allowed = concat(first, others);
    return handleRejections(methodNotAllowed, () -> allowed);
  }

  protected final Route onlyGet(RequestHandler handler) {
    return methods(onGet(handler));
  }

  protected final Route onGet(RequestHandler handler) {
    Route inner = serve(handler);
    return get(() -> inner);
  }

  protected final Route onHead(RequestHandler handler) {
    Route inner = serve(handler);
    return head(() -> inner);
  }

  protected final Route onPut(RequestHandler handler) {
    Route inner = serve(handler);
    return put(() -> inner);
  }

  protected final Route onPost(RequestHandler handler) {
    Route inner = serve(handler);
    return post(() -> inner);
  }

  protected final Route onDelete(RequestHandler handler) {
    Route inner = serve(handler);
    return delete(() -> inner);
  }

  private static RequestHandler methodNotAllowed(List<MethodRejection> rejections) {
    String allowed =
        rejections.stream().map(one -> one.supported().value()).collect(Collectors.joining(","));
    return (request, target) -> Responses.now(Responses.methodNotAllowed(allowed));
  }
}
