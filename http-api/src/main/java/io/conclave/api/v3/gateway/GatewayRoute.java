package io.conclave.api.v3.gateway;

import io.conclave.api.EtcdVersion;
import io.conclave.api.KeyAccess;
import io.conclave.base.Bytes;
import io.conclave.json.JsonBytes;
import io.conclave.member.Requester;
import io.conclave.metrics.GrpcMetrics;
import io.conclave.net.clients.ClientRequest;
import io.conclave.net.grpc.CallCounters;
import io.conclave.net.grpc.CallTraits;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.GrpcServer;
import io.conclave.net.grpc.LongReply;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.grpc.MalformedMessage;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.MessageJson;
import io.conclave.net.grpc.MessageJsonWriter;
import io.conclave.net.grpc.ReadLimits;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.Status.Code;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.net.http.ClientAddress;
import io.conclave.net.http.ClientGone;
import io.conclave.net.http.RequestBodies;
import io.conclave.net.http.RequestBody;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.http.Responses;
import io.conclave.net.wire.Header;
import io.conclave.net.wire.TransferBudget.Reservation;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/**
 * The JSON gateway: serves the v3 calls over HTTP/1.1 and WebSocket to clients without gRPC, as
 * etcd's gateway does.
 */
public final class GatewayRoute {
  /** nginx would otherwise hold small events back until its buffer is full. */
  private static final RawHeader UNBUFFERED = RawHeader.create("X-Accel-Buffering", "no");

  /**
   * Factor by which a JSON body may exceed the request limit, to allow for field names and base64.
   */
  private static final int JSON_GROWTH = 2;

  /** The JSON of a message up to this size usually needs no reservation. */
  private static final int SMALL_MESSAGE_BYTES = ResponseBudget.SMALL_BYTES / 4;

  private final Calls calls;
  private final RequestBodies bodies;
  private final ResponseBudget budget;
  private final LongResponses longResponses;
  private final CallCounters counters;
  private final GatewayFormat format;
  private final MessageJson parser;
  private final BooleanSupplier hasLeader;

  /**
   * Maximum size of a request in its protobuf encoding. Members cannot forward much larger ones.
   */
  private final int requestBytesMax;

  private final GrpcServer.Limits limits;

  /** The streaming responses that are currently open. */
  private final Set<GatewayStream> open = ConcurrentHashMap.newKeySet();

  private volatile boolean stopped;

  public GatewayRoute(
      Calls calls,
      RequestBodies bodies,
      LongResponses longResponses,
      CallCounters counters,
      GrpcServer.Limits limits,
      EtcdVersion version,
      BooleanSupplier hasLeader) {
    this.format = new GatewayFormat(version.isAtLeast37());
    this.parser = new MessageJson(version.isAtLeast37());
    this.hasLeader = hasLeader;
    this.counters = counters;
    this.longResponses = longResponses;
    this.calls = calls;
    this.bodies = bodies;
    this.budget = longResponses.budget();
    this.requestBytesMax = limits.requestBytesMax();
    this.limits = limits;
  }

  /** Handles a request for the URL of {@code call}. */
  public CompletionStage<HttpResponse> handle(Rpc<?, ?> call, HttpRequest request) {
    int bytesMax = JSON_GROWTH * requestBytesMax;
    if (GatewaySocket.isHandshake(request)) {
      GatewaySocket.Gateway gateway =
          (body, sent, opened) -> budget.counted(respond(call, Optional.of(body), sent, opened));
      return Responses.now(
          GatewaySocket.open(call, request, gateway, parser, bodies.budget(), bytesMax));
    }
    // HTTP/1.1 has no response before the end of the request, so the body has all requests.
    return request.method().value().equals("POST")
        ? bodies.read(
            request,
            bytesMax,
            CallTraits.waits(call),
            body -> respond(call, body, request, StreamedCall::clientEnds))
        : Responses.now(format.wrongMethod());
  }

