package io.conclave.node.peerport;

import io.conclave.base.BinaryReader;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerEnvelopeCodec;
import io.conclave.member.peer.PeerLane;
import io.conclave.metrics.PeerMetrics.Traffic;
import io.conclave.node.peerport.PeerPort.ResetReason;
import io.conclave.raft.core.Sizes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decodes the receiving end of one of a peer's {@link MessageStreams}. Each frame holds a length,
 * one byte for the lane, and an envelope. A frame that cannot be decoded is dropped, as in Artery,
 * because it may come from a later release.
 */
final class IncomingStream extends ByteToMessageDecoder {
  private static final Logger LOG = LoggerFactory.getLogger(IncomingStream.class);
  private static final PeerLane[] LANES = PeerLane.values();

  /**
   * An envelope up to this size passes through a reused array, so that only its commands are
   * allocated.
   */
  private static final int REUSED_BYTES = 128 << 10;

  private static final FastThreadLocal<byte[]> REUSED =
      new FastThreadLocal<>() {
        @Override
        protected byte[] initialValue() {
          return new byte[REUSED_BYTES];
        }
      };

  private final PeerConnection connection;
  private final PeerPort.Messages receiver;
  private boolean ackScheduled;

  /** The counters for the sender; empty until a message has identified it. */
  private Optional<Traffic> traffic = Optional.empty();

  IncomingStream(PeerConnection connection, PeerPort.Messages receiver) {
    this.connection = connection;
    this.receiver = receiver;
  }

  /**
   * Sends an acknowledgement. The first one accepts the stream; later ones confirm that data
   * arrived.
   */
  private void acknowledge(ChannelHandlerContext context) {
    ackScheduled = false;
    context.writeAndFlush(Unpooled.wrappedBuffer(new byte[] {MessageStreams.ACK}));
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    acknowledge(context);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) throws Exception {
    if (!ackScheduled) {
      ackScheduled = true;
      context.executor().schedule(() -> acknowledge(context), 1, TimeUnit.SECONDS);
    }
    super.channelRead(context, message);
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    int length = in.readableBytes() < Integer.BYTES ? 1 : in.getInt(in.readerIndex());
    if (length < 1 || length > Sizes.LARGE_FRAME) {
      in.skipBytes(in.readableBytes());
      connection.refuse(ResetReason.FRAME_LENGTH);
    } else if (in.readableBytes() < Integer.BYTES + length) {
      connection.received(false, in.readableBytes());
    } else {
      int lane = in.skipBytes(Integer.BYTES).readByte();
      BinaryReader envelope = readEnvelope(in, length - 1);
      connection.received(true, 0);
      if (lane >= 0 && lane < LANES.length) {
        receive(LANES[lane], envelope);
      } else if (lane == MessageStreams.PING && context.channel().isWritable()) {
        context.writeAndFlush(Unpooled.wrappedBuffer(new byte[] {MessageStreams.PONG}));
      }
    }
  }

  private static BinaryReader readEnvelope(ByteBuf in, int length) {
    boolean fits = length <= REUSED_BYTES;
    byte[] array = fits ? REUSED.get() : new byte[length];
    in.readBytes(array, 0, length);
    return fits ? BinaryReader.copyingFrom(array, length) : new BinaryReader(Bytes.adopt(array));
  }

  private void receive(PeerLane lane, BinaryReader envelope) {
    int length = envelope.remaining();
    try {
      PeerEnvelope decoded = PeerEnvelopeCodec.decode(envelope);
      if (traffic.isEmpty()) {
        traffic = receiver.trafficOf(decoded.origin().boot());
      }
      if (traffic.isPresent()) {
        traffic.get().receivedBytes().add(length);
      }
      receiver.receive(lane, decoded);
    } catch (MalformedData malformed) {
      LOG.atDebug()
          .addKeyValue("remote", connection.address())
          .addKeyValue("reason", malformed.getMessage())
          .log("dropped a message");
    }
  }
}
