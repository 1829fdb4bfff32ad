package io.conclave.net.wire;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Lets HTTP/2 share a port with HTTP/1.1, by choosing the protocol from a connection's first bytes.
 * It sits between TLS and {@link HttpConnection}, so that HTTP/2 with prior knowledge and with ALPN
 * take the same path, and a client that sends nothing is subject to the usual idle timeout.
 *
 * <p>It also delays the server's first frame of HTTP/2 while a member is catching up. gRPC's
 * balancers use a connection only after that frame. Other clients, such as probes and browsers,
 * send a request without waiting for it, and are served at once.
 */
public final class FirstBytes extends ChannelInboundHandlerAdapter {
  /** The start of the connection preface that an HTTP/2 client sends first. */
  private static final ByteBuf HTTP_2 =
      Unpooled.unreleasableBuffer(
          Unpooled.copiedBuffer("PRI * HTTP/2.0", StandardCharsets.US_ASCII));

  private static final int PREFACE_BYTES = 24;
  private static final int FRAME_HEAD_BYTES = 9;
  private static final int FRAME_TYPE_AT = 3;

  /** The frames that precede a client's first request take less than a tenth of this. */
  private static final int HELD_BYTES_MAX = 1024;

  private final Consumer<Channel> http2;
  private final CompletableFuture<Void> admitsClients;
  private ByteBuf seen = Unpooled.EMPTY_BUFFER;
  private boolean isHeld;

  /**
   * @param http2 installs the HTTP/2 handlers, which then receive all input from the first byte
   */
  public FirstBytes(Consumer<Channel> http2) {
    this(http2, CompletableFuture.completedFuture(null));
  }

  /** Holds the connections of HTTP/2 that have no request until {@code admitsClients} completes. */
  public FirstBytes(Consumer<Channel> http2, CompletionStage<Void> admitsClients) {
    this.http2 = http2;
    this.admitsClients = admitsClients.toCompletableFuture();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf more = (ByteBuf) message;
    seen = Unpooled.copiedBuffer(seen, more); // a few bytes, or one read at most
    more.release();
    int count = Math.min(seen.readableBytes(), HTTP_2.readableBytes());
    if (!seen.slice(0, count).equals(HTTP_2.slice(0, count))) {
      forwardAndRemove(context);
    } else if (count == HTTP_2.readableBytes()) {
      if (admitsClients.isDone() || hasRequest()) {
        beginHttp2(context);
      } else if (!isHeld) {
        isHeld = true;
        admitsClients.thenRunAsync(() -> release(context), context.executor());
      }
    }
  }

  private boolean hasRequest() {
    for (int frame = PREFACE_BYTES;
        frame + FRAME_HEAD_BYTES <= seen.readableBytes();
        frame += FRAME_HEAD_BYTES + seen.getUnsignedMedium(frame)) {
      if (seen.getByte(frame + FRAME_TYPE_AT) == Http2FrameTypes.HEADERS) {
        return true;
      }
    }
    return seen.readableBytes() > HELD_BYTES_MAX;
  }

  private void release(ChannelHandlerContext context) {
    if (!context.isRemoved() && context.channel().isActive()) {
      beginHttp2(context);
      context.fireChannelReadComplete();
    }
  }

  private void beginHttp2(ChannelHandlerContext context) {
    context.pipeline().get(HttpConnection.class).leave();
    http2.accept(context.channel());
    forwardAndRemove(context);
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent && seen.isReadable()) {
      forwardAndRemove(context);
    }
    context.fireUserEventTriggered(event);
  }

  private void forwardAndRemove(ChannelHandlerContext context) {
    context.fireChannelRead(seen);
    context.pipeline().remove(this);
  }
}
