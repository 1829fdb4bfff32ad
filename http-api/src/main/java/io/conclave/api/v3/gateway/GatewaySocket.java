package io.conclave.api.v3.gateway;

import io.conclave.base.Bytes;
import io.conclave.net.clients.ClientRequest;
import io.conclave.net.grpc.MalformedMessage;
import io.conclave.net.grpc.MessageJson;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.net.http.RequestBody;
import io.conclave.net.http.Responses;
import io.conclave.net.wire.Header;
import io.conclave.net.wire.Response;
import io.conclave.net.wire.StreamedBody;
import io.conclave.net.wire.TransferBudget;
import io.conclave.net.wire.TransferBudget.Holder;
import io.conclave.net.wire.WebSocket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/**
 * One call of the JSON gateway over a WebSocket, as etcd serves it. The first message of the client
 * is handled like the body of a POST, and each message of the response is a text frame. A streaming
 * call takes further messages while it responds. The socket closes when the response ends.
 */
final class GatewaySocket implements WebSocket.Endpoint {
  private static final String VERSION = "13";
  private static final Pattern KEY = Pattern.compile("[A-Za-z0-9+/]{22}==");

  /** RFC 6455 §1.3 appends this to the client's key. */
  private static final String KEY_SUFFIX = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

  /** Browsers cannot set Authorization, so they offer the subprotocols "Bearer" and the token. */
  private static final Pattern BEARER = Pattern.compile("Bearer *, *([^ ,]+)");

  /** Handles a message the way the gateway handles the body of a POST. */
  @FunctionalInterface
  interface Gateway {
    /**
     * @param opened receives a streaming call once it has the requests of {@code body}
     */
    CompletionStage<HttpResponse> respond(
        RequestBody body, HttpRequest request, Consumer<StreamedCall> opened);
  }

  private final Rpc<?, ?> call;
  private final HttpRequest request;
  private final Gateway gateway;
  private final MessageJson json;

  /** The gateway's response. It may be completed by any thread. */
  private final CompletableFuture<Response> response = new CompletableFuture<>();

  private Optional<StreamedCall> streamed = Optional.empty();
  private Runnable wakeUp = () -> {};
  private boolean called;
  private boolean responding;
  private boolean readerGone;
  private boolean closed;

  private GatewaySocket(Rpc<?, ?> call, HttpRequest request, Gateway gateway, MessageJson json) {
    this.json = json;
    this.call = call;
    this.request = request;
    this.gateway = gateway;
  }

  static boolean isHandshake(HttpRequest request) {
    return !header(request, Header.UPGRADE).isEmpty();
  }

  /**
   * Returns the response to a handshake. {@link io.conclave.net.http.Cors} has checked its origin.
   *
   * @param budget the budget for messages of the client
   */
  static HttpResponse open(
      Rpc<?, ?> call,
      HttpRequest handshake,
      Gateway gateway,
      MessageJson json,
      TransferBudget budget,
      int messageBytesMax) {
    if (!header(handshake, Header.WEBSOCKET_VERSION).equals(VERSION)) {
      return Responses.plainError(426, "only version 13 of WebSocket is served\n")
          .addHeader(RawHeader.create(Header.WEBSOCKET_VERSION.title(), VERSION));
    }
    String key = header(handshake, Header.WEBSOCKET_KEY);
    if (!KEY.matcher(key).matches()) {
      return Responses.plainError(400, "Sec-WebSocket-Key must be 16 bytes in base64\n");
    }
    HttpResponse head =
        HttpResponse.create()
            .withStatus(101)
            .addHeader(RawHeader.create(Header.UPGRADE.title(), "websocket"))
            .addHeader(RawHeader.create("Sec-WebSocket-Accept", acceptance(key)));
    HttpRequest request = handshake;
    Matcher bearer = BEARER.matcher(header(handshake, Header.WEBSOCKET_PROTOCOL));
    if (bearer.matches()) {
      String name = Header.AUTHORIZATION.title();
      request = request.removeHeader(name).addHeader(RawHeader.create(name, bearer.group(1)));
      head = head.addHeader(RawHeader.create(Header.WEBSOCKET_PROTOCOL.title(), "Bearer"));
    }
    ClientRequest account = ClientRequest.of(request);
    account.setToken(GatewayRoute.token(request));
    account.markWaiting();
    var socket =
        new WebSocket(new GatewaySocket(call, request, gateway, json), budget, messageBytesMax);
    return Responses.streamed(head, ContentTypes.NO_CONTENT_TYPE, socket);
  }

  /** Returns the value of a header, or "" if the request lacks it. */
  static String header(HttpRequest request, Header name) {
    return request.getHeader(name.title()).map(HttpHeader::value).orElse("");
  }

  private static String acceptance(String key) {
    try {
      byte[] text = (key + KEY_SUFFIX).getBytes(StandardCharsets.US_ASCII);
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("SHA-1").digest(text));
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** As in etcd, a call with one request ignores further messages. */
  @Override
  public Optional<String> receive(Bytes message) {
    if (readerGone) {
      return Optional.empty();
    }
    ClientRequest.of(request).sender().countRequest(message.length());
    if (!called) {
      called = true;
      gateway
          .respond(RequestBody.of(message), request, opened -> streamed = Optional.of(opened))
          .exceptionally(bug -> Responses.plainError(500, "Internal Server Error\n"))
          .thenAccept(result -> response.complete(Responses.toWire(result)))
          .thenRun(wakeUp);
    } else if (streamed.isPresent() && stream().isPresent()) {
      try {
        json.all(call.request(), message).forEach(streamed.get()::receive);
      } catch (MalformedMessage malformed) {
        return Optional.of(malformed.getMessage());
      }
      wakeUp.run();
    }
    return Optional.empty();
  }

  private Optional<StreamedBody> stream() {
    return response.isDone() ? response.join().stream() : Optional.empty();
  }

  @Override
  public void begin(Runnable toSendMore) {
    wakeUp = toSendMore;
  }

  @Override
  public Optional<ByteBuffer> next() {
    if (!responding && response.isDone()) {
      responding = true;
      if (stream().isEmpty()) {
        return Optional.of(response.join().body());
      }
      stream().get().begin(wakeUp);
    }
    return responding ? stream().flatMap(StreamedBody::next) : Optional.empty();
  }

  @Override
  public long bytesToFollow() {
    return stream().map(StreamedBody::bytesToFollow).orElse(0L);
  }

  @Override
  public State state() {
    if (responding) {
      return stream().map(StreamedBody::state).orElse(State.WHOLE);
    }
    return readerGone && !called ? State.WHOLE : State.GOING_ON;
  }

  @Override
  public void onBlocked(int bytes, Holder connection) {
    if (responding) {
      response.join().onBlocked(bytes, connection);
    }
  }

  @Override
  public void readerGone() {
    readerGone = true;
    stream().ifPresent(StreamedBody::readerGone);
    wakeUp.run();
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      response.thenAccept(result -> {
        result.stream().ifPresent(StreamedBody::close);
        result.onFinished();
      });
    }
  }
}
