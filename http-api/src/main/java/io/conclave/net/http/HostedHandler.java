package io.conclave.net.http;

import io.conclave.net.wire.Exchange;
import io.conclave.net.wire.PendingBody;
import io.conclave.net.wire.Response;
import io.conclave.net.wire.StreamedBody;
import java.net.InetAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.apache.pekko.Done;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.RemoteAddress;
import org.apache.pekko.http.javadsl.model.RequestEntity;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.model.headers.RawRequestURI;
import org.apache.pekko.http.javadsl.model.headers.TimeoutAccess;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/**
 * Runs {@link RequestHandler}s in the Pekko HTTP server of a host application. It is the
 * counterpart of {@link PekkoExchanges}: it gives a request the form that handlers expect, and
 * turns a streamed response body into a {@link Source}. The limits and budgets for bodies apply as
 * they do in {@link HttpServer}.
 */
public final class HostedHandler {
  private static final AttributeKey<MountPoint> MOUNT_POINT =
      AttributeKey.create("mount-point", MountPoint.class);

  /** Pekko decodes invalid UTF-8 in a path to this character, U+FFFD, here in escaped form. */
  private static final String REPLACEMENT = "%EF%BF%BD";

  private static final String INVALID_UTF8 =
      "the path may not be valid UTF-8; to use such keys, set"
          + " pekko.http.server.raw-request-uri-header = on in the server";

  private HostedHandler() {}

  /**
   * A request's path, split where the host application has mounted the route. Both parts are
   * escaped.
   */
  private record MountPoint(String prefix, String path) {}

  /** Makes the paths of {@code route} relative to the place at which the host mounts it. */
  public static Route mountable(Route route) {
    return Directives.extractMatchedPath(prefix ->
        Directives.extractUnmatchedPath(path ->
            Directives.mapRequest(
                request -> request.addAttribute(MOUNT_POINT, new MountPoint(prefix, path)),
                () -> route)));
  }

  /**
   * Returns a route that completes a request with the response of {@code handler}. It must be part
   * of a {@link #mountable} route.
   */
  public static Route complete(RequestHandler handler) {
    return Directives.extractMaterializer(
        materializer -> Directives.handle(request -> handle(handler, request, materializer)));
  }

  private static CompletionStage<HttpResponse> handle(
      RequestHandler handler, HttpRequest hosted, Materializer materializer) {
    MountPoint mount = hosted.getAttribute(MOUNT_POINT).orElseThrow();
    HostedBody body = new HostedBody(hosted.entity(), materializer);
    HttpRequest request = adapted(hosted, body);
    BooleanSupplier isGone = ClientGone.of(request);
    return CompletableFuture.completedFuture(target(hosted, mount))
        .thenCompose(target ->
            target.isPresent()
                ? handler.handle(request, target.get())
                : Responses.now(Responses.badRequest(INVALID_UTF8)))
        .exceptionally(failure -> Responses.failed(request, failure))
        // The end of a waiting request may overtake the response of the timeout handler.
        .thenApply(response ->
            isGone.getAsBoolean() && response.status().intValue() == 400 ? timedOut() : response)
        .thenApply(response -> withSource(relocated(response, mount.prefix()), materializer))
        .thenCompose(response -> body.consumed().handle((done, failure) -> response));
  }

  /**
   * Returns the target below the mount point. The raw request line is preferred if the server
   * provides it, and it either names the path that was matched or is unclean, which leads only to a
   * redirect. Returns empty if Pekko may have replaced bytes of the path, which would make
   * different keys equal.
   */
  private static Optional<RequestTarget> target(HttpRequest request, MountPoint mount) {
    String query = request.getUri().rawQueryString().map(raw -> "?" + raw).orElse("");
    Optional<RequestTarget> parsed = RequestTarget.parse(mount.path() + query);
    String matched = parsed.map(RequestTarget::pathText).orElse("");
    return request
        .getHeader(RawRequestURI.class)
        .map(RawRequestURI::uri)
        .filter(raw -> raw.startsWith(mount.prefix()))
        .flatMap(raw -> RequestTarget.parse(raw.substring(mount.prefix().length())))
        .filter(raw -> raw.pathText().equals(matched) || CleanPaths.redirects(request, raw))
        .or(() -> parsed.filter(target -> !mount.path().contains(REPLACEMENT)));
  }

