package io.conclave.net.wire;

import io.conclave.net.transport.EventLoops;
import io.conclave.net.transport.SocketFacts;
import io.conclave.raft.core.Sizes;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.DecoderException;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state machine of one HTTP/1.1 server connection. It passes requests to an {@link Exchanges}
 * handler one at a time, and tracks whether it is waiting for the client, for the idle timeout.
 * {@link RequestReader} reads the requests and {@link ResponseWriter} sends the responses.
 * Everything runs on the channel's event loop; other threads may call only the methods that say so.
 *
 * <p>Input is read only on demand. The next request is parsed once the kernel has accepted the
 * previous response, so a connection never holds more than one.
 *
 * <p>Requests are not handled while the loop iterates over its ready sockets, of which there can be
 * thousands. They run as tasks of the loop, and so share it fairly with the member's own tasks.
 */
public final class HttpConnection extends ChannelInboundHandlerAdapter implements Exchange {
  private static final Logger LOG = LoggerFactory.getLogger(HttpConnection.class);

  /** Maximum number of steps, such as pipelined requests, before the connection yields the loop. */
  private static final int REQUESTS_IN_A_ROW = 16;

  /**
   * How much of an unread body is discarded before its response is sent, to keep the connection: as
   * in etcd, also a form that is a little too large. The response to a request with a longer body
   * is sent at once, and is the last one.
   */
  private static final long UNREAD_BYTES_MAX = Sizes.VALUE_MAX + (1L << 20);

  /** Maximum number of bytes discarded from an ignored body, or after the last response. */
  private static final long DISCARDED_BYTES_MAX = 128L << 20;

  /**
   * After the last response the connection stays open while the client sends {@link
   * #LINGER_BYTES_MIN} in this time. If it were closed at once, a client that reads only when it
   * has sent its whole request would see a network error instead of the response.
   */
  static final long LINGER_MILLIS = 1_000;

  private static final long LINGER_BYTES_MIN = 64 << 10;

  private static final byte[] CONTINUE = HeadWriter.ascii("HTTP/1.1 100 Continue\r\n\r\n");

  private enum State {
    /** Waiting for the next request, or for the rest of its head. */
    READING,
    /** A request is in progress: its body is being read, or the handler is making the response. */
    WAITING,
    SENDING,
    /** The last response has been sent. Further input is discarded. */
    LINGERING,
    CLOSED
  }

  private final Channel channel;
  private final Exchanges exchanges;
  private final Connections connections;
  private final RequestReader incoming;
  private final ResponseWriter outgoing;
  private final Runnable runTask = this::run;
  private final Runnable sending;

  private State state = State.READING;

  /** Whether the connection currently needs more input. */
  private boolean needsInput = true;

  /** Whether the handler has paused reading the body. */
  private boolean paused;

  private boolean peerClosed;

  /** Whether the connection is closed after the request in progress. */
  private boolean closing;

  /** The response in progress, or the last one, is a {@link WebSocket}. */
  private boolean upgraded;

  /** Whether {@link #run} is on the call stack, which must not be re-entered. */
  private boolean running;

  /**
   * Whether the handler is on the call stack. A response that it gives then is sent immediately.
   */
  private boolean inHandler;

  private Head head = Head.NONE;

  /** Whether the current request has been passed to the handler. */
  private boolean dispatched;

  /** A response that is held back until the rest of the request body has been discarded. */
  private Optional<Response> answer = Optional.empty();

  private long lingeredBytes;

  /** The time since which the connection has been waiting for the client; 0 if it is not. */
  private volatile long idleSinceNanos;

  public HttpConnection(Channel channel, Exchanges exchanges, Connections connections) {
    this.channel = channel;
    this.exchanges = exchanges;
    this.connections = connections;
    this.idleSinceNanos = connections.nanoTime() | 1;
    this.incoming = new RequestReader(connections, this::finish);
    this.outgoing = new ResponseWriter(channel, this);
    this.sending = outgoing::sendRest;
  }

  /** Joins the pipeline and starts reading. Called once, after any TLS handler has been added. */
  public void start() {
    connections.opened(this);
    channel.closeFuture().addListener(closed -> onClosed());
    channel.pipeline().addLast(this);
    channel.config().setAutoRead(true);
  }

  /** Leaves the pipeline so that another protocol can take over, before any byte was read here. */
  void leave() {
    state = State.CLOSED;
    stopIdleTimer();
    channel.pipeline().remove(this);
    connections.ended(this);
  }

  /** Closes the connection after the response in progress. May be called from any thread. */
  void finish() {
    later(() -> {
      closing = true;
      if (upgraded) {
        outgoing.readerGone();
      }
      run();
    });
  }

  /** Resets the connection, so that the client does not mistake a partial response for a whole. */
  @Override
  public void cut() {
    if (channel.eventLoop().inEventLoop()) {
      state = State.CLOSED; // with TLS, events keep arriving after this
    }
    EventLoops.reset(channel);
  }

