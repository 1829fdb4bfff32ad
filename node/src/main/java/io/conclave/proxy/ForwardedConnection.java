package io.conclave.proxy;

import io.conclave.proxy.Endpoints.Endpoint;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * Forwards the connection of a gRPC client to one member, byte for byte. When either side closes,
 * the other is closed too; gRPC clients reconnect by themselves. Used only on the event loop that
 * both connections share.
 *
 * <p>The client's calls are held back until a member has responded to the {@link Http2Handshake}. A
 * frozen member can then be skipped without the risk that it executes a write later.
 */
final class ForwardedConnection extends ChannelInboundHandlerAdapter {
  /** A member that times out is tried again after the others, with twice the timeout. */
  private static final int ATTEMPTS_PER_MEMBER = 4;

  /** Up to this limit the proxy reads on during the handshake, to notice a client that closes. */
  private static final int EARLY_BYTES_MAX = 4 << 10;

  /** How long a member may take to read the last bytes of a client that has closed. */
  private static final int LINGER_SECONDS = 5;

  private final Endpoints endpoints;
  private final MemberConnection.Pool members;
  private final HealthMonitor health;
  private final Channel client;
  private final Deque<Attempt> attempts = new ArrayDeque<>();
  private Http2Handshake handshake;

  /** The handshake has sent the preface, so the client's own is dropped. */
  private int prefaceBytesLeft = Http2Handshake.PREFACE_BYTES;

  /** The bytes received from the client before a member was connected. */
  private ByteBuf early = Unpooled.EMPTY_BUFFER;

  private Channel memberOrNull;

  /**
   * @param number the number of earlier attempts with this endpoint
   */
  private record Attempt(Endpoint endpoint, int number) {}

  private ForwardedConnection(
      Endpoints endpoints, MemberConnection.Pool members, HealthMonitor health, Channel client) {
    this.endpoints = endpoints;
    this.members = members;
    this.health = health;
    this.client = client;
    endpoints.use().forEach(endpoint -> attempts.add(new Attempt(endpoint, 0)));
  }

  /** Takes over {@code client}, starting at its first byte. */
  static void begin(
      Endpoints endpoints, MemberConnection.Pool members, HealthMonitor health, Channel client) {
    var passed = new ForwardedConnection(endpoints, members, health, client);
    client.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
    client.pipeline().addLast(passed);
    passed.tryNext();
  }

  private void tryNext() {
    Attempt attempt = attempts.poll();
    if (attempt == null || !client.isActive()) {
      client.close();
      return;
    }
    handshake =
        Http2Handshake.start(
            members,
            attempt.endpoint,
            members.dialTimeout().multipliedBy(1L << attempt.number),
            member -> reached(attempt.endpoint, member),
            failure -> failed(attempt, failure));
  }

  private void failed(Attempt attempt, Http2Handshake.Failure failure) {
    endpoints.failed(attempt.endpoint);
    if (failure == Http2Handshake.Failure.TIMED_OUT && attempt.number + 1 < ATTEMPTS_PER_MEMBER) {
      attempts.add(new Attempt(attempt.endpoint, attempt.number + 1));
    }
    client.eventLoop().execute(this::tryNext);
  }

  private void reached(Endpoint endpoint, Channel member) {
    if (!client.isActive()) {
      member.close();
      return;
    }
    memberOrNull = member;
    member.pipeline().addLast(new MemberToClient(health.monitor(endpoint, client)));
    member.writeAndFlush(early);
    early = Unpooled.EMPTY_BUFFER;
    client.config().setAutoRead(member.isWritable());
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    int skipped = Math.min(prefaceBytesLeft, bytes.readableBytes());
    prefaceBytesLeft -= skipped;
    bytes.skipBytes(skipped);
    if (memberOrNull == null) {
      ByteBuf before = early;
      early = Unpooled.copiedBuffer(before, bytes);
      before.release();
      bytes.release();
      client.config().setAutoRead(early.readableBytes() < EARLY_BYTES_MAX);
    } else {
      pass(bytes, client, memberOrNull);
    }
  }

  /** Forwards a message, and pauses the sender while the receiver is not writable. */
  private static void pass(Object message, Channel from, Channel to) {
    to.writeAndFlush(message);
    if (!to.isWritable()) {
      from.config().setAutoRead(false);
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (memberOrNull != null) {
      memberOrNull.config().setAutoRead(client.isWritable());
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    early.release();
    early = Unpooled.EMPTY_BUFFER;
    if (memberOrNull != null) {
      closeAfterFlush(memberOrNull);
      memberOrNull
          .eventLoop()
          .schedule(() -> memberOrNull.close(), LINGER_SECONDS, TimeUnit.SECONDS);
    } else if (handshake != null) {
      handshake.failAfter(
          Forwarding.USUAL_RESPONSE_TIME); // The next client should not wait for this member.
    }
  }

  /** Treats an I/O error as the end of the connection. */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    context.close();
  }

  private static void closeAfterFlush(Channel channel) {
    channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
  }

  /** Forwards the opposite direction, from the member to the client. */
  private final class MemberToClient extends ChannelInboundHandlerAdapter {
    private final Runnable onResponse;

    MemberToClient(Runnable onResponse) {
      this.onResponse = onResponse;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      onResponse.run();
      pass(message, context.channel(), client);
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
      client.config().setAutoRead(context.channel().isWritable());
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      closeAfterFlush(client);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      context.close();
    }
  }
}
