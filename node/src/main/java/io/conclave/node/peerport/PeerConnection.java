package io.conclave.node.peerport;

import io.conclave.net.tls.HandshakeFailure;
import io.conclave.net.transport.EventLoops;
import io.conclave.node.peerport.PeerPort.ResetReason;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection accepted by {@link PeerPort}. Detects the protocol from the first bytes, hands the
 * connection to HTTP, {@link IncomingStream} or Artery, and holds its connection slot.
 *
 * <p>Runs on the connection's event loop. Methods that other threads may call say so.
 */
final class PeerConnection extends ChannelInboundHandlerAdapter implements ConnectionSlots.Holder {
  private static final Logger LOG = LoggerFactory.getLogger(PeerConnection.class);

  /** The first bytes of our Artery connections; must equal the setting {@code tcp-magic}. */
  private static final byte[] ARTERY = {1, 'c', 'v', '1'};

  /** A TLS record begins with its type, its version and its length. */
  private static final byte TLS_HANDSHAKE = 22;

  private static final int TLS_HEADER_BYTES = 5;
  private static final int TLS_RECORD_BYTES_MAX = 16 << 10;

  /** Limit on the bytes that are buffered until a protocol handler takes over. */
  private static final int KEPT_BYTES_MAX = 64 << 10;

  private enum Stage {
    FIRST_BYTES,
    /**
     * The connection to Artery is being opened. At end of input, Netty delivers all pending bytes
     * even though reading is paused.
     */
    CONNECTING,
    MEMBER,
    HTTP
  }

  private final PeerPort port;
  private final Channel channel;
  private final InetSocketAddress remote;

  /** Whether the next bytes are expected to be a TLS ClientHello. */
  private boolean tls;

  /** Whether a TLS handler for a member's message stream is ahead of this one in the pipeline. */
  private boolean secured;

  private ByteBuf buffered = Unpooled.EMPTY_BUFFER;
  private Stage stage = Stage.FIRST_BYTES;
  private boolean inputEnded;
  private boolean refused;

  /** Time at which the last complete frame, or any HTTP data, was received. */
  private volatile long lastReceivedNanos = System.nanoTime();

  private volatile boolean frameReceived;
  private long unfinished;

  PeerConnection(PeerPort port, Channel channel, boolean tls) {
    this.port = port;
    this.channel = channel;
    this.tls = tls;
    this.remote = (InetSocketAddress) channel.remoteAddress();
    resetIf(() -> stage == Stage.FIRST_BYTES, port.limits().firstBytes().toNanos());
  }

  private void resetIf(BooleanSupplier silent, long nanos) {
    Future<?> due =
        channel
            .eventLoop()
            .schedule(
                () -> {
                  if (silent.getAsBoolean()) {
                    refuse(ResetReason.SILENT);
                  }
                },
                nanos,
                TimeUnit.NANOSECONDS);
    channel.closeFuture().addListener(future -> due.cancel(false)); // so the buffers can be freed
  }

  void start() {
    channel.pipeline().addLast(this);
    channel.config().setAutoRead(true);
  }

  @Override
  public InetAddress address() {
    return remote.getAddress();
  }

  @Override
  public long lastReceivedNanos() {
    return lastReceivedNanos;
  }

  @Override
  public boolean hasSentFrame() {
    return frameReceived;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (stage == Stage.MEMBER || stage == Stage.HTTP) {
      if (stage == Stage.HTTP) {
        lastReceivedNanos = System.nanoTime();
      }
      context.fireChannelRead(message);
      return;
    }
    ByteBuf more = (ByteBuf) message;
    if (refused || buffered.readableBytes() > KEPT_BYTES_MAX) {
      more.release(); // the TLS handler still delivers its buffered data
      reset();
      return;
    }
    buffered = Unpooled.copiedBuffer(buffered, more); // a few bytes, or one TLS record
    more.release();
    if (buffered.isReadable() && stage == Stage.FIRST_BYTES) {
      detectProtocol();
    }
  }

