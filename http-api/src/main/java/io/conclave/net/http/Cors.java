package io.conclave.net.http;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/**
 * Enforces the cross-origin rules of the client port. Responds to every OPTIONS request, and adds
 * cross-origin headers to the responses for allowed origins (spec v2-cluster §12). Pages of other
 * origins cannot change anything: browsers send the origin with every request that could, whether
 * it comes from a script or a form, and whichever host name the page used for this member. Nor can
 * such pages open a WebSocket (ADR 10).
 */
public final class Cors implements RequestHandler {
  private static final String ANY = "*";
  private static final String FOREIGN =
      "web pages of this origin may only read here: to let them write, name the origin in --cors";
  private static final String FOREIGN_SOCKET =
      "web pages of this origin may not open a WebSocket here: name the origin in --cors, or send"
          + " no Origin";

  private static final String UNLISTED_HOST =
      "a page that was opened by a host name may only read: open it by the member's IP address or"
          + " with https, or name the host in --host-whitelist";

  /** A host and port that DNS rebinding cannot point at this member. */
  private static final Pattern ADDRESS =
      Pattern.compile("(localhost|[0-9.]+|\\[[0-9a-fA-F:.]+\\])(:[0-9]+)?");

  private static final Set<String> READING = Set.of("GET", "HEAD", "OPTIONS");
  private static final Set<String> EDITOR_POSTS = Set.of("/ui/save", "/ui/compare");

  /**
   * Matches the origins of browser extensions, which their user has authorized. No web page can
   * claim such an origin.
   */
  private static final Pattern EXTENSION = Pattern.compile("[a-z]+(-[a-z]+)*-extension:.*");

  private static final HttpHeader METHODS =
      RawHeader.create("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE");
  private static final HttpHeader HEADERS =
      RawHeader.create("Access-Control-Allow-Headers", "accept, content-type, authorization");

  private final Set<String> origins;
  private final boolean ownPageWrites;
  private final HostWhitelist hosts;
  private final RequestHandler handler;

  /**
   * @param origins the allowed origins, compared exactly; {@code *} allows all; if there are none,
   *     no header is added
   */
  public Cors(List<String> origins, UiMode ui, HostWhitelist hosts, RequestHandler handler) {
    this.ownPageWrites = ui == UiMode.EDIT;
    this.hosts = hosts;
    this.origins =
        origins.stream().map(String::strip).filter(o -> !o.isEmpty()).collect(Collectors.toSet());
    this.handler = handler;
  }

  @Override
  public CompletionStage<HttpResponse> handle(HttpRequest request, RequestTarget target) {
    String method = request.method().value();
    boolean isOfEditor =
        ownPageWrites
            && isOfEditor(method, target)
            && hasHostAsOrigin(request, !ClientAddress.from(request).isTls());
    if (isOfEditor && !mayBeRebound(request)) {
      return handler.handle(request, target);
    }
    if (!READING.contains(method) && isOfForeignPage(request)) {
      return Responses.now(MessageErrors.of(403, isOfEditor ? UNLISTED_HOST : FOREIGN, List.of()));
    }
    if (isOfForeignPage(request) && request.getHeader("Upgrade").isPresent() && !isOwn(request)) {
      return Responses.now(MessageErrors.of(403, FOREIGN_SOCKET, List.of()));
    }
    CompletionStage<HttpResponse> pending =
        method.equals("OPTIONS")
            ? Responses.now(Responses.empty(200))
            : handler.handle(withoutBorrowedName(request), target);
    boolean ofServer = method.equals("OPTIONS") && target.isServer();
    Optional<String> origin = ofServer ? Optional.empty() : allowedOrigin(request);
    return origin.isEmpty()
        ? pending
        : pending.thenApply(response -> allow(response, origin.get()));
  }

  /**
   * Removes the user name of the client certificate from a request of an unnamed origin, for all
   * APIs. A browser presents its certificate on behalf of every page, so {@code *} is not enough.
   */
  private HttpRequest withoutBorrowedName(HttpRequest request) {
    return isOfUnnamedPage(request)
        ? ClientAddress.from(request).withoutName().attachTo(request)
        : request;
  }

  private boolean isOfForeignPage(HttpRequest request) {
    return !origins.contains(ANY) && isOfUnnamedPage(request);
  }

  private boolean isOfUnnamedPage(HttpRequest request) {
    return request
        .getHeader("Origin")
        .map(HttpHeader::value)
        .filter(origin -> !origins.contains(origin) && !EXTENSION.matcher(origin).matches())
        .isPresent();
  }

  /**
   * Whether the origin is this member's own address. WebSocket libraries send the URL that they
   * connect to as their origin.
   */
  private static boolean isOwn(HttpRequest request) {
    return hasAddressAsHost(request) && hasHostAsOrigin(request, true);
  }

  private static boolean hasHostAsOrigin(HttpRequest request, boolean mayBePlain) {
    String host = request.getHeader("Host").map(HttpHeader::value).orElse("");
    String origin = request.getHeader("Origin").map(HttpHeader::value).orElse("");
    return origin.equals("https://" + host) || (mayBePlain && origin.equals("http://" + host));
  }

  /** Whether this is a request with which the member's own page previews or saves a change. */
  private static boolean isOfEditor(String method, RequestTarget target) {
    return method.equals("POST")
        ? EDITOR_POSTS.contains(target.pathText())
        : method.equals("PUT") && target.pathText().startsWith("/v2/keys/");
  }

  /** With a list of hosts, a request for another host does not get here. */
  private boolean mayBeRebound(HttpRequest request) {
    return !hosts.isExplicit()
        && !ClientAddress.from(request).isTls()
        && !hasAddressAsHost(request);
  }

  /** Whether the request names this member in a way that DNS rebinding cannot produce. */
  public static boolean hasAddressAsHost(HttpRequest request) {
    return ADDRESS.matcher(request.getHeader("Host").map(HttpHeader::value).orElse("")).matches();
  }

  private Optional<String> allowedOrigin(HttpRequest request) {
    if (origins.isEmpty()) {
      return Optional.empty();
    }
    return origins.contains(ANY)
        ? Optional.of(ANY)
        : request.getHeader("Origin").map(HttpHeader::value).filter(origins::contains);
  }

  private static HttpResponse allow(HttpResponse response, String origin) {
    HttpHeader allowed = RawHeader.create("Access-Control-Allow-Origin", origin);
    return response.addHeaders(List.of(METHODS, allowed, HEADERS));
  }
}
