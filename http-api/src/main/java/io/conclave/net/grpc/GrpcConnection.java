package io.conclave.net.grpc;

import io.conclave.net.http.ClientAddress;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.transport.EventLoops;
import io.conclave.net.transport.SharedTaskQueue;
import io.conclave.net.wire.TransferBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.AbstractHttp2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.DefaultHttp2Connection;
import io.netty.handler.codec.http2.DefaultHttp2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.UniformStreamByteDistributor;
import io.netty.handler.timeout.IdleStateEvent;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * One HTTP/2 connection, whose streams are {@link GrpcCall}s. Netty implements HTTP/2 itself.
 * Everything runs on the event loop of the channel.
 */
final class GrpcConnection extends Http2ConnectionHandler {
  /**
   * Maximum number of concurrent calls on one connection; further ones wait in the client. Some
   * clients use one call for each watch.
   */
  private static final int STREAMS_MAX = 10_000;

  /**
   * In this time a client may cancel {@link #STREAMS_MAX} calls before their first response. Such
   * calls cost the member work without counting against the limit of concurrent calls.
   */
  private static final int RESETS_SECONDS = 30;

  /** Limit on the metadata of one call, as on the headers of HTTP/1.1. */
  private static final long HEADERS_BYTES_MAX = 1 << 20;

  /**
   * Flow control window of a call and of the connection: a large request needs no further round
   * trip. It costs no memory, because received data is moved into the budget for requests at once.
   */
  private static final int WINDOW_BYTES = 16 << 20;

  private static final long PING = 1;
  private static final Runnable NOTHING = () -> {};

  private final GrpcServer server;
  private final Http2Connection.PropertyKey calls = connection().newKey();
  private final ShortFrames shortFrames = new ShortFrames(this);

  /**
   * The queue of send tasks of the streaming calls, which limits their share of the event loop. In
   * each call, a request of a few bytes can ask for the whole history.
   */
  private SharedTaskQueue tasks;

  /** Whether a keepalive PING was sent and nothing has been received since. */
  private boolean pingOutstanding;

  /** Bytes of responses that are encoded but not yet written to the socket. */
  private long unsentBytes;

  private final OpenHeaderBlock headerBlock = new OpenHeaderBlock();

  /** The reservation for the incomplete header block, or null while there is none. */
  private TransferBudget.Reservation headerReservationOrNull;

  private ClientAddress clientOrNull;
  private long resetsSinceNanos = System.nanoTime();
  private int earlyResets;

  /** Configures and creates a connection. Netty requires a builder subclass for this. */
  static final class Builder
      extends AbstractHttp2ConnectionHandlerBuilder<GrpcConnection, Builder> {
    private final GrpcServer server;

    Builder(GrpcServer server) {
      this.server = server;
      Http2Connection streams = new DefaultHttp2Connection(true);
      // gRPC has no priorities, so no tree of them is kept.
      var inTurn = new UniformStreamByteDistributor(streams);
      streams.remote().flowController(new DefaultHttp2RemoteFlowController(streams, inTurn));
      connection(streams);
      frameListener(new Http2FrameAdapter());
      gracefulShutdownTimeoutMillis(server.limits().stopGrace().toMillis());
      decoderEnforceMaxRstFramesPerWindow(0, 0); // onRstStreamRead counts only early ones
      encoderEnforceMaxRstFramesPerWindow(STREAMS_MAX, RESETS_SECONDS);
      initialSettings(
          Http2Settings.defaultSettings()
              .maxConcurrentStreams(STREAMS_MAX)
              .initialWindowSize(WINDOW_BYTES)
              .maxHeaderListSize(HEADERS_BYTES_MAX));
    }

    @Override
    protected GrpcConnection build() {
      return super.build();
    }

    @Override
    protected GrpcConnection build(
        Http2ConnectionDecoder decoder, Http2ConnectionEncoder encoder, Http2Settings settings) {
      return new GrpcConnection(server, decoder, encoder, settings);
    }
  }