  private void detectProtocol() {
    byte firstByte = buffered.getByte(buffered.readerIndex());
    if (tls) {
      detectTlsProtocol(firstByte);
    } else if (firstByte != ARTERY[0] && !secured) {
      serve(port.targets().http());
    } else if (buffered.readableBytes() >= ARTERY.length) {
      byte[] magic = ByteBufUtil.getBytes(buffered, buffered.readerIndex(), ARTERY.length);
      if (Arrays.equals(magic, MessageStreams.MAGIC)) {
        checkStreamGreeting();
      } else if (Arrays.equals(magic, ARTERY) && !secured) {
        admitAsMember(() -> spliceToArtery(Optional.of(new FrameGuard(port.limits().frames()))));
      } else {
        refuse(ResetReason.WRONG_MAGIC);
      }
    } else if (firstByte != ARTERY[0]) {
      refuse(ResetReason.WRONG_MAGIC);
    }
  }

  private void checkStreamGreeting() {
    if (buffered.readableBytes() < MessageStreams.GREETING_BYTES) {
      return;
    }
    buffered.skipBytes(MessageStreams.MAGIC.length);
    if (port.targets().messages().isFor(buffered.readLong(), buffered.readLong())) {
      admitAsMember(this::receiveMessages);
    } else {
      refuse(ResetReason.UNKNOWN_STREAM);
    }
  }

  /**
   * Routes by the ClientHello. Input that is not TLS goes to the HTTPS server, which reports the
   * error.
   */
  private void detectTlsProtocol(byte firstByte) {
    PeerPort.Secured to = port.targets().secured().orElseThrow();
    if (firstByte != TLS_HANDSHAKE) {
      serveHttps(to);
      return;
    }
    if (buffered.readableBytes() < TLS_HEADER_BYTES) {
      return;
    }
    int length = buffered.getUnsignedShort(buffered.readerIndex() + TLS_HEADER_BYTES - Short.BYTES);
    if (length > TLS_RECORD_BYTES_MAX) {
      refuse(ResetReason.WRONG_MAGIC);
    } else if (buffered.readableBytes() >= TLS_HEADER_BYTES + length) {
      byte[] hello =
          ByteBufUtil.getBytes(buffered, buffered.readerIndex(), TLS_HEADER_BYTES + length);
      if (PeerTls.offersProtocol(MessageStreams.PROTOCOL, hello)) {
        tls = false;
        secured = true;
        addAddressGate(to);
        to.tls().secureIncoming(channel);
        deliverToHead();
      } else if (PeerTls.offersProtocol(PeerTls.PROTOCOL, hello)) {
        to.tls().expect(hello, this);
        channel.closeFuture().addListener(future -> to.tls().forget(hello));
        admitAsMember(() -> spliceToArtery(Optional.empty()));
      } else {
        serveHttps(to);
      }
    }
  }

  private void serveHttps(PeerPort.Secured to) {
    addAddressGate(to);
    serve(to.https());
  }

  /** Must be called before the TLS handler is added, which then precedes the gate. */
  private void addAddressGate(PeerPort.Secured to) {
    AddressCheck check = to.tls().addressCheck();
    if (check.isOn()) {
      channel.pipeline().addFirst(new AddressGate(check, this));
    }
  }

  private void serve(Consumer<Channel> server) {
    stage = Stage.HTTP;
    server.accept(channel);
    deliverToHead();
  }

  private void admitAsMember(Runnable then) {
    stage = Stage.MEMBER;
    lastReceivedNanos = System.nanoTime();
    if (port.tryReserveMemberSlot(this)) {
      channel.closeFuture().addListener(future -> port.releaseMemberSlot(this, remote));
      then.run();
    } else {
      refuse(ResetReason.TOO_MANY_CONNECTIONS);
    }
  }

  private void receiveMessages() {
    EventLoops.enlargeReads(channel);
    channel.pipeline().addLast(new IncomingStream(this, port.targets().messages()));
    deliverToNext();
  }

