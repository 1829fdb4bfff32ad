package io.conclave.net.wire;

import io.conclave.base.Bytes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the frames of a {@link WebSocket} with Netty's decoder and joins them into messages, within
 * the budget of request bodies. It stands in front of the {@link HttpConnection}, which receives no
 * bytes until this reader is stopped. Runs on the event loop of the connection.
 */
final class WebSocketReader extends WebSocket13FrameDecoder {
  private static final WebSocketCloseStatus OVER_BUDGET =
      new WebSocketCloseStatus(WebSocketCloseStatus.TRY_AGAIN_LATER.code(), "too many requests");

  private final WebSocket socket;
  private final Channel channel;
  private final int messageBytesMax;
  private final TransferBudget.Reservation reservation;

  /** The fragments of the message that is not complete yet. */
  private ByteBuf message = Unpooled.buffer(0);

  private boolean paused;
  private boolean stopped;

  WebSocketReader(WebSocket socket, Channel channel, TransferBudget budget, int messageBytesMax) {
    super(
        WebSocketDecoderConfig.newBuilder()
            .maxFramePayloadLength(messageBytesMax)
            .closeOnProtocolViolation(false)
            .build());
    this.socket = socket;
    this.channel = channel;
    this.messageBytesMax = messageBytesMax;
    this.reservation = budget.newReservation(channel::close);
    setCumulator(WebSocketReader::cumulateOnHeap);
  }

  /**
   * Accumulates partial frames on the heap, because the budget is a share of the heap and Netty
   * would keep them outside it.
   */
  private static ByteBuf cumulateOnHeap(ByteBufAllocator unused, ByteBuf held, ByteBuf more) {
    ByteBuf all = held.isReadable() ? held.discardReadBytes() : Unpooled.buffer(0);
    all.writeBytes(more);
    more.release();
    return all;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) throws Exception {
    reservation.recordProgress(((ByteBuf) bytes).readableBytes());
    // One read for each loop iteration, so that a flood of requests delays no other connection.
    channel.config().setAutoRead(false);
    channel.eventLoop().execute(this::readOn);
    super.channelRead(context, bytes);
    if (!stopped && !reservation.hold(internalBuffer().capacity() + message.capacity(), true)) {
      socket.closeWith(OVER_BUDGET);
    }
  }

  /**
   * Does nothing, because Netty's decoder would request more bytes even while reading is paused.
   */
  @Override
  public void channelReadComplete(ChannelHandlerContext context) {}

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> unused)
      throws Exception {
    List<Object> frames = new ArrayList<>(1);
    try {
      super.decode(context, in, frames);
    } catch (CorruptedWebSocketFrameException violation) {
      boolean isTooBig = violation.closeStatus().equals(WebSocketCloseStatus.MESSAGE_TOO_BIG);
      socket.closeWith(isTooBig ? tooBig() : violation.closeStatus());
    }
    for (Object decoded : frames) {
      WebSocketFrame frame = (WebSocketFrame) decoded;
      try {
        receive(frame);
      } finally {
        frame.release();
      }
    }
  }

  private void receive(WebSocketFrame frame) {
    switch (frame) {
      case PingWebSocketFrame ping -> socket.pong(ByteBufUtil.getBytes(ping.content()));
      case PongWebSocketFrame unsolicited -> {}
      case CloseWebSocketFrame close -> socket.closeWith(WebSocketCloseStatus.NORMAL_CLOSURE);
      default -> receiveData(frame.content(), frame.isFinalFragment());
    }
  }

  private void receiveData(ByteBuf fragment, boolean isLast) {
    int length = message.readableBytes() + fragment.readableBytes();
    if (length > messageBytesMax) {
      socket.closeWith(tooBig());
    } else if (!reservation.hold(length, !isLast)) {
      socket.closeWith(OVER_BUDGET);
    } else {
      message.writeBytes(fragment);
      if (isLast) {
        Bytes whole = Bytes.adopt(ByteBufUtil.getBytes(message));
        message = Unpooled.buffer(0);
        socket.receive(whole);
      }
    }
  }

  private WebSocketCloseStatus tooBig() {
    return new WebSocketCloseStatus(
        WebSocketCloseStatus.MESSAGE_TOO_BIG.code(),
        "the message is larger than %d bytes".formatted(messageBytesMax));
  }

  /** Pauses or resumes reading. Reading is paused while the client does not read its responses. */
  void pause(boolean pauses) {
    boolean resumes = paused && !pauses;
    paused = pauses;
    if (resumes) {
      channel.eventLoop().execute(this::readOn);
    }
  }

  private void readOn() {
    if (!paused && !stopped) {
      channel.config().setAutoRead(true);
    }
  }

  /** Discards what has arrived, and leaves what follows to the connection, which discards it. */
  void stop() {
    if (!stopped) {
      stopped = true;
      internalBuffer().skipBytes(actualReadableBytes());
      message = Unpooled.EMPTY_BUFFER;
      reservation.release();
      if (channel.pipeline().context(this) != null) {
        channel.pipeline().remove(this);
      }
    }
  }
}