  private static HttpRequest adapted(HttpRequest hosted, HostedBody body) {
    HttpRequest request =
        hosted.withEntity(HttpEntities.EMPTY).addAttribute(ClientGone.KEY, goneOnTimeout(hosted));
    ContentType type = hosted.entity().getContentType();
    if (!type.equals(ContentTypes.NO_CONTENT_TYPE)) {
      request = request.addHeader(RawHeader.create("Content-Type", type.toString()));
    }
    if (!hosted.entity().isKnownEmpty()) {
      request = request.addAttribute(RequestBodies.PENDING_BODY, body);
    }
    InetAddress address =
        hosted
            .getAttribute(AttributeKeys.remoteAddress)
            .flatMap(RemoteAddress::getAddress)
            .orElse(ClientAddress.NONE.address());
    return new ClientAddress(address, "", hosted.getUri().getScheme().equals("https"), false)
        .attachTo(request);
  }

  /**
   * Pekko's server does not report that a client has disconnected. A request that waits, such as a
   * v1 watch, is therefore ended by the server's request timeout.
   */
  private static ClientGone goneOnTimeout(HttpRequest request) {
    ClientGone client = new ClientGone();
    request
        .getHeader(TimeoutAccess.class)
        .ifPresent(header ->
            header
                .timeoutAccess()
                .updateHandler(late -> {
                  client.notifyDisconnected();
                  return timedOut();
                }));
    return client;
  }

  private static HttpResponse timedOut() {
    return Responses.plainError(503, "the request has timed out\n");
  }

  /** Puts the mount point in front of the location of a redirect. */
  private static HttpResponse relocated(HttpResponse response, String prefix) {
    return response
        .getHeader("Location")
        .map(location -> RawHeader.create("Location", prefix + location.value()))
        .map(location -> response.removeHeader("Location").addHeader(location))
        .orElse(response);
  }

  /** Replaces a body that is streamed, or that holds a reservation, by a source. */
  private static HttpResponse withSource(HttpResponse response, Materializer materializer) {
    Response outgoing = Responses.toWire(response);
    long length =
        outgoing.stream().map(StreamedBody::length).orElse(ResponseBudget.lengthOf(response));
    if (outgoing.stream().isEmpty() && ResponseBudget.reservationOf(response).isEmpty()) {
      return response;
    }
    ContentType type = response.entity().getContentType();
    Source<ByteString, ?> source = ResponseSource.of(outgoing, materializer);
    return response.withEntity(
        length > 0 ? HttpEntities.create(type, length, source) : HttpEntities.create(type, source));
  }

  /** Passes the entity of a request to {@link RequestBodies}. */
  private static final class HostedBody implements PendingBody {
    private final RequestEntity entity;
    private final Materializer materializer;
    private final CompletableFuture<Done> consumed = new CompletableFuture<>();
    private volatile boolean claimed;

    HostedBody(RequestEntity entity, Materializer materializer) {
      this.entity = entity;
      this.materializer = materializer;
    }

    @Override
    public long bodyBytes() {
      return entity.getContentLengthOption().orElse(-1);
    }

    @Override
    public void read(Exchange.BodyReader reader) {
      claimed = true;
      // The fold's value is whether the reader wants more. After that, bytes are discarded.
      CompletionStage<Boolean> all =
          entity
              .getDataBytes()
              .runFold(
                  true,
                  (wanted, bytes) -> wanted && reader.add(bytes.toArray(), 0, bytes.length()),
                  materializer);
      all.whenComplete((wanted, failure) -> consumed.complete(Done.getInstance()));
      all.whenComplete((wanted, failure) -> {
        if (failure != null) {
          reader.broken();
        } else if (wanted) {
          reader.end();
        }
      });
    }

    /**
     * Discards the entity unless it is being read, and completes at its end. A response must wait
     * for that, because Pekko's server drops a connection on which it responds earlier.
     */
    CompletionStage<Done> consumed() {
      return claimed ? consumed : entity.discardBytes(materializer).completionStage();
    }
  }
}