  /**
   * Connects to Artery and forwards this connection to it. The first frame has a deadline: a peer
   * connects only when it has a message and sends it at once, but a non-member may send nothing.
   */
  private void spliceToArtery(Optional<FrameGuard> guard) {
    resetIf(() -> !frameReceived, port.limits().silence().toNanos());
    channel.config().setAutoRead(false);
    stage = Stage.CONNECTING;
    ChannelFutureListener begin =
        connected -> {
          if (!connected.isSuccess()) {
            refuse(ResetReason.NO_TARGET);
          } else if (channel.isOpen()) {
            channel.pipeline().addLast(new ArterySplice(this, connected.channel(), guard));
            stage = Stage.MEMBER;
            deliverToNext();
            if (inputEnded) {
              channel.close();
            } else {
              channel.config().setAutoRead(true);
            }
          } else {
            connected.channel().close();
          }
        };
    EventLoops.connecting()
        .group(channel.eventLoop())
        .handler(new ArterySplice.LoopbackHandler(channel))
        .connect(port.targets().artery())
        .addListener(begin);
  }

  /** Delivers the buffered bytes to the handlers after this one in the pipeline. */
  private void deliverToNext() {
    channel.pipeline().context(this).fireChannelRead(takeBuffered());
  }

  /** Delivers the buffered bytes to the head of the pipeline, where a TLS handler may now be. */
  private void deliverToHead() {
    channel.pipeline().fireChannelRead(takeBuffered());
  }

  private ByteBuf takeBuffered() {
    ByteBuf all = buffered;
    buffered = Unpooled.EMPTY_BUFFER;
    return all;
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (secured && event instanceof SslHandshakeCompletionEvent handshake) {
      try {
        if (!handshake.isSuccess()) {
          throw new SSLException(handshake.cause());
        }
        port.targets()
            .secured()
            .orElseThrow()
            .tls()
            .checkMember(channel.pipeline().get(SslHandler.class).engine().getSession());
      } catch (SSLException untrusted) {
        failed(ResetReason.TLS, HandshakeFailure.reason(untrusted));
        refused = true;
        reset();
      }
    } else if (event instanceof ChannelInputShutdownEvent && stage == Stage.CONNECTING) {
      inputEnded = true;
    } else if (event instanceof ChannelInputShutdownEvent && stage != Stage.HTTP) {
      channel.close();
    }
    context.fireUserEventTriggered(event);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
    if (stage == Stage.HTTP) {
      context.fireExceptionCaught(failure);
      return;
    }
    if (!(failure instanceof IOException || failure instanceof DecoderException)) {
      LOG.atWarn()
          .addKeyValue("remote", remote)
          .setCause(failure)
          .log("a peer's connection failed");
    }
    reset();
  }

  /**
   * Resets a member connection whose output backs up. A real member is never sent that much, so the
   * remote side is provoking output without reading it.
   */
  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (stage != Stage.HTTP && !channel.isWritable()) {
      reset();
    }
    context.fireChannelWritabilityChanged();
  }

  /**
   * Counts the reason and then resets the connection, so the count is visible once the reset is.
   */
  void refuse(ResetReason why) {
    refused = true;
    try {
      port.count(remote, why);
    } finally {
      reset();
    }
  }

  /** Resets the connection, so that the remote side notices at once. Any thread may call this. */
  void reset() {
    EventLoops.reset(channel);
  }

  /**
   * Reports that the admitted peer has sent data. With TLS, Artery's threads call this.
   *
   * @param wholeFrame whether the data completed a frame
   * @param unfinishedBytes bytes of an incomplete frame that are now buffered
   */
  void received(boolean wholeFrame, long unfinishedBytes) {
    if (wholeFrame) {
      lastReceivedNanos = System.nanoTime();
      frameReceived = true;
    }
    if (unfinishedBytes != unfinished) {
      unfinished = unfinishedBytes;
      port.recordUnfinished(this, unfinishedBytes);
    }
  }

  /**
   * Only counts the failure. The TLS layer still has to send its alert, and then closes the
   * connection. Any thread may call this.
   */
  void failed(ResetReason why, String reason) {
    port.countTls(remote, why, reason);
  }
}
