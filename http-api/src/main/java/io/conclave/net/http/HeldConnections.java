package io.conclave.net.http;

import io.conclave.net.wire.Http2Setup;
import io.conclave.net.wire.TransferBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Holds HTTP/2 connections back until the member has started and caught up. A gRPC client uses a
 * connection as soon as the server's SETTINGS arrive, and does not repeat a refused write. Until
 * then it sends its calls to the other members.
 *
 * <p>Other clients send a request without waiting for the SETTINGS. If that is not a gRPC call, the
 * connection is served at once, so that probes get their response. gRPC calls on such a connection
 * fail until the member has started.
 *
 * <p>Later, a member that cannot serve holds single connections for a moment, to the same end.
 */
public final class HeldConnections implements OtherProtocol {
  /** Without our SETTINGS, flow control lets a client send 64 KiB of data and some headers. */
  private static final int HELD_BYTES_MAX = 128 << 10;

  private final OtherProtocol server;
  private final CompletableFuture<Void> started;
  private final CompletableFuture<Void> released;
  private final TransferBudget budget;
  private final Duration timeout;
  private final Function<Channel, CompletableFuture<Void>> delays;
  private final Set<Held> held = ConcurrentHashMap.newKeySet();

  /**
   * @param started completes when the member can serve, and fails if it never will
   * @param admitsClients completes when a member that has started should attract calls
   * @param budget the budget for the bytes that clients send while they are held
   * @param timeout time after which a held connection is closed
   * @param delays returns the end of the time for which a connection is held after the start
   */
  public HeldConnections(
      OtherProtocol server,
      CompletableFuture<Void> started,
      CompletableFuture<Void> admitsClients,
      TransferBudget budget,
      Duration timeout,
      Function<Channel, CompletableFuture<Void>> delays) {
    this.delays = delays;
    this.server = server;
    this.started = started;
    this.budget = budget;
    this.timeout = timeout;
    this.released = started.thenCompose(done -> admitsClients);
    released.whenComplete((done, failure) -> held.forEach(Held::releaseSoon));
  }

  @Override
  public void accept(Channel channel, Http2Setup setup) {
    CompletableFuture<Void> delay = delays.apply(channel);
    if (released.state() == Future.State.SUCCESS && delay.isDone()) {
      server.accept(channel, setup);
    } else {
      channel
          .pipeline()
          .addLast(new Held(channel, setup.admittingCallsIf(this::hasStarted), delay));
    }
  }

  private boolean hasStarted() {
    return started.state() == Future.State.SUCCESS;
  }

  /** Returns the number of connections that are held. */
  int count() {
    return held.size();
  }

  /**
   * Buffers the input of one held connection. It keeps reading, so that it notices when the client
   * closes. Runs on the channel's event loop.
   */
  private final class Held extends ChannelInboundHandlerAdapter {
    private final Channel channel;
    private final Http2Setup setup;
    private final CompletableFuture<Void> delay;
    private final FirstRequest first = new FirstRequest();
    private final ByteBuf received = Unpooled.buffer(0);
    private final TransferBudget.Reservation reservation;
    private final Future<?> expiry;

    Held(Channel channel, Http2Setup setup, CompletableFuture<Void> delay) {
      this.delay = delay;
      this.setup = setup;
      this.channel = channel;
      this.reservation = budget.newReservation(channel::close);
      Runnable close = channel::close;
      this.expiry = channel.eventLoop().schedule(close, timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      held.add(this);
      if (released.isDone()) {
        var unused = delay.thenRun(this::releaseSoon);
      }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ByteBuf more = (ByteBuf) message;
      int bytes = received.readableBytes() + more.readableBytes();
      if (bytes <= HELD_BYTES_MAX && reservation.hold(bytes, true)) {
        received.writeBytes(more);
        if (first.isPlainHttp(context, received)) {
          releaseSoon();
        }
      } else {
        channel.close();
      }
      more.release();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (event instanceof ChannelInputShutdownEvent) {
        channel.close();
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable reset) {
      channel.close();
    }

    void releaseSoon() {
      channel.eventLoop().execute(this::release);
    }

    private void release() {
      ChannelHandlerContext context = channel.pipeline().context(this);
      if (context == null) {
        return;
      }
      if (!channel.isActive() || started.isCompletedExceptionally()) {
        channel.close();
        return;
      }
      server.accept(channel, setup);
      context.fireChannelRead(received).fireChannelReadComplete();
      if (!context.isRemoved()) {
        channel.pipeline().remove(this);
      }
    }

    /** Netty also calls this when the connection has closed. */
    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
      held.remove(this);
      first.close();
      reservation.release();
      expiry.cancel(false);
    }
  }
}
