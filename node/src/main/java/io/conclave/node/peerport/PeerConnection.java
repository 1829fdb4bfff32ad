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
 * One connection that {@link PeerPort} accepted: decides by its first bytes whom it is for, and
 * keeps its place from then on. Runs on the event loop of the connection; what others call is
 * marked.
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

  /** Until somebody takes them. */
  private static final int KEPT_BYTES_MAX = 64 << 10;

  private enum Stage {
    FIRST_BYTES,
    /** Artery is not there yet. At the end Netty reads all that has come, unasked. */
    CONNECTING,
    MEMBER,
    HTTP
  }

  private final PeerPort port;
  private final Channel channel;
  private final InetSocketAddress remote;

  /** What comes next is the ClientHello. */
  private boolean tls;

  /** TLS is in front, for a member. */
  private boolean secured;

  private ByteBuf first = Unpooled.EMPTY_BUFFER;
  private Stage stage = Stage.FIRST_BYTES;
  private boolean ended;
  private boolean refused;

  /** When a whole frame came last, or any bytes of HTTP. */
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
    channel.closeFuture().addListener(_ -> due.cancel(false)); // or it would keep what was read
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
      more.release(); // TLS goes on with what it has
      reset();
      return;
    }
    first = Unpooled.copiedBuffer(first, more); // a few bytes, or one record of TLS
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

  /** What is no TLS goes to HTTPS, which says so. */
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

  /** A peer connects when it has a message, and sends that at once; a stranger may send nothing. */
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

  /** To whoever is behind this in the pipeline now. */
  private void passOn() {
    channel.pipeline().context(this).fireChannelRead(taken());
  }

  /** To all who are in the pipeline now: TLS may be in front. */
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

  /** No member has so much to hear: somebody asks and does not read. */
  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (stage != Stage.HTTP && !channel.isWritable()) {
      reset();
    }
    context.fireChannelWritabilityChanged();
  }

  /** Counts why and resets the connection, so that whoever sees the reset sees the count. */
  void refuse(Refused why) {
    refused = true;
    try {
      port.count(remote, why);
    } finally {
      reset();
    }
  }

  /** Any thread: ends the connection so that the other side notices at once. */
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

  /** Whoever decrypts still has to tell the other side, and ends the connection then. */
  @Override
  public void failed(Refused why, String reason) {
    port.countTls(remote, why, reason);
  }
}
