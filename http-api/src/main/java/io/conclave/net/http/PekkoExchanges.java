package io.conclave.net.http;

import io.conclave.net.wire.Exchange;
import io.conclave.net.wire.Exchanges;
import io.conclave.net.wire.Head;
import io.conclave.net.wire.Response;
import io.conclave.net.wire.StreamedBody;
import io.netty.channel.Channel;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpMethod;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.Connection;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.util.ByteString;

/**
 * Adapts one HTTP/1.1 connection, or one HTTP/2 stream, to a {@link RequestHandler}: converts each
 * request to Pekko's HTTP model, which the routes use, and passes the response back to the
 * connection.
 */
final class PekkoExchanges implements Exchanges {
  /**
   * The response attribute for a body that is produced while it is sent. The response's entity
   * supplies only the content type.
   */
  static final AttributeKey<StreamedBody> STREAM =
      AttributeKey.create("streamed-body", StreamedBody.class);

  private static final HttpHeader CLOSE = Connection.create("close");
  private static final Map<String, HttpMethod> METHODS =
      Map.of(
          "PUT", HttpMethods.PUT,
          "POST", HttpMethods.POST,
          "DELETE", HttpMethods.DELETE,
          "HEAD", HttpMethods.HEAD,
          "OPTIONS", HttpMethods.OPTIONS);

  private final RequestHandler handler;
  private final Channel channel;
  private final ClientGone clientGone = new ClientGone();

  /**
   * The template for this connection's requests: a GET with only a Host header, as most are. It is
   * created with the first request, because the client certificate is not known in the constructor.
   */
  private Optional<HttpRequest> template = Optional.empty();

  private String templateHost = "";

  PekkoExchanges(RequestHandler handler, Channel channel) {
    this.handler = handler;
    this.channel = channel;
  }

  @Override
  public void clientGone() {
    clientGone.notifyDisconnected();
  }

  @Override
  public void begin(Head head, byte[] body, Exchange exchange) {
    Optional<RequestTarget> target = RequestTarget.parse(head.target());
    if (target.isEmpty()) {
      exchange.respond(new ResponseAdapter(Responses.badRequest("").addHeader(CLOSE)));
      return;
    }
    HttpRequest request = request(head, body, exchange);
    CompletionStage<HttpResponse> pending = handle(request, target.get());
    if (pending instanceof CompletableFuture<HttpResponse> done
        && done.state() == CompletableFuture.State.SUCCESS) {
      exchange.respond(new ResponseAdapter(done.resultNow()));
    } else {
      pending.whenComplete(
          (response, failure) -> {
            clientGone.clearCallback();
            exchange.respond(
                new ResponseAdapter(
                    failure == null ? response : Responses.failed(request, failure)));
          });
    }
  }

  private CompletionStage<HttpResponse> handle(HttpRequest request, RequestTarget target) {
    try {
      return handler.handle(request, target);
    } catch (RuntimeException bug) {
      return CompletableFuture.failedFuture(bug);
    }
  }

  private HttpRequest request(Head head, byte[] body, Exchange exchange) {
    if (template.isEmpty() || !templateHost.equals(head.host())) {
      templateHost = head.host();
      HttpRequest get = HttpRequest.create().addHeader(RawHeader.create("Host", templateHost));
      template =
          Optional.of(
              ClientAddress.ofHttp(channel)
                  .attachTo(get)
                  .addAttribute(ClientGone.KEY, clientGone)
                  .addAttribute(RequestHandler.EVENT_LOOP, channel.eventLoop()));
    }
    HttpRequest request = template.get();
    if (!head.method().equals("GET")) {
      request = request.withMethod(method(head.method()));
    }
    for (var header : head.headers().entrySet()) {
      request = request.addHeader(RawHeader.create(header.getKey().title(), header.getValue()));
    }
    if (body.length > 0) {
      return request.withEntity(
          HttpEntities.create(
              ContentTypes.APPLICATION_OCTET_STREAM, ByteString.fromArrayUnsafe(body)));
    }
    return exchange.bodyBytes() == 0
        ? request
        : request.addAttribute(RequestBodies.PENDING_BODY, exchange);
  }

  private static HttpMethod method(String name) {
    HttpMethod known = METHODS.get(name);
    return known != null ? known : org.apache.pekko.http.scaladsl.model.HttpMethod.custom(name);
  }

  /** Adapts a route's response to the interface through which the connection sends it. */
  record ResponseAdapter(HttpResponse response) implements Response {
    @Override
    public int status() {
      return response.status().intValue();
    }

    @Override
    public String reason() {
      return response.status().reason();
    }

    @Override
    public void writeHeaders(BiConsumer<String, String> to) {
      var headers = scala().headers().iterator();
      while (headers.hasNext()) {
        HttpHeader header = headers.next();
        if (!header.is("connection")) {
          to.accept(header.name(), header.value());
        }
      }
    }

    @Override
    public String contentType() {
      var type = response.entity().getContentType();
      return type == Responses.JSON
          ? "application/json"
          : type == ContentTypes.NO_CONTENT_TYPE ? "" : type.toString();
    }

    @Override
    public ByteBuffer body() {
      return ((HttpEntity.Strict) response.entity()).getData().asByteBuffer();
    }

    @Override
    public Optional<StreamedBody> stream() {
      return response.getAttribute(STREAM);
    }

    @Override
    public boolean closes() {
      var headers = scala().headers().iterator();
      while (headers.hasNext()) {
        HttpHeader header = headers.next();
        if (header.is("connection")) {
          return header.value().equalsIgnoreCase("close");
        }
      }
      return false;
    }

    /** Returns the Scala view of the response, whose headers can be read without a conversion. */
    private org.apache.pekko.http.scaladsl.model.HttpResponse scala() {
      return (org.apache.pekko.http.scaladsl.model.HttpResponse) response;
    }

    @Override
    public void onBlocked(int bytes, Runnable cut) {
      ResponseBudget.reservationOf(response)
          .ifPresent(reservation -> reservation.awaitReader(bytes, cut));
      stream().ifPresent(body -> body.onBlocked(bytes, cut));
    }

    @Override
    public void onFinished() {
      ResponseBudget.drop(response);
    }
  }
}
