package io.conclave.net.wire;

import io.conclave.net.transport.EventLoops;
import io.conclave.net.transport.SharedTaskQueue;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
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
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The server side of one HTTP/2 connection. Each stream is an {@link Http2Exchange}, unless a
 * subclass serves it. Netty implements the protocol itself; this class adds limits, keepalive and
 * fairness between connections. Everything runs on the event loop of the channel.
 */
public class Http2ServerConnection extends Http2ConnectionHandler {
  /**
   * In this time a client may cancel {@link Http2Limits#STREAMS_MAX} streams before their response.
   * Such streams cost the member work without counting against the limit of concurrent streams.
   */
  static final int RESETS_SECONDS = 30;

  /**
   * Flow control window of the connection. It is refilled as data arrives, so that a stream that
   * waits for memory holds up no other. The windows of the streams bound the memory.
   */
  private static final int WINDOW_BYTES = 16 << 20;

  /**
   * Limit on the bytes that wait for the socket, including Netty's overhead for each write. DATA
   * frames wait in flow control instead, so these are mostly response headers, which no budget
   * counts and which outlive their stream. The headers of {@link Http2Limits#STREAMS_MAX} ordinary
   * responses fit.
   */
  private static final int UNSENT_BYTES_MAX = 4 << 20;

  private static final long PING = 1;
  private static final long PING_AFTER_GOAWAY = 2;

  private final Http2Setup setup;
  private final TransferBudget headerBudget;
  private final Http2Connection.PropertyKey handlers = connection().newKey();
  private final OpenHeaderBlock headerBlock = new OpenHeaderBlock();
  private final Http2Settings firstSettings;
  private final StreamWindows.Window streamWindow = new StreamWindows.Window(this::onWindowChange);

  /** Whether the client has yet to acknowledge the last settings. */
  private boolean awaitsSettingsAck = true;

  /** Set before other threads can know this connection. */
  private ChannelHandlerContext ownContext;

  /**
   * The queue of the streams' tasks, which limits their share of the event loop. In each stream, a
   * request of a few bytes can ask for the whole history.
   */
  private SharedTaskQueue tasks;

  /** The timeout of a keepalive PING after which nothing has been received, or null. */
  private Future<?> pingTimeoutOrNull;

  /** The reservation for the incomplete header block, or null while there is none. */
  private TransferBudget.Reservation headerReservationOrNull;

  /** Completes when no further request can be on its way. */
  private final CompletableFuture<Void> clientHasMoved = new CompletableFuture<>();

  private long resetsSinceNanos = System.nanoTime();
  private int earlyResets;

  /** Whether a subclass has served a stream. */
  private boolean hasServedCalls;

  /**
   * The time since which there has been no stream, or 0. It stays 0 for a gRPC client, which would
   * only connect again at once if its idle connection were closed.
   */
  private volatile long idleSinceNanos;

  /** Netty's parts of a connection. */
  public record Codec(
      Http2ConnectionDecoder decoder, Http2ConnectionEncoder encoder, Http2Settings settings) {}

  /** Serves HTTP/2 without gRPC on a channel, starting from its first byte. */
  public static void serve(Channel channel, Http2Setup setup) {
    serve(channel, setup, codec -> new Http2ServerConnection(setup, setup.shared().heads(), codec));
  }

  /** Serves a channel with the connection that {@code create} returns. */
  public static void serve(
      Channel channel, Http2Setup setup, Function<Codec, Http2ServerConnection> create) {
    channel.config().setAutoRead(true);
    channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
    long pingMillis = setup.limits().pingInterval().toMillis();
    channel
        .pipeline()
        .addLast(
            new IdleStateHandler(pingMillis, 0, 0, TimeUnit.MILLISECONDS),
            Http2Builder.build(setup.limits(), create));
  }

