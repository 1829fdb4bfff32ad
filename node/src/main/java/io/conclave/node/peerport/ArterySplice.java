package io.conclave.node.peerport;

import io.conclave.node.peerport.PeerPort.ResetReason;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.Optional;

/**
 * Forwards the bytes of a peer's connection to Artery, which listens on loopback.
 *
 * <p>Artery buffers a frame until it is complete. To limit that memory, this handler holds back a
 * partial frame until it is complete or reaches {@value #HELD_BYTES_MAX} bytes. Longer frames are
 * forwarded as they arrive, and are charged to the port's budget for incomplete frames.
 */
final class ArterySplice extends ChannelInboundHandlerAdapter {
  private static final int HELD_BYTES_MAX = 64 << 10;

  private final PeerConnection connection;
  private final Channel artery;

  /**
   * Checks the framing. Empty for TLS connections, where {@link PeerEngine} does the same check.
   */
  private final Optional<FrameGuard> guard;

  private ByteBuf held = Unpooled.EMPTY_BUFFER;

  ArterySplice(PeerConnection connection, Channel artery, Optional<FrameGuard> guard) {
    this.connection = connection;
    this.artery = artery;
    this.guard = guard;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    if (guard.isEmpty()) {
      artery.writeAndFlush(bytes);
    } else if (checkFraming(bytes, guard.get())) {
      forward(bytes, guard.get());
    } else {
      bytes.release();
    }
  }

  private boolean checkFraming(ByteBuf bytes, FrameGuard frames) {
    Optional<ResetReason> refusal = frames.inspect(bytes.nioBuffer());
    if (refusal.isPresent()) {
      connection.refuse(refusal.get());
    }
    return refusal.isEmpty();
  }

  private void forward(ByteBuf bytes, FrameGuard frames) {
    ByteBuf all = held.isReadable() ? Unpooled.wrappedBuffer(held, bytes) : bytes;
    int partialBytes = Math.min(all.readableBytes(), frames.unfinishedBytes());
    int kept = partialBytes >= HELD_BYTES_MAX ? 0 : partialBytes;
    connection.received(frames.completedFrame(), frames.unfinishedBytes() - kept);
    int whole = all.readableBytes() - kept;
    if (whole > 0) {
      artery.writeAndFlush(all.readRetainedSlice(whole));
    }
    held = kept == 0 ? Unpooled.EMPTY_BUFFER : Unpooled.copiedBuffer(all);
    all.release();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    artery.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
  }

  /**
   * Handles the loopback connection to Artery, and relays Artery's output to the peer. Artery
   * writes only what TLS needs.
   */
  static final class LoopbackHandler extends ChannelInboundHandlerAdapter {
    private final Channel peer;

    LoopbackHandler(Channel peer) {
      this.peer = peer;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      peer.writeAndFlush(message);
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
      peer.config().setAutoRead(context.channel().isWritable());
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      peer.close();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable broken) {
      context.close();
    }
  }
}
