package io.conclave.net.grpc;

import io.conclave.net.clients.ClientConnection;
import io.conclave.net.http.ClientAddress;
import io.conclave.net.http.OtherProtocol;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.Http2ServerConnection;
import io.conclave.net.wire.Http2Setup;
import io.conclave.net.wire.StreamHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;

/**
 * An HTTP/2 connection that also serves gRPC: a stream with the content type of gRPC is a {@link
 * GrpcCall}. Everything runs on the event loop of the channel.
 */
final class GrpcConnection extends Http2ServerConnection {
  private static final Runnable NOTHING = () -> {};

  private final GrpcServer server;
  private final Http2Setup setup;
  private final ShortFrames shortFrames = new ShortFrames(this);

  /** Bytes of gRPC responses that are encoded but not yet written to the socket. */
  private long unsentBytes;

  private ClientAddress clientOrNull;
  private final long openedNanos = System.nanoTime();

  /** The context of the first call; null before that. */
  private ChannelHandlerContext contextOrNull;

  /** Whether a GOAWAY is harmless for the client's runtime, and none has been sent. */
  private boolean mayBeSentAway;

  GrpcConnection(GrpcServer server, Http2Setup setup, Codec codec) {
    super(setup, server.requestBudget(), codec);
    this.server = server;
    this.setup = setup;
  }

  @Override
  protected void open(
      ChannelHandlerContext context, Http2Stream stream, Http2Headers headers, boolean end) {
    if (!OtherProtocol.isCall(headers)) {
      super.open(context, stream, headers, end);
      return;
    }
    if (contextOrNull == null) {
      contextOrNull = context;
      mayBeSentAway =
          ClientMoves.obeysGoAway(headers.get(HttpHeaderNames.USER_AGENT, "").toString());
      server.moves().add(this, context.channel());
    }
    GrpcCall call = new GrpcCall(server, this, context, stream);
    attach(stream, call);
    if (setup.admitsCalls().getAsBoolean()) {
      call.begin(headers);
    } else {
      call.end(EtcdError.STARTING.status());
    }
  }

  @Override
  protected void closed(StreamHandler handler) {
    super.closed(handler);
    if (handler instanceof GrpcCall call) {
      call.streamClosed();
    }
  }

  /** Has each call check soon whether it is stuck. May be called from any thread. */
  void checkCallsSoon() {
    contextOrNull
        .executor()
        .execute(() ->
            forEachHandler(handler -> {
              if (handler instanceof GrpcCall call) {
                call.checkSoonIfStuck();
              }
            }));
  }

  /** Makes the client open another connection for its new calls. Its present calls continue. */
  void sendAway(boolean isEtcdClient) {
    long ageNanos = System.nanoTime() - openedNanos;
    if (mayBeSentAway && (!isEtcdClient || ageNanos >= ClientMoves.CONNECTION_AGE_MIN.toNanos())) {
      mayBeSentAway = false;
      server.moves().onGoAway(client(contextOrNull).address(), !isEtcdClient);
      writeFirstGoAway(contextOrNull);
    }
  }

  /**
   * Flushes now, or defers the flush so that responses that are ready together share one write. It
   * defers only while they are too small to need a reservation.
   */
  void flushSoon(ChannelHandlerContext context) {
    if (connection().numActiveStreams() <= 1 || unsentBytes > ResponseBudget.SMALL_BYTES / 2) {
      flush(context);
    } else {
      tasks().add(NOTHING);
    }
  }

  /** Returns the client, which is known from the first request on. */
  ClientAddress client(ChannelHandlerContext context) {
    if (clientOrNull == null) {
      clientOrNull = ClientAddress.of(context.channel());
      senders().setCertificate(clientOrNull.commonName());
    }
    return clientOrNull;
  }

  ClientConnection senders() {
    return setup.client();
  }

  ShortFrames shortFrames() {
    return shortFrames;
  }

  /**
   * Adjusts the count of unsent response bytes.
   *
   * @param bytes positive for newly encoded bytes, negative for bytes that have been sent
   * @return the new total for this connection
   */
  long addUnsent(long bytes) {
    unsentBytes += bytes;
    return unsentBytes;
  }
}