  /**
   * @param headerBudget the budget for header blocks that are not complete yet. While requests wait
   *     for it, the window of new streams does not grow
   */
  @SuppressWarnings("this-escape") // Netty calls the listeners only after handlerAdded
  protected Http2ServerConnection(Http2Setup setup, TransferBudget headerBudget, Codec codec) {
    super(codec.decoder(), codec.encoder(), codec.settings());
    this.setup = setup;
    this.headerBudget = headerBudget;
    this.firstSettings = codec.settings();
    codec.decoder().frameListener(new Frames());
    connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                if (stream.getProperty(handlers) instanceof StreamHandler handler) {
                  closed(handler);
                }
              }
            });
  }

  /**
   * Starts to serve a new stream. An override must {@link #attach} its handler, or call this
   * method.
   *
   * @param end whether the request has no body
   */
  protected void open(
      ChannelHandlerContext context, Http2Stream stream, Http2Headers headers, boolean end) {
    var exchange = new Http2Exchange(setup, this, context, stream);
    attach(stream, exchange);
    exchange.begin(headers, end);
  }

  protected final void attach(Http2Stream stream, StreamHandler handler) {
    hasServedCalls |= !(handler instanceof Http2Exchange);
    if (idleSinceNanos != 0) {
      idleSinceNanos = 0;
    }
    stream.setProperty(handlers, handler);
  }

  /** Called once for each handler, when its stream has closed. */
  protected void closed(StreamHandler handler) {
    handler.ended();
    if (!hasServedCalls && connection().numActiveStreams() == 0) {
      idleSinceNanos = setup.shared().nanoTime() | 1;
    }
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
        boolean end)
        throws Http2Exception {
      onHeadersRead(context, stream, headers, padding, end);
    }

    /** Opens a stream. Headers that follow the data of a request (trailers) are ignored. */
    @Override
    public void onHeadersRead(
        ChannelHandlerContext context, int id, Http2Headers headers, int padding, boolean end)
        throws Http2Exception {
      Http2Stream stream = connection().stream(id);
      if (stream.getProperty(handlers) == null) {
        if (context.channel().isActive()
            && context.channel().bytesBeforeWritable() > UNSENT_BYTES_MAX) {
          throw Http2Exception.connectionError(
              Http2Error.ENHANCE_YOUR_CALM,
              "more than %d MiB of response headers are unread: read them before sending requests",
              UNSENT_BYTES_MAX >> 20);
        }
        open(context, stream, headers, end);
      }
      if (end) {
        stream.<StreamHandler>getProperty(handlers).receive(Unpooled.EMPTY_BUFFER, true);
      }
    }

    /** Reports the data as consumed, so that the client may keep sending, unless it must wait. */
    @Override
    public int onDataRead(
        ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean end) {
      int bytes = data.readableBytes() + padding;
      StreamHandler handler = connection().stream(id).getProperty(handlers);
      handler.receive(data, end);
      return handler.isPaused() ? 0 : bytes;
    }

    /** Netty has now shrunk the windows of earlier streams, but would refill them only on data. */
    @Override
    public void onSettingsAckRead(ChannelHandlerContext context) throws Http2Exception {
      connection()
          .forEachActiveStream(stream -> {
            connection().local().flowController().incrementWindowSize(stream, 0);
            return true;
          });
      awaitsSettingsAck = false;
      announceWindow();
    }

    @Override
    public void onPingAckRead(ChannelHandlerContext context, long data) {
      if (data == PING_AFTER_GOAWAY) {
        clientHasMoved.complete(null);
      }
    }

    /** Go's {@code KeepAliveOnce} cancels each call after its response, which is harmless. */
    @Override
    public void onRstStreamRead(ChannelHandlerContext context, int id, long error)
        throws Http2Exception {
      if (connection().stream(id).getProperty(handlers) instanceof StreamHandler handler
          && handler.hasResponded()) {
        return;
      }
      long now = System.nanoTime();
      if (now - resetsSinceNanos > TimeUnit.SECONDS.toNanos(RESETS_SECONDS)) {
        resetsSinceNanos = now;
        earlyResets = 0;
      }
      if (++earlyResets > Http2Limits.STREAMS_MAX) {
        throw Http2Exception.connectionError(
            Http2Error.ENHANCE_YOUR_CALM,
            "more than %d calls in %d s were canceled before their response",
            Http2Limits.STREAMS_MAX,
            RESETS_SECONDS);
      }
    }
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) throws Exception {
    tasks = new SharedTaskQueue(context.executor(), () -> flush(context));
    ownContext = context;
    setup.shared().windows().open(streamWindow, headerBudget.waiters() > 0);
    context
        .channel()
        .closeFuture()
        .addListener(closed -> setup.shared().windows().close(streamWindow));
    firstSettings.initialWindowSize(streamWindow.bytes());
    super.handlerAdded(context);
    Http2LocalFlowController windows = connection().local().flowController();
    Http2Stream all = connection().connectionStream();
    windows.incrementWindowSize(all, WINDOW_BYTES - windows.windowSize(all));
    flush(context);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) throws Exception {
    holdHeaders(context, 0);
    cancelPingTimeout();
    clientHasMoved.complete(null);
    super.channelInactive(context);
  }

  /** Returns false if there is no memory for an incomplete header block of this size. */
  private boolean holdHeaders(ChannelHandlerContext context, long bytes) {
    if (bytes > 0) {
      if (headerReservationOrNull == null) {
        headerReservationOrNull = headerBudget.newReservation(context::close);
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
    cancelPingTimeout();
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
    } else if (pingTimeoutOrNull == null) {
      Runnable close = context::close; // without waiting for the streams
      long millis = setup.limits().pingTimeout().toMillis();
      pingTimeoutOrNull = context.executor().schedule(close, millis, TimeUnit.MILLISECONDS);
      encoder().writePing(context, false, PING, context.newPromise());
      flush(context);
    }
  }

  private void cancelPingTimeout() {
    if (pingTimeoutOrNull != null) {
      pingTimeoutOrNull.cancel(false);
      pingTimeoutOrNull = null;
    }
  }

  /** Whether there has been no stream since {@code nanoTime}. May be called from any thread. */
  boolean isIdleSince(long nanoTime) {
    long since = idleSinceNanos;
    return since != 0 && since - nanoTime < 0;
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

  /**
   * Ignores frames that crossed the reset of their stream (RFC 9113, section 5.1). A proxy would
   * take a second reset for an error of its next request.
   */
  @Override
  protected void onStreamError(
      ChannelHandlerContext context,
      boolean outbound,
      Throwable cause,
      Http2Exception.StreamException error) {
    if (outbound
        || error.error() != Http2Error.STREAM_CLOSED
        || connection().stream(error.streamId()) != null) {
      super.onStreamError(context, outbound, cause, error);
    }
  }

  /**
   * Sends a first GOAWAY that refuses no stream, and a PING (RFC 9113, section 6.8). The requests
   * that the client has sent before its response are still served. May be called from any thread.
   */
  static CompletableFuture<Void> announceStop(Channel channel) {
    ChannelHandlerContext context = channel.pipeline().context(Http2ServerConnection.class);
    if (context == null || !(context.handler() instanceof Http2ServerConnection connection)) {
      return CompletableFuture.completedFuture(null);
    }
    context.executor().execute(() -> connection.writeFirstGoAway(context));
    return connection.clientHasMoved;
  }

  /** Asks the client to send no further request on this connection, but refuses none. */
  protected final void writeFirstGoAway(ChannelHandlerContext context) {
    if (context.channel().isActive() && !connection().goAwaySent()) {
      long noError = Http2Error.NO_ERROR.code();
      encoder()
          .frameWriter()
          .writeGoAway(
              context, Integer.MAX_VALUE, noError, Unpooled.EMPTY_BUFFER, context.newPromise());
      encoder().writePing(context, false, PING_AFTER_GOAWAY, context.newPromise());
      flush(context);
    }
  }

  /** Sends GOAWAY, ends streaming calls immediately, and lets other streams finish. */
  @Override
  public void close(ChannelHandlerContext context, ChannelPromise closed) throws Exception {
    forEachHandler(StreamHandler::stop);
    super.close(context, closed);
  }

  protected final void forEachHandler(Consumer<StreamHandler> action) {
    try {
      connection()
          .forEachActiveStream(stream -> {
            if (stream.getProperty(handlers) instanceof StreamHandler handler) {
              action.accept(handler);
            }
            return true;
          });
    } catch (Http2Exception never) {
      throw new IllegalStateException(never); // Only the visitor could throw it.
    }
  }

  /**
   * Returns the connection's task queue. Everything written in one run of it is flushed together.
   */
  public SharedTaskQueue tasks() {
    return tasks;
  }

  /** Records the size of a request that has its memory, so that later ones fit their window. */
  public void recordRequest(long bytes) {
    setup.shared().windows().recordRequest(streamWindow, bytes, headerBudget.waiters() > 0);
    changeWindow(this::announceWindow);
  }

  private void onWindowChange() {
    try {
      ownContext.executor().execute(() -> changeWindow(this::announceWindow));
    } catch (RejectedExecutionException stopped) {
      // The connection has ended with its event loop.
    }
  }

  /**
   * Tells the client the window of {@link StreamWindows}, one change at a time. A change also
   * applies to the open streams, so the window does not grow while one of them is paused: a queue
   * has counted that stream with its present window.
   */
  private void announceWindow() throws Http2Exception {
    Http2LocalFlowController windows = connection().local().flowController();
    int bytes = streamWindow.bytes();
    if (awaitsSettingsAck
        || bytes == windows.initialWindowSize()
        || !ownContext.channel().isActive()) {
      return;
    }
    if (bytes > windows.initialWindowSize()) {
      if (connection().forEachActiveStream(stream -> !isPaused(stream)) != null) {
        return;
      }
      windows.initialWindowSize(bytes); // a client may use it before its acknowledgment
    }
    awaitsSettingsAck = true;
    encoder()
        .writeSettings(
            ownContext, new Http2Settings().initialWindowSize(bytes), ownContext.newPromise());
    tasks.add(() -> {}); // flushes
  }

  private boolean isPaused(Http2Stream stream) {
    return stream.getProperty(handlers) instanceof StreamHandler handler && handler.isPaused();
  }

  /** Returns the most that the client can send on a stream that is paused. */
  public int receiveWindow(Http2Stream stream) {
    return connection().local().flowController().initialWindowSize(stream);
  }

  /** Lets the client send {@code bytes} on a stream without waiting for the server. */
  public void enlargeWindow(Http2Stream stream, int bytes) {
    int more = bytes - receiveWindow(stream);
    if (more > 0 && stream.state().remoteSideOpen()) {
      changeWindow(() -> connection().local().flowController().incrementWindowSize(stream, more));
    }
  }

  /**
   * Refills the window of a stream that is no longer {@linkplain StreamHandler#isPaused paused}.
   */
  public void resume(Http2Stream stream) {
    Http2LocalFlowController windows = connection().local().flowController();
    // A frame that is being read now would otherwise be consumed twice.
    tasks.add(() -> {
      if (stream.state().remoteSideOpen() && !isPaused(stream)) {
        changeWindow(() -> windows.consumeBytes(stream, windows.unconsumedBytes(stream)));
      }
    });
  }

  @FunctionalInterface
  private interface WindowChange {
    void run() throws Http2Exception;
  }

  private void changeWindow(WindowChange change) {
    try {
      change.run();
    } catch (Http2Exception overflow) {
      onError(encoder().flowController().channelHandlerContext(), true, overflow);
    }
  }

  /** Resets a stream, without waiting for the client to read the pending data or the reset. */
  public void reset(ChannelHandlerContext context, int id, Http2Error error) {
    Http2Stream stream = connection().stream(id);
    if (stream != null) {
      encoder().writeRstStream(context, id, error.code(), context.newPromise());
      stream.close();
      flush(context);
    }
  }
}
