package io.conclave.net.http;

import io.conclave.net.clients.Client;
import io.conclave.net.clients.ClientConnection;
import io.conclave.net.clients.ClientRequest;
import io.conclave.net.clients.Slots;
import io.conclave.net.wire.Exchange;
import io.conclave.net.wire.Exchanges;
import io.conclave.net.wire.Head;
import io.conclave.net.wire.Response;
import io.conclave.net.wire.StreamedBody;
import io.conclave.net.wire.TransferBudget.Holder;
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
  private final ClientConnection client;
  private final ClientRequest account;
  private final Optional<Slots> streams;
  private final ClientGone clientGone = new ClientGone();

  /**
   * The template for this connection's requests: a GET with only a Host header, as most are. It is
   * created with the first request, because the client certificate is not known in the constructor.
   */
  private Optional<HttpRequest> template = Optional.empty();

  private String templateHost = "";
  private Optional<Slots.Slot> streamSlot = Optional.empty();

  /**
   * @param streams the limit on requests, if this serves an HTTP/2 stream
   */
  PekkoExchanges(
      RequestHandler handler, Channel channel, ClientConnection client, Optional<Slots> streams) {
    this.handler = handler;
    this.channel = channel;
    this.client = client;
    this.streams = streams;
    this.account = new ClientRequest(client);
  }

  @Override
  public void clientGone() {
    streamSlot.ifPresent(Slots.Slot::close);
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
    account.begin(head.method(), target.get().path(), head.target().length() + body.length);
    if (streams.isPresent()) {
      streamSlot = Optional.of(streams.get().open(account.sender(), exchange::cut));
      account.setSlot(streamSlot.get());
    }
    boolean isAdmitted =
        client.isAdmitted() && (streamSlot.isEmpty() || streamSlot.get().isAdmitted());
    CompletionStage<HttpResponse> pending =
        isAdmitted || ProbeRequests.includes(head.method(), target.get().pathText())
            ? handle(request, target.get())
            : handleBeyondLimit(request, target.get());
    if (pending instanceof CompletableFuture<HttpResponse> done
        && done.state() == CompletableFuture.State.SUCCESS) {
      exchange.respond(new CountedResponse(done.resultNow()));
    } else {
      pending.whenComplete((response, failure) -> {
        clientGone.clearCallback();
        exchange.respond(
            new CountedResponse(failure == null ? response : Responses.failed(request, failure)));
      });
    }
  }

  /**
   * Finds out who sent the request, and responds with 503 unless that client may use the reserve.
   */
  private CompletionStage<HttpResponse> handleBeyondLimit(
      HttpRequest request, RequestTarget target) {
    return client
        .tracking()
        .users()
        .identify(request)
        .handleAsync(
            (identified, failure) ->
                refusal(account.sender())
                    .map(PekkoExchanges::refused)
                    .orElseGet(() -> handle(request, target)),
            channel.eventLoop())
        .thenCompose(response -> response);
  }

  private Optional<String> refusal(Client sender) {
    return client
        .refusal(sender)
        .or(() -> streamSlot.filter(slot -> !slot.admit(sender)).map(Slots.Slot::refusal));
  }

  private static CompletionStage<HttpResponse> refused(String why) {
    return Responses.now(Responses.of(503, Responses.TEXT, why + "\n").addHeader(CLOSE));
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
      ClientAddress address = ClientAddress.ofHttp(channel);
      client.setCertificate(address.commonName());
      template =
          Optional.of(
              address
                  .attachTo(get)
                  .addAttribute(ClientRequest.KEY, account)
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
    // Pekko's model throws if a HEAD has a body, which a client may send all the same.
    if (body.length > 0 && request.method().isEntityAccepted()) {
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

  /** A response that counts for its client, and ends the request's account. */
  private final class CountedResponse extends ResponseAdapter {
    CountedResponse(HttpResponse response) {
      super(response);
      account.logAccess(status());
    }

    @Override
    public void onWritten(int bytes) {
      account.countSentBytes(bytes);
    }

    @Override
    public void onFinished() {
      super.onFinished();
      account.end(status());
    }
  }

  /** Adapts a route's response to the interface through which the connection sends it. */
  static class ResponseAdapter implements Response {
    private final HttpResponse response;

    ResponseAdapter(HttpResponse response) {
      this.response = response;
    }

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
    public void onBlocked(int bytes, Holder connection) {
      ResponseBudget.reservationOf(response)
          .ifPresent(reservation -> reservation.awaitClient(bytes, connection));
      stream().ifPresent(body -> body.onBlocked(bytes, connection));
    }

    @Override
    public void onFinished() {
      ResponseBudget.drop(response);
    }
  }
}
