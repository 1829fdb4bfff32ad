package io.conclave.http.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Holds what a client sends during its TLS handshake until it has its turn, and reads nothing more
 * meanwhile. A step takes milliseconds, hundreds of clients may begin at once, and members must
 * still hear each other.
 */
public final class HandshakeTurns extends ChannelDuplexHandler {
  /** More than a ClientHello takes. When a client closes its side, Netty reads all, unasked. */
  private static final int FIRST_READS_MAX = 8;

  private final Turns turns;
  private final SslHandler tls;
  private final Runnable step = this::passOn;
  private final Queue<Object> held = new ArrayDeque<>(2);

  /** That the client has closed its side, behind what is held. */
  private final Queue<Object> events = new ArrayDeque<>(2);

  private ChannelHandlerContext context;
  private boolean answered;

  private HandshakeTurns(Turns turns, SslHandler tls) {
    this.turns = turns;
    this.tls = tls;
  }

  /** Puts the server's side of TLS in front of all that reads from a connection. */
  public static void secure(Channel connection, SslHandler tls) {
    connection.pipeline().addFirst(tls);
    EventLoops.handshakes(connection)
        .ifPresent(turns -> connection.pipeline().addFirst(new HandshakeTurns(turns, tls)));
  }

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
  }

  @Override
  public void write(ChannelHandlerContext context, Object bytes, ChannelPromise written) {
    answered |= ((ByteBuf) bytes).isReadable();
    context.write(bytes, written);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) {
    context.channel().config().setAutoRead(false);
    held.add(bytes);
    if (answered) {
      turns.addFirst(step); // or in a long queue no handshake would end in time
    } else if (held.size() <= FIRST_READS_MAX) {
      turns.add(step);
    } else {
      EventLoops.reset(context.channel());
    }
  }

  /** TLS would ask for more. */
  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (held.isEmpty()) {
      context.fireChannelReadComplete();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (held.isEmpty()) {
      context.fireUserEventTriggered(event);
    } else {
      events.add(event);
    }
  }

  /** A client that refuses our certificate says why, and then resets the connection. */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (answered) {
      passOn();
    }
    context.fireExceptionCaught(cause);
  }

  private void passOn() {
    if (held.isEmpty() || !context.channel().isOpen()) {
      return;
    }
    context.channel().config().setAutoRead(true);
    while (!held.isEmpty()) {
      context.fireChannelRead(held.remove());
    }
    context.fireChannelReadComplete();
    while (!events.isEmpty()) {
      context.fireUserEventTriggered(events.remove());
    }
    if (tls.handshakeFuture().isDone() && !context.isRemoved()) {
      context.pipeline().remove(this);
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    turns.remove(step);
    while (!held.isEmpty()) {
      ReferenceCountUtil.release(held.remove());
    }
  }
}
