package io.conclave.net.http;

import io.conclave.base.Bytes;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.Connection;

/**
 * Passes requests with a clean path to the next handler, and redirects the others to the cleaned
 * path (spec v2-keys §18). The target {@code *}, the server as a whole, is refused: it is valid
 * only for OPTIONS.
 */
public record CleanPaths(RequestHandler handler) implements RequestHandler {
  /**
   * Maximum length of a target that is redirected. The response repeats the target, and escaping
   * can make it several times as long.
   */
  private static final int REDIRECTED_BYTES_MAX = 8 << 10;

  @Override
  public CompletionStage<HttpResponse> handle(HttpRequest request, RequestTarget target) {
    return !redirects(request, target) && !target.isServer()
        ? handler.handle(request, target)
        : Responses.now(redirectOrRefuse(request.method().value(), target));
  }

  /** Whether the request is redirected. As in Go's server, a CONNECT never is. */
  static boolean redirects(HttpRequest request, RequestTarget target) {
    return !target.isClean() && !request.method().value().equals("CONNECT");
  }

  private static HttpResponse redirectOrRefuse(String method, RequestTarget target) {
    if (target.isServer()) {
      return Responses.empty(400).addHeader(Connection.create("close"));
    }
    return target.path().length() + target.rawQuery().length() > REDIRECTED_BYTES_MAX
        ? Responses.headTooLarge(
            "the path contains empty or dot segments, and is too long for a redirect")
        : Responses.redirect(location(target), method);
  }

  /** Returns the redirect location: the cleaned path, escaped again, with the query unchanged. */
  static String location(RequestTarget target) {
    Bytes clean = RequestTarget.clean(target.path());
    String path = PercentEncoding.encode(clean, PercentEncoding.LITERAL_IN_PATHS);
    return target.rawQuery().isEmpty() ? path : path + "?" + target.rawQuery();
  }
}
