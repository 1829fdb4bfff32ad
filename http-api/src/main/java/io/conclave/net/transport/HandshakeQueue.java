package io.conclave.net.transport;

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
 * Queues the steps of a server-side TLS handshake, so that they do not monopolize the event loop.
 * It holds the client's bytes until the step is run, and reads nothing more meanwhile. A step takes
 * milliseconds, hundreds of clients may connect at once, and messages between members must still
 * get through.
 */
public final class HandshakeQueue extends ChannelDuplexHandler {
  /**
   * Maximum number of reads held before the server's first reply; more than a ClientHello needs.
   * When a client closes its side, Netty reads everything even with {@code autoRead} off.
   */
  private static final int FIRST_READS_MAX = 8;

  private final SharedTaskQueue queue;
  private final SslHandler tls;
  private final Runnable step = this::deliverHeld;
  private final Queue<Object> held = new ArrayDeque<>(2);

  /** Events, such as the client closing its side, that must be delivered after the held bytes. */
  private final Queue<Object> events = new ArrayDeque<>(2);

  private ChannelHandlerContext context;
  private boolean responded;

  private HandshakeQueue(SharedTaskQueue queue, SslHandler tls) {
    this.queue = queue;
    this.tls = tls;
  }

  /** Adds {@code tls} at the front of a connection's pipeline, behind a handler of this class. */
  public static void secure(Channel connection, SslHandler tls) {
    connection.pipeline().addFirst(HeapRecords.in(tls));
    EventLoops.handshakes(connection)
        .ifPresent(queue -> connection.pipeline().addFirst(new HandshakeQueue(queue, tls)));
  }

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
  }

  @Override
  public void write(ChannelHandlerContext context, Object bytes, ChannelPromise written) {
    responded |= ((ByteBuf) bytes).isReadable();
    context.write(bytes, written);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) {
    context.channel().config().setAutoRead(false);
    held.add(bytes);
    if (responded) {
      queue.addFirst(step); // started ones first, or none finishes in time
    } else if (held.size() <= FIRST_READS_MAX) {
      queue.add(step);
    } else {
      EventLoops.reset(context.channel());
    }
  }

  /** Suppresses the event while bytes are held, because the TLS handler would request more. */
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

  /** Delivers held bytes first: a client that rejects our certificate sends why, then resets. */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (responded) {
      deliverHeld();
    }
    context.fireExceptionCaught(cause);
  }

  private void deliverHeld() {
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
    queue.remove(step);
    while (!held.isEmpty()) {
      ReferenceCountUtil.release(held.remove());
    }
  }
}