  private GrpcConnection(
      GrpcServer server,
      Http2ConnectionDecoder decoder,
      Http2ConnectionEncoder encoder,
      Http2Settings settings) {
    super(decoder, encoder, settings);
    this.server = server;
    decoder.frameListener(new Frames());
    connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                if (stream.getProperty(calls) instanceof GrpcCall call) {
                  call.ended();
                  server.callEnds(call);
                }
              }
            });
  }

  private final class Frames extends Http2FrameAdapter {
    @Override
    public void onHeadersRead(
        ChannelHandlerContext context,
        int stream,
        Http2Headers headers,
        int dependency,
        short weight,
        boolean exclusive,
        int padding,
        boolean end) {
      onHeadersRead(context, stream, headers, padding, end);
    }

    /** Starts a call. Headers that follow the data of a request (trailers) are ignored. */
    @Override
    public void onHeadersRead(
        ChannelHandlerContext context, int id, Http2Headers headers, int padding, boolean end) {
      Http2Stream stream = connection().stream(id);
      if (stream.getProperty(calls) == null) {
        GrpcCall call = new GrpcCall(server, GrpcConnection.this, context, stream);
        stream.setProperty(calls, call);
        call.begin(headers, server.callBegins());
      }
      if (end) {
        stream.<GrpcCall>getProperty(calls).receive(Unpooled.EMPTY_BUFFER, true);
      }
    }

    /**
     * Reports all data as consumed, so that the client may keep sending: whatever the call retains
     * is counted in the budget for requests.
     */
    @Override
    public int onDataRead(
        ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean end) {
      int bytes = data.readableBytes() + padding;
      connection().stream(id).<GrpcCall>getProperty(calls).receive(data, end);
      return bytes;
    }

    /** Go's {@code KeepAliveOnce} cancels each call after its response, which is harmless. */
    @Override
    public void onRstStreamRead(ChannelHandlerContext context, int id, long error)
        throws Http2Exception {
      if (connection().stream(id).getProperty(calls) instanceof GrpcCall call
          && call.hasResponded()) {
        return;
      }
      long now = System.nanoTime();
      if (now - resetsSinceNanos > TimeUnit.SECONDS.toNanos(RESETS_SECONDS)) {
        resetsSinceNanos = now;
        earlyResets = 0;
      }
      if (++earlyResets > STREAMS_MAX) {
        throw Http2Exception.connectionError(
            Http2Error.ENHANCE_YOUR_CALM,
            "more than %d calls in %d s were canceled before their response",
            STREAMS_MAX,
            RESETS_SECONDS);
      }
    }
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) throws Exception {
    tasks = new SharedTaskQueue(context.executor(), () -> flush(context));
    super.handlerAdded(context);
    Http2LocalFlowController windows = connection().local().flowController();
    Http2Stream all = connection().connectionStream();
    windows.incrementWindowSize(all, WINDOW_BYTES - windows.windowSize(all));
    flush(context);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) throws Exception {
    holdHeaders(context, 0);
    super.channelInactive(context);
  }

  /** Returns false if there is no memory for an incomplete header block of this size. */
  private boolean holdHeaders(ChannelHandlerContext context, long bytes) {
    if (bytes > 0) {
      if (headerReservationOrNull == null) {
        headerReservationOrNull = server.requestBudget().newReservation(context::close);
      }
      return headerReservationOrNull.hold(bytes, true);
    }
    if (headerReservationOrNull != null) {
      headerReservationOrNull.release();
      headerReservationOrNull = null;
    }
    return true;
  }

  /**
   * If handling a read took long, suspends reading until the event loop's queued tasks have run.
   * Otherwise this client would fill the task queue faster than it drains, and delay all others.
   */
  @Override
  public void channelRead(ChannelHandlerContext context, Object message) throws Exception {
    pingOutstanding = false;
    if (message instanceof ByteBuf data && !holdHeaders(context, headerBlock.bytesAfter(data))) {
      data.release();
      context.close();
      return;
    }
    long begunNanos = System.nanoTime();
    super.channelRead(context, message);
    if (System.nanoTime() - begunNanos > EventLoops.TASKS_NANOS_MAX
        && context.channel().config().isAutoRead()) {
      context.channel().config().setAutoRead(false);
      tasks.add(() -> context.channel().config().setAutoRead(true));
    }
  }

  /**
   * Skips Netty's handler while reading is suspended, because it would request the next read
   * anyway.
   */
  @Override
  public void channelReadComplete(ChannelHandlerContext context) throws Exception {
    if (context.channel().config().isAutoRead()) {
      super.channelReadComplete(context);
    } else {
      flush(context);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) throws Exception {
    if (!(event instanceof IdleStateEvent)) {
      super.userEventTriggered(context, event);
    } else if (pingOutstanding) {
      context.close(); // without waiting for its calls
    } else {
      pingOutstanding = true;
      encoder().writePing(context, false, PING, context.newPromise());
      flush(context);
    }
  }

  /** Closes silently on an I/O error: a connection reset by a client is not worth reporting. */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) throws Exception {
    if (cause instanceof IOException) {
      context.close();
    } else {
      super.exceptionCaught(context, cause);
    }
  }

  /** Ends streaming calls immediately, and lets unary calls finish. */
  @Override
  public void close(ChannelHandlerContext context, ChannelPromise closed) throws Exception {
    connection()
        .forEachActiveStream(
            stream -> {
              if (stream.getProperty(calls) instanceof GrpcCall call) {
                call.stop();
              }
              return true;
            });
    super.close(context, closed);
  }

  /**
   * Returns the connection's task queue. Everything written in one run of it is flushed together.
   */
  SharedTaskQueue tasks() {
    return tasks;
  }

  /**
   * Flushes now, or defers the flush so that responses that are ready together share one write. It
   * defers only while they are too small to need a reservation.
   */
  void flushSoon(ChannelHandlerContext context) {
    if (connection().numActiveStreams() <= 1 || unsentBytes > ResponseBudget.SMALL_BYTES / 2) {
      flush(context);
    } else {
      tasks.add(NOTHING);
    }
  }

  /** Returns the client, which is known from the first request on. */
  ClientAddress client(ChannelHandlerContext context) {
    if (clientOrNull == null) {
      clientOrNull = ClientAddress.of(context.channel());
    }
    return clientOrNull;
  }

  ShortFrames shortFrames() {
    return shortFrames;
  }

  /** Resets a stream, without waiting for the client to read the pending data or the reset. */
  void reset(ChannelHandlerContext context, int id, Http2Error error) {
    Http2Stream stream = connection().stream(id);
    if (stream != null) {
      encoder().writeRstStream(context, id, error.code(), context.newPromise());
      stream.close();
      flush(context);
    }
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
