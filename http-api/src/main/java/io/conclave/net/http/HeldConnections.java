package io.conclave.net.http;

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
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Holds HTTP/2 connections back until the member has started, as {@code RecoveryGate} does with
 * requests of HTTP/1.1. A gRPC client uses a connection as soon as the server's SETTINGS arrive,
 * and does not repeat a refused write. Until then it sends its calls to the other members.
 */
public final class HeldConnections implements OtherProtocol {
  /** Without our SETTINGS, flow control lets a client send 64 KiB of data and some headers. */
  private static final int HELD_BYTES_MAX = 128 << 10;

  private final OtherProtocol server;
  private final CompletableFuture<Void> started;
  private final TransferBudget budget;
  private final Duration timeout;
  private final Set<Held> held = ConcurrentHashMap.newKeySet();

  /**
   * @param started completes when the member can serve, and fails if it never will
   * @param budget the budget for the bytes that clients send while they are held
   * @param timeout time after which a held connection is closed
   */
  public HeldConnections(
      OtherProtocol server,
      CompletableFuture<Void> started,
      TransferBudget budget,
      Duration timeout) {
    this.server = server;
    this.started = started;
    this.budget = budget;
    this.timeout = timeout;
    started.whenComplete((done, failure) -> held.forEach(Held::releaseSoon));
  }

  @Override
  public void accept(Channel channel) {
    if (started.state() == Future.State.SUCCESS) {
      server.accept(channel);
    } else {
      channel.pipeline().addLast(new Held(channel));
    }
  }

  @Override
  public int connections() {
    return held.size() + server.connections();
  }

  @Override
  public CompletionStage<Void> stop() {
    held.forEach(connection -> connection.channel.close());
    return server.stop();
  }

  /**
   * Buffers the input of one held connection. It keeps reading, so that it notices when the client
   * closes. Runs on the channel's event loop.
   */
  private final class Held extends ChannelInboundHandlerAdapter {
    private final Channel channel;
    private final ByteBuf received = Unpooled.buffer(0);
    private final TransferBudget.Reservation reservation;
    private final Future<?> expiry;

    Held(Channel channel) {
      this.channel = channel;
      this.reservation = budget.newReservation(channel::close);
      Runnable close = channel::close;
      this.expiry = channel.eventLoop().schedule(close, timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      held.add(this);
      if (started.isDone()) {
        releaseSoon();
      }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ByteBuf more = (ByteBuf) message;
      int bytes = received.readableBytes() + more.readableBytes();
      if (bytes <= HELD_BYTES_MAX && reservation.hold(bytes, true)) {
        received.writeBytes(more);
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
      server.accept(channel);
      context.fireChannelRead(received).fireChannelReadComplete();
      if (!context.isRemoved()) {
        channel.pipeline().remove(this);
      }
    }

    /** Netty also calls this when the connection has closed. */
    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
      held.remove(this);
      reservation.release();
      expiry.cancel(false);
    }
  }
}