  /**
   * Times the client out if it has been idle since {@code nanoTime}. May be called from any thread.
   */
  void giveUpIfIdleSince(long nanoTime) {
    if (isIdleSince(nanoTime)) {
      later(() -> {
        if (isIdleSince(nanoTime)) {
          giveUp();
        }
      });
    }
  }

  private boolean isIdleSince(long nanoTime) {
    long since = idleSinceNanos;
    return since != 0 && since - nanoTime < 0;
  }

  private void giveUp() {
    switch (state) {
      case READING -> {
        closing = true;
        run();
      }
      case WAITING -> refuse(HeadRefusal.BODY_INCOMPLETE);
      case SENDING -> cut();
      case LINGERING, CLOSED -> {}
    }
  }

  void startIdleTimer() {
    idleSinceNanos = connections.nanoTime() | 1;
  }

  void stopIdleTimer() {
    idleSinceNanos = 0;
  }

  /** Runs {@code task} on the event loop, or closes the channel if the loop has shut down. */
  private void later(Runnable task) {
    try {
      channel.eventLoop().execute(task);
    } catch (RejectedExecutionException ended) {
      channel.close();
    }
  }

  /** Buffers input. When a client closes its side, Netty delivers all of it even without demand. */
  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf buffer = (ByteBuf) message;
    if (state == State.LINGERING || state == State.CLOSED) {
      lingeredBytes += buffer.readableBytes();
    } else {
      incoming.add(buffer);
      if (!needsInput) {
        channel.config().setAutoRead(false);
      }
    }
    buffer.release();
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (state == State.LINGERING) {
      if (lingeredBytes > DISCARDED_BYTES_MAX) {
        close();
      }
    } else if (needsInput && incoming.isPending()) {
      needsInput = false;
      later(runTask);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      peerClosed = true;
      exchanges.clientGone();
      outgoing.readerGone();
      if (state == State.LINGERING) {
        close();
      } else if (incoming.reserveBuffered()) {
        later(runTask);
      } else {
        cut();
      }
    }
  }

  /** Resets the connection. I/O and TLS errors are normal; anything else is logged as a bug. */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (!(cause instanceof IOException || cause instanceof DecoderException)) {
      LOG.atError().setCause(cause).log("a connection failed");
    }
    cut();
  }

  private void requestInput() {
    needsInput = true;
    if (!channel.config().isAutoRead()) {
      channel.config().setAutoRead(true);
    }
  }

  /** Advances the state machine as far as possible. Called whenever something has changed. */
  private void run() {
    if (running) {
      return;
    }
    running = true;
    int left = REQUESTS_IN_A_ROW;
    try {
      while (left > 0 && step()) {
        left--;
      }
    } catch (RuntimeException bug) {
      // The loop would only log a task's exception, and the connection would stay open for good.
      channel.pipeline().fireExceptionCaught(bug);
    }
    running = false;
    if (left == 0) {
      later(runTask);
    }
  }

  /** Performs one step. Returns false if the connection must wait for an event. */
  private boolean step() {
    return switch (state) {
      case READING -> readHead();
      case WAITING -> readBody();
      case SENDING, LINGERING, CLOSED -> false;
    };
  }

  private boolean readHead() {
    if (closing) {
      endRequests(HeadRefusal.INCOMPLETE);
      return false;
    }
    Optional<Head> next = incoming.readHead();
    if (next.isPresent()) {
      begin(next.get());
      return true;
    }
    if (incoming.refusal().isPresent()) {
      refuse(incoming.refusal().get());
    } else if (peerClosed) {
      endRequests(HeadRefusal.MALFORMED);
    } else {
      requestInput();
    }
    return false;
  }

  private void endRequests(HeadRefusal ifBegun) {
    if (incoming.isInHead()) {
      refuse(ifBegun);
    } else {
      close();
    }
  }

  private void begin(Head next) {
    head = next;
    closing |= next.closes();
    state = State.WAITING;
    stopIdleTimer();
    needsInput = false;
    dispatched = false;
    if (!next.methodUsesBody() && incoming.isUnreadBeyond(DISCARDED_BYTES_MAX)) {
      refuse(HeadRefusal.BODY_TOO_LARGE);
    } else if (incoming.isBodyAhead() && !next.methodUsesBody()) {
      takeBody(Optional.empty()); // discard the ignored body, then handle the request
    } else {
      dispatch();
    }
  }

  private void dispatch() {
    dispatched = true;
    inHandler = true;
    exchanges.begin(head, incoming.takeSmallBody(), this);
    inHandler = false;
  }

  @Override
  public long bodyBytes() {
    return incoming.isWhole() ? 0 : head.bodyBytes();
  }

  @Override
  public void read(BodyReader by) {
    if (!channel.eventLoop().inEventLoop()) {
      later(() -> read(by));
    } else if (state == State.WAITING && incoming.isBodyAhead()) {
      takeBody(Optional.of(by));
    } else {
      by.broken();
    }
  }

  @Override
  public boolean waitsForMember() {
    return SocketFacts.lags(channel);
  }

  @Override
  public void pause() {
    paused = true;
    needsInput = false;
    stopIdleTimer();
  }

  @Override
  public void resume() {
    if (paused) {
      paused = false;
      startIdleTimer();
      run();
    }
  }

  private void takeBody(Optional<BodyReader> by) {
    if (incoming.isBodyAhead() && head.expectsContinue()) {
      outgoing.sendNow(CONTINUE);
    }
    incoming.beginBody(by);
    paused = false;
    startIdleTimer();
    run();
  }

  private boolean readBody() {
    if (paused || incoming.isWhole() || incoming.isBodyAhead()) {
      return false;
    }
    RequestReader.Progress progress = incoming.readBody();
    if (incoming.hasProgressed() && !paused) {
      startIdleTimer();
    }
    if (progress == RequestReader.Progress.WHOLE) {
      endBody();
      return true;
    }
    if (peerClosed || progress == RequestReader.Progress.BROKEN) {
      cut();
    } else if (answer.isPresent() && incoming.isUnreadBeyond(UNREAD_BYTES_MAX)) {
      closing = true;
      send(answer.get());
    } else if (incoming.isUnreadBeyond(DISCARDED_BYTES_MAX) && !dispatched) {
      refuse(HeadRefusal.BODY_TOO_LARGE);
    } else if (!paused) {
      requestInput();
    }
    return false;
  }

  private void endBody() {
    stopIdleTimer();
    needsInput = false;
    paused = false;
    if (answer.isPresent()) {
      send(answer.get());
    } else if (!dispatched) {
      dispatch();
    } else {
      inHandler = true;
      incoming.takeReader().ifPresent(BodyReader::end);
      inHandler = false;
    }
  }

  @Override
  public void respond(Response response) {
    if (channel.eventLoop().inEventLoop() && inHandler) {
      onResponse(response);
      return;
    }
    try {
      channel.eventLoop().execute(() -> onResponse(response));
    } catch (RejectedExecutionException ended) {
      response.discard();
    }
  }

  private void onResponse(Response response) {
    if (state != State.WAITING) {
      response.discard();
      return;
    }
    // A client that got no 100 Continue may or may not send its body, so the start of the next
    // request would be ambiguous.
    boolean isLast =
        response.closes()
            || incoming.isBodyAhead() && head.expectsContinue()
            || incoming.isUnreadBeyond(UNREAD_BYTES_MAX);
    closing |= isLast;
    if (incoming.isWhole() || isLast) {
      send(response);
    } else {
      answer = Optional.of(response);
      takeBody(Optional.empty());
    }
  }

  private void send(Response response) {
    answer = Optional.empty();
    state = State.SENDING;
    stopIdleTimer();
    // In HTTP/1.0, only closing the connection can end a body of unknown length.
    closing |= head.isHttp10() && response.stream().filter(body -> body.length() < 0).isPresent();
    boolean isEnding = peerClosed;
    if (response.stream().orElse(null) instanceof WebSocket socket) {
      // A client must wait for the end of the handshake before it sends frames (RFC 6455 §4.1).
      isEnding |= closing || incoming.isPending();
      upgrade(socket);
    }
    outgoing.send(response, head, closing);
    if (isEnding) {
      outgoing.readerGone();
    }
  }

  private void upgrade(WebSocket socket) {
    upgraded = true;
    closing = true;
    String name = channel.pipeline().context(this).name();
    channel.pipeline().addBefore(name, null, socket.reader(channel));
    channel.config().setAutoRead(true);
  }

  /** Schedules writing, when there is more data or buffer space. May be called from any thread. */
  void sendSoon() {
    later(sending);
  }

  /** Called when the kernel has accepted the whole response. */
  void onSent() {
    incoming.endRequest();
    if (!closing) {
      state = State.READING;
      startIdleTimer();
      run();
    } else if (incoming.isWhole() && !upgraded || peerClosed) {
      close();
    } else {
      linger();
    }
  }

  /** Sends the error response for an invalid or incomplete request, and ends the connection. */
  private void refuse(HeadRefusal why) {
    outgoing.sendNow(why.encoded());
    if (peerClosed) {
      close();
    } else {
      linger();
    }
  }

  private void linger() {
    state = State.LINGERING;
    stopIdleTimer();
    incoming.close();
    requestInput();
    closeWhenQuiet();
  }

  private void closeWhenQuiet() {
    long before = lingeredBytes;
    Runnable check =
        () -> {
          if (lingeredBytes - before < LINGER_BYTES_MIN) {
            close();
          } else {
            closeWhenQuiet();
          }
        };
    channel.eventLoop().schedule(check, LINGER_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void close() {
    state = State.CLOSED;
    channel.close();
  }

  private void onClosed() {
    state = State.CLOSED;
    stopIdleTimer();
    incoming.close();
    exchanges.clientGone();
    answer.ifPresent(Response::discard);
    answer = Optional.empty();
    outgoing.close();
    connections.ended(this);
  }
}