  /**
   * Makes a unary call for the member's own page. It is not counted, so that the page does not show
   * its own requests as load.
   */
  public CompletionStage<HttpResponse> read(Rpc<?, ?> call, Bytes json, HttpRequest request) {
    try {
      return calls
          .handle(call, parser.first(call.request(), json), credentials(request))
          .thenCompose(reply -> response(call, reply, request, uncounted -> {}));
    } catch (MalformedMessage malformed) {
      return failed(EtcdError.INVALID_PLAIN.status(malformed.getMessage()));
    }
  }

  /** The certificate does not identify the sender of a request that a proxy forwarded. */
  private static Credentials credentials(HttpRequest request) {
    ClientAddress client = ClientAddress.from(request);
    if (request.getHeader("X-Forwarded-For").isPresent()) {
      client = client.withoutName();
    }
    String token = token(request);
    ClientRequest account = ClientRequest.of(request);
    account.setToken(token);
    account.skipAccessLine();
    return new Credentials(token, client, account.sender(), Requester.of(ClientGone.of(request)));
  }

  /** Returns the token of a request, or "" if it has none. */
  public static String token(HttpRequest request) {
    return request
        .getHeader(Header.METADATA_TOKEN.title())
        .or(() -> request.getHeader(Header.AUTHORIZATION.title()))
        .or(() -> request.getHeader(Header.METADATA_AUTHORIZATION.title()))
        .map(header -> Credentials.tokenOf(header.value()))
        .orElse("");
  }

  private static boolean needsLeader(HttpRequest request) {
    return GatewaySocket.header(request, Header.METADATA_HAS_LEADER).equals("true");
  }

  private boolean lacksLeader(HttpRequest request) {
    return needsLeader(request) && !hasLeader.getAsBoolean();
  }

  private CompletionStage<HttpResponse> respond(
      Rpc<?, ?> call,
      Optional<RequestBody> body,
      HttpRequest request,
      Consumer<StreamedCall> opened) {
    ClientRequest account = ClientRequest.of(request);
    account.setToken(token(request));
    if (body.isEmpty()) {
      return failed(EtcdError.TOO_MANY_REQUESTS.status());
    }
    if (body.get().length() > JSON_GROWTH * requestBytesMax) {
      return tooLarge(request);
    }
    if (CallTraits.waits(call)) {
      account.markWaiting();
    }
    ReadLimits reading = limits.forRequest();
    boolean awaitsReply = false;
    try {
      if (call.streams()) {
        return stream(call, parser.all(call.request(), body.get().bytes()), request, opened);
      }
      Message parsed = parser.first(call.request(), body.get().bytes(), reading);
      if (parsed.encodedBytes() > requestBytesMax) {
        return tooLarge(request);
      }
      CompletionStage<Reply> reply = handleCounted(call, parsed, request);
      if (reply instanceof LongReply longReply) {
        request
            .getAttribute(ClientGone.KEY)
            .ifPresent(client -> client.onDisconnect(() -> longReply.cancel(false)));
      }
      awaitsReply = true;
      return reply
          .whenComplete((given, bug) -> reading.release())
          .thenCompose(given -> response(call, given, request, counters::countSentBytes));
    } catch (MalformedMessage malformed) {
      return failed(malformed.status(EtcdError.INVALID_PLAIN));
    } finally {
      if (!awaitsReply) {
        reading.release();
      }
    }
  }

  private CompletionStage<Reply> handleCounted(Rpc<?, ?> call, Message request, HttpRequest http) {
    ClientRequest.of(http).setKeys(CallTraits.keys(request));
    GrpcMetrics.Method method = counters.of(call);
    long start = method.started();
    method.received();
    counters.countReceivedBytes(request.encodedBytes());
    CompletionStage<Reply> reply =
        lacksLeader(http)
            ? Reply.now(EtcdError.NO_LEADER.reply())
            : calls.handle(call, request, credentials(http));
    reply.whenComplete((given, failure) -> {
      if (given instanceof Reply.Done) {
        method.sent();
      } else if (given instanceof Reply.Failed(Status status) && status.isOverQuota()) {
        method.refusedByQuota();
      }
      method.handled(code(given, failure).number(), start);
    });
    return reply;
  }

