package io.conclave.net.wire;

import io.conclave.net.transport.SocketFacts;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;

/**
 * One HTTP request on an HTTP/2 stream. It goes to the same {@link Exchanges} handler, with the
 * same limits and timeouts, as a request of an {@link HttpConnection}. {@link Http2ResponseWriter}
 * sends the response. Everything runs on the connection's event loop, except where {@link Exchange}
 * allows other threads.
 *
 * <p>The handler starts as a task, after the read that brought the headers. By then a small body
 * has usually arrived too. Until the handler requests the body, flow control stops the client at
 * the stream's window. That part is buffered in the budget for heads. The handler may never request
 * it, so it can be evicted even when it is complete.
 */
final class Http2Exchange implements Exchange, StreamHandler {
  private static final byte[] NOTHING = {};

  /** The window for a body that is discarded, or whose length is known and has its memory. */
  private static final int WIDE_WINDOW_BYTES = 16 << 20;

  private final Http2Setup setup;
  private final Http2ServerConnection connection;
  private final ChannelHandlerContext context;
  private final Http2Stream stream;
  private final int streamId;
  private final int windowBytes;
  private final Http2ResponseWriter outgoing;
  private final TransferBudget.Reservation headReservation;
  private final TransferBudget.Reservation earlyReservation;
  private final Runnable dispatching = this::dispatch;

  private Head head = Head.NONE;
  private Optional<Exchanges> handler = Optional.empty();

  /** Whether the handler is on the call stack, so that its response needs no further task. */
  private boolean inHandler;

  private Body body = Body.AHEAD;
  private Optional<BodyReader> reader = Optional.empty();
  private boolean clientHasEnded;
  private boolean isReaderPaused;

  /** The start of a body that is {@link Body#AHEAD}. An eviction empties it, from any thread. */
  private volatile byte[] early = NOTHING;

  private int earlyBytes;
  private long sinceStepBytes;

  /** The time since which the stream has been waiting for the client; 0 if it is not. */
  private volatile long idleSinceNanos;

  private enum Body {
    /** The handler has not requested the body yet. */
    AHEAD,
    /** Like {@link #AHEAD}, but there was no memory for what has arrived. */
    LOST,
    READ,
    /** The handler has the whole body, or does not need it. Further data is discarded. */
    DONE
  }

  Http2Exchange(
      Http2Setup setup,
      Http2ServerConnection connection,
      ChannelHandlerContext context,
      Http2Stream stream) {
    this.setup = setup;
    this.connection = connection;
    this.context = context;
    this.stream = stream;
    this.windowBytes = connection.receiveWindow(stream);
    this.streamId = stream.id();
    this.outgoing = new Http2ResponseWriter(connection, context, stream, this);
    this.headReservation = setup.shared().heads().newReservation(() -> {});
    this.earlyReservation = setup.shared().heads().newReservation(() -> early = NOTHING);
  }

  /**
   * @param end whether the request has no body
   */
  void begin(Http2Headers headers, boolean end) {
    handler = setup.exchanges().get();
    if (handler.isEmpty()) {
      connection.reset(context, streamId, Http2Error.REFUSED_STREAM);
      return;
    }
    setup.shared().opened(this);
    HeadReader heads = setup.shared().reader();
    Optional<Head> parsed = heads.read(headers, end);
    if (parsed.isEmpty()) {
      send(heads.refusal().orElseThrow());
    } else if (!headReservation.hold(heads.held(), false)) {
      send(HeadRefusal.NO_ROOM);
    } else {
      head = parsed.get();
      body = head.methodUsesBody() ? Body.AHEAD : Body.DONE;
      connection.tasks().add(dispatching);
    }
  }

  private void dispatch() {
    byte[] small = NOTHING;
    if (body == Body.AHEAD && clientHasEnded && earlyBytes <= TransferBudget.OWN_BYTES) {
      small = Arrays.copyOf(early, earlyBytes);
      if (earlyReservation.isEvicted()) {
        send(HeadRefusal.NO_ROOM);
        return;
      }
      leaveBody(Body.DONE);
    }
    inHandler = true;
    handler.orElseThrow().begin(head, small, this);
    inHandler = false;
  }

  @Override
  public void receive(ByteBuf data, boolean end) {
    clientHasEnded |= end;
    if (body == Body.AHEAD) {
      buffer(data);
    } else if (body == Body.READ) {
      deliver(ByteBufUtil.getBytes(data), data.readableBytes());
    }
  }

  private void buffer(ByteBuf data) {
    int count = data.readableBytes();
    byte[] into = early;
    long needed = (long) earlyBytes + count;
    long size = into.length < needed ? needed + needed / 8 : into.length;
    earlyReservation.recordProgress(count);
    if (!isReaderPaused && !earlyReservation.hold(size, true)) {
      leaveBody(Body.LOST);
      return;
    }
    into = size > into.length ? Arrays.copyOf(into, (int) size) : into;
    data.readBytes(into, earlyBytes, count);
    earlyBytes += count;
    early = earlyReservation.isEvicted() ? NOTHING : into;
  }

