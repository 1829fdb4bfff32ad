package io.conclave.node.peerport;

import io.conclave.http.transport.EventLoops;
import io.conclave.http.transport.HandshakeTurns;
import io.conclave.node.peerport.PeerPort.Refused;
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
final class PeerConnection extends ChannelInboundHandlerAdapter
    implements Places.Holder, PeerTls.Incoming {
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

  private ByteBuf first = Unpooled.EMPTY_BUFFER;
  private Stage stage = Stage.FIRST_BYTES;
  private boolean ended;
  private boolean refused;

  /** Time at which the last complete frame, or any HTTP data, was received. */
  private volatile long heardNanos = System.nanoTime();

  private volatile boolean framed;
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
                    refuse(Refused.SILENT);
                  }
                },
                nanos,
                TimeUnit.NANOSECONDS);
    channel.closeFuture().addListener(_ -> due.cancel(false)); // so the buffers can be freed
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
  public long heardNanos() {
    return heardNanos;
  }

  @Override
  public boolean hasSpoken() {
    return framed;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (stage == Stage.MEMBER || stage == Stage.HTTP) {
      if (stage == Stage.HTTP) {
        heardNanos = System.nanoTime();
      }
      context.fireChannelRead(message);
      return;
    }
    ByteBuf more = (ByteBuf) message;
    if (refused || first.readableBytes() > KEPT_BYTES_MAX) {
      more.release(); // the TLS handler still delivers its buffered data
      reset();
      return;
    }
    first = Unpooled.copiedBuffer(first, more); // a few bytes, or one TLS record
    more.release();
    if (first.isReadable() && stage == Stage.FIRST_BYTES) {
      decide();
    }
  }

  private void decide() {
    byte begins = first.getByte(first.readerIndex());
    if (tls) {
      decideTls(begins);
    } else if (begins != ARTERY[0] && !secured) {
      serve(port.targets().http());
    } else if (first.readableBytes() >= ARTERY.length) {
      byte[] magic = ByteBufUtil.getBytes(first, first.readerIndex(), ARTERY.length);
      if (Arrays.equals(magic, MessageStreams.MAGIC)) {
        decideMessages();
      } else if (Arrays.equals(magic, ARTERY) && !secured) {
        asMember(() -> spliceToArtery(Optional.of(new FrameGuard(port.limits().frames()))));
      } else {
        refuse(Refused.WRONG_MAGIC);
      }
    } else if (begins != ARTERY[0]) {
      refuse(Refused.WRONG_MAGIC);
    }
  }

  private void decideMessages() {
    if (first.readableBytes() < MessageStreams.GREETING_BYTES) {
      return;
    }
    first.skipBytes(MessageStreams.MAGIC.length);
    if (port.targets().messages().isFor(first.readLong(), first.readLong())) {
      asMember(this::receiveMessages);
    } else {
      refuse(Refused.UNKNOWN_STREAM);
    }
  }

  /**
   * Routes by the ClientHello. Input that is not TLS goes to the HTTPS server, which reports the
   * error.
   */
  private void decideTls(byte begins) {
    PeerPort.Secured to = port.targets().secured().orElseThrow();
    if (begins != TLS_HANDSHAKE) {
      serve(to.https());
      return;
    }
    if (first.readableBytes() < TLS_HEADER_BYTES) {
      return;
    }
    int length = first.getUnsignedShort(first.readerIndex() + TLS_HEADER_BYTES - Short.BYTES);
    if (length > TLS_RECORD_BYTES_MAX) {
      refuse(Refused.WRONG_MAGIC);
    } else if (first.readableBytes() >= TLS_HEADER_BYTES + length) {
      byte[] hello = ByteBufUtil.getBytes(first, first.readerIndex(), TLS_HEADER_BYTES + length);
      if (PeerTls.isFor(MessageStreams.PROTOCOL, hello)) {
        tls = false;
        secured = true;
        HandshakeTurns.secure(channel, to.tls().serverHandler());
        passThrough();
      } else if (PeerTls.isFor(PeerTls.PROTOCOL, hello)) {
        to.tls().expect(hello, this);
        channel.closeFuture().addListener(_ -> to.tls().forget(hello));
        asMember(() -> spliceToArtery(Optional.empty()));
      } else {
        serve(to.https());
      }
    }
  }

  private void serve(Consumer<Channel> server) {
    stage = Stage.HTTP;
    server.accept(channel);
    passThrough();
  }

  private void asMember(Runnable then) {
    stage = Stage.MEMBER;
    heardNanos = System.nanoTime();
    if (port.tryArtery(this)) {
      channel.closeFuture().addListener(_ -> port.arteryEnded(this, remote));
      then.run();
    } else {
      refuse(Refused.TOO_MANY_CONNECTIONS);
    }
  }

  private void receiveMessages() {
    channel.pipeline().addLast(new IncomingStream(this, port.targets().messages()));
    passOn();
  }

  /**
   * Connects to Artery and forwards this connection to it. The first frame has a deadline: a peer
   * connects only when it has a message and sends it at once, but a non-member may send nothing.
   */
  private void spliceToArtery(Optional<FrameGuard> guard) {
    resetIf(() -> !framed, port.limits().silence().toNanos());
    channel.config().setAutoRead(false);
    stage = Stage.CONNECTING;
    ChannelFutureListener begin =
        connected -> {
          if (!connected.isSuccess()) {
            refuse(Refused.NO_TARGET);
          } else if (channel.isOpen()) {
            channel.pipeline().addLast(new ArterySplice(this, connected.channel(), guard));
            stage = Stage.MEMBER;
            passOn();
            if (ended) {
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
        .handler(new ArterySplice.Back(channel))
        .connect(port.targets().artery())
        .addListener(begin);
  }

  /** Delivers the buffered bytes to the handlers after this one in the pipeline. */
  private void passOn() {
    channel.pipeline().context(this).fireChannelRead(taken());
  }

  /** Delivers the buffered bytes to the head of the pipeline, where a TLS handler may now be. */
  private void passThrough() {
    channel.pipeline().fireChannelRead(taken());
  }

  private ByteBuf taken() {
    ByteBuf all = first;
    first = Unpooled.EMPTY_BUFFER;
    return all;
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (secured && event instanceof SslHandshakeCompletionEvent greeted) {
      try {
        if (!greeted.isSuccess()) {
          throw new SSLException(greeted.cause());
        }
        PeerTls.checkMember(channel.pipeline().get(SslHandler.class).engine().getSession());
      } catch (SSLException untrusted) {
        failed(Refused.TLS, String.valueOf(untrusted.getMessage()));
        refused = true;
        reset();
      }
    } else if (event instanceof ChannelInputShutdownEvent && stage == Stage.CONNECTING) {
      ended = true;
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
  void refuse(Refused why) {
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

  @Override
  public void received(boolean wholeFrame, long unfinishedBytes) {
    if (wholeFrame) {
      heardNanos = System.nanoTime();
      framed = true;
    }
    if (unfinishedBytes != unfinished) {
      unfinished = unfinishedBytes;
      port.unfinished(this, unfinishedBytes);
    }
  }

  /**
   * Only counts the failure. The TLS layer still has to send its alert, and then closes the
   * connection.
   */
  @Override
  public void failed(Refused why, String reason) {
    port.countTls(remote, why, reason);
  }
}
