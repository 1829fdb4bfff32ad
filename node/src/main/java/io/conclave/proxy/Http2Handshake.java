package io.conclave.proxy;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.conclave.net.tls.ServerTls;
import io.conclave.proxy.Endpoints.Endpoint;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Connects to a member, sends the client preface of HTTP/2 and waits for the member's first bytes.
 * The kernel accepts connections for a frozen process too, so only a response shows that the member
 * works. The preface contains no request, so it is safe to try another member afterwards. Runs on
 * the event loop of the pool.
 */
final class Http2Handshake extends ChannelInboundHandlerAdapter {
  private static final byte[] PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII);

  static final int PREFACE_BYTES = PREFACE.length;

  private final Consumer<Channel> onResponse;
  private final Consumer<Failure> onFailure;
  private Channel channel;
  private boolean ended;

  /** Why a member has not responded. */
  enum Failure {
    /** There was no TCP or TLS connection. */
    UNREACHABLE,
    /** The member closed the connection. */
    CLOSED,
    TIMED_OUT
  }

  private Http2Handshake(Consumer<Channel> onResponse, Consumer<Failure> onFailure) {
    this.onResponse = onResponse;
    this.onFailure = onFailure;
  }

  /**
   * Starts a handshake. It leads to exactly one of the two callbacks.
   *
   * @param timeout for connecting and the response together; zero for none
   * @param onResponse adds a handler that receives all bytes of the member, or closes the channel
   */
  static Http2Handshake start(
      MemberConnection.Pool pool,
      Endpoint endpoint,
      Duration timeout,
      Consumer<Channel> onResponse,
      Consumer<Failure> onFailure) {
    var handshake = new Http2Handshake(onResponse, onFailure);
    handshake.channel =
        pool.open(
            endpoint,
            List.of(ServerTls.FORWARDED_HTTP_2, "h2"),
            member -> member.pipeline().addLast(handshake),
            (member, done) -> {
              if (done.isSuccess()) {
                member.writeAndFlush(Unpooled.wrappedBuffer(PREFACE));
              } else {
                handshake.fail(Failure.UNREACHABLE, member);
              }
            });
    if (timeout.isPositive()) {
      handshake.failAfter(timeout);
    }
    return handshake;
  }

  /** Adds a timeout; the earliest one counts. */
  void failAfter(Duration timeout) {
    if (!ended) {
      channel
          .eventLoop()
          .schedule(
              () -> fail(Failure.TIMED_OUT, channel), timeout.toNanos(), TimeUnit.NANOSECONDS);
    }
  }

  private void fail(Failure failure, Channel member) {
    if (!ended) {
      ended = true;
      member.close();
      onFailure.accept(failure);
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (!ended) {
      ended = true;
      onResponse.accept(context.channel());
    }
    if (context.pipeline().last() == this) {
      ReferenceCountUtil.release(message);
    } else {
      context.fireChannelRead(message);
      context.pipeline().remove(this);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    fail(Failure.CLOSED, context.channel());
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    context.close();
  }
}