  /** Changes the state of the body, and frees what was buffered of it. */
  private void leaveBody(Body next) {
    body = next;
    early = NOTHING;
    earlyBytes = 0;
    earlyReservation.release();
    if (stream.state().remoteSideOpen()) {
      connection.enlargeWindow(
          stream,
          next == Body.READ && head.bodyBytes() < 0
              ? Http2CodecUtil.DEFAULT_WINDOW_SIZE
              : WIDE_WINDOW_BYTES);
      connection.resume(stream);
    }
  }

  @Override
  public boolean isPaused() {
    return body == Body.AHEAD || (body == Body.READ && isReaderPaused);
  }

  @Override
  public int waitingBytesMax() {
    return windowBytes;
  }

  @Override
  public boolean waitsForMember() {
    return SocketFacts.lags(context.channel());
  }

  @Override
  public long bodyBytes() {
    return body == Body.DONE ? 0 : head.bodyBytes();
  }

  @Override
  public void read(BodyReader by) {
    if (!context.executor().inEventLoop()) {
      later(() -> read(by), by::broken);
      return;
    }
    byte[] bytes = early;
    int count = earlyBytes;
    if (body == Body.LOST || body == Body.AHEAD && earlyReservation.isEvicted()) {
      send(HeadRefusal.NO_ROOM);
    }
    if (body != Body.AHEAD) {
      by.broken();
      return;
    }
    if (head.expectsContinue() && !clientHasEnded) {
      outgoing.sendContinue();
    }
    isReaderPaused = false;
    leaveBody(Body.READ);
    // A body of unknown length may have filled its window, and then needs a larger one.
    connection.recordRequest(head.bodyBytes() < 0 ? count + 1L : head.bodyBytes());
    reader = Optional.of(by);
    startIdleTimer();
    deliver(bytes, count);
  }

  private void deliver(byte[] bytes, int count) {
    BodyReader to = reader.orElseThrow();
    sinceStepBytes += count;
    if (sinceStepBytes >= RequestReader.STEP_BYTES) {
      sinceStepBytes = 0;
      startIdleTimer();
    }
    boolean isWanted = count == 0 || to.add(bytes, 0, count);
    if (!isWanted || clientHasEnded) {
      body = Body.DONE;
      reader = Optional.empty();
      stopIdleTimer();
      if (isWanted) {
        to.end();
      }
    }
  }

  @Override
  public void pause() {
    earlyReservation.release(); // the queue in which the handler waits counts these bytes
    isReaderPaused = true;
    stopIdleTimer();
  }

  @Override
  public void resume() {
    isReaderPaused = false;
    if (body == Body.READ) {
      startIdleTimer();
      connection.resume(stream);
    }
  }

  @Override
  public void respond(Response response) {
    if (context.executor().inEventLoop() && inHandler) {
      send(response);
    } else {
      later(() -> send(response), response::discard);
    }
  }

  private void send(Response response) {
    if (outgoing.hasBegun()) {
      response.discard();
      return;
    }
    stopIdleTimer();
    outgoing.send(response, head.method().equals("HEAD"));
    abandonBody();
  }

  private void abandonBody() {
    leaveBody(Body.DONE);
    Optional<BodyReader> waiting = reader;
    reader = Optional.empty();
    waiting.ifPresent(BodyReader::broken);
  }

  /** Resets the stream. The other streams of the connection are not affected. */
  @Override
  public void cut() {
    later(() -> connection.reset(context, streamId, Http2Error.INTERNAL_ERROR), () -> {});
  }

  /** Runs {@code task} on the event loop, or {@code otherwise} here if the loop has shut down. */
  void later(Runnable task, Runnable otherwise) {
    try {
      context.executor().execute(task);
    } catch (RejectedExecutionException ended) {
      otherwise.run();
    }
  }

  void startIdleTimer() {
    idleSinceNanos = setup.shared().nanoTime() | 1;
  }

  void stopIdleTimer() {
    idleSinceNanos = 0;
  }

  /**
   * Times the client out if it has been idle since {@code nanoTime}. May be called from any thread.
   */
  void giveUpIfIdleSince(long nanoTime) {
    if (isIdleSince(nanoTime)) {
      later(() -> giveUp(nanoTime), () -> {});
    }
  }

  private boolean isIdleSince(long nanoTime) {
    long since = idleSinceNanos;
    return since != 0 && since - nanoTime < 0;
  }

  private void giveUp(long nanoTime) {
    if (isIdleSince(nanoTime) && outgoing.hasBegun()) {
      cut();
    } else if (isIdleSince(nanoTime)) {
      send(HeadRefusal.BODY_INCOMPLETE);
    }
  }

  @Override
  public boolean hasResponded() {
    return outgoing.hasBegun();
  }

  @Override
  public void ended() {
    connection.tasks().remove(dispatching);
    outgoing.close();
    stopIdleTimer();
    abandonBody();
    headReservation.release();
    handler.ifPresent(Exchanges::clientGone);
    setup.shared().ended(this);
  }
}