  private static Code code(Reply replyOrNull, Throwable failure) {
    return switch (replyOrNull) {
      case null -> failure instanceof CancellationException ? Code.CANCELED : Code.INTERNAL;
      case Reply.Done done -> Code.OK;

      case Reply.Failed(Status status) -> status.code();
    };
  }

  private CompletionStage<HttpResponse> tooLarge(HttpRequest request) {
    return KeyAccess.refused(request, failed(EtcdError.REQUEST_TOO_LARGE.status()));
  }

  private CompletionStage<HttpResponse> failed(Status status) {
    return Responses.now(format.error(status));
  }

  private CompletionStage<HttpResponse> stream(
      Rpc<?, ?> call, List<Message> requests, HttpRequest http, Consumer<StreamedCall> opened) {
    String lineEnd = GatewaySocket.isHandshake(http) ? "" : "\n";
    var stream =
        new GatewayStream(
            longResponses,
            call,
            ClientAddress.from(http),
            format,
            lineEnd,
            needsLeader(http),
            open::remove);
    StreamedCall begun =
        lacksLeader(http)
            ? StreamedCall.failed(EtcdError.NO_LEADER.status())
            : calls.open(call, credentials(http), stream::wakeUp);
    var streamed = new CountedStream(begun, call, counters);
    requests.forEach(streamed::receive);
    opened.accept(streamed);
    return streamed.decided().thenApply(decided -> attach(stream, streamed));
  }

  private HttpResponse attach(GatewayStream stream, CountedStream streamed) {
    Optional<Status> failure = stream.attach(streamed);
    if (failure.isPresent()) {
      streamed.close();
      return stream.refusal(failure.get());
    }
    open.add(stream);
    if (stopped) {
      stream.stop();
    }
    return Responses.streamed(HttpResponse.create().addHeader(UNBUFFERED), Responses.JSON, stream);
  }

  /** Ends the streams that require a leader, so that their clients move to another member. */
  public void onLeaderLost() {
    open.forEach(GatewayStream::onLeaderLost);
  }

  /** Ends all open streams and any opened later. Call this before stopping the server. */
  public void stop() {
    stopped = true;
    open.forEach(GatewayStream::stop);
  }

  private CompletionStage<HttpResponse> response(
      Rpc<?, ?> call, Reply reply, HttpRequest request, LongConsumer sentBytes) {
    return switch (reply) {
      case Reply.Failed(Status status) -> failed(status);
      case Reply.Done(Message message, Optional<Reservation> reserved) when reserved.isPresent() ->
          Responses.now(within(reserved.get(), message, sentBytes));
      case Reply.Done(Message message, Optional<Reservation> none) -> {
        if (message.isLazy() || (call.isRead() && message.encodedBytes() > SMALL_MESSAGE_BYTES)) {
          yield inTurn(message, request, sentBytes);
        }
        yield Responses.now(budget.countedAnyway(whole(message, sentBytes)));
      }
    };
  }

  private CompletionStage<HttpResponse> inTurn(
      Message message, HttpRequest request, LongConsumer sentBytes) {
    long bytes = longResponses.sendBytes(message);
    return budget
        .awaitForRead(bytes, credentials(request).waiter(message))
        .thenApply(granted -> {
          if (granted.isEmpty()) {
            budget.countRefusal();
            return format.error(EtcdError.TOO_MANY_REQUESTS.status());
          }
          return within(granted.get().withSendBytes(bytes), message, sentBytes);
        });
  }

  private HttpResponse within(Reservation memory, Message message, LongConsumer sentBytes) {
    return longResponses.needsPieces(message, Optional.of(memory))
        ? Responses.streamed(
            HttpResponse.create(),
            Responses.JSON,
            longResponses.openJson(message, memory, "", "", sentBytes))
        : ResponseBudget.withReservation(whole(message, sentBytes), memory);
  }

  private static HttpResponse whole(Message message, LongConsumer sentBytes) {
    sentBytes.accept(message.encodedBytes());
    JsonBytes json = new JsonBytes(256);
    MessageJsonWriter.write(json, message);
    return Responses.of(200, Responses.JSON, json.toByteString());
  }
}
