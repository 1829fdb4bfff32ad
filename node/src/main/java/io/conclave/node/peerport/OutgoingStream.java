package io.conclave.node.peerport;

import io.conclave.base.Bytes;
import io.conclave.base.ShortLists;
import io.conclave.member.peer.Boot;
import io.conclave.member.peer.PeerAddress;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerEnvelopeCodec;
import io.conclave.member.peer.PeerLane;
import io.conclave.metrics.PeerMetrics.Traffic;
import io.conclave.net.transport.EventLoops;
import io.conclave.net.transport.SocketFacts;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Sends messages to one boot of a member over a dedicated connection, which is opened when there is
 * something to send. Thread-safe.
 */
final class OutgoingStream {
  /**
   * Maximum unsent bytes; further messages are dropped. A leader has far less in flight to a
   * follower.
   */
  private static final int UNSENT_BYTES_MAX = 64 << 20;

  private static final int CONNECT_MILLIS = 2000;
  private static final long RETRY_NANOS = 500_000_000L;

  /**
   * Retry delay after a peer was reached but did not accept the stream. Artery serves meanwhile.
   */
  private static final long RETRY_AFTER_REFUSAL_NANOS = 60_000_000_000L;

  /**
   * Maximum time from a send to its acknowledgement. It is generous, because a busy machine can be
   * slow.
   */
  private static final long ACK_TIMEOUT_NANOS = 5_000_000_000L;

  /** Minimum time between two measurements of the round trip. */
  private static final long PING_INTERVAL_NANOS = 900_000_000L;

  /** The first messages on a connection are small, and pass where large packets get lost. */
  private static final long PROVEN_AFTER_NANOS = 3_000_000_000L;

  private final Target target;
  private final Purpose purpose;
  private final EventLoop loop;
  private final AtomicLong nextAttemptNanos = new AtomicLong(System.nanoTime());
  private volatile Optional<Connection> connection = Optional.empty();
  private volatile boolean ended;

  /**
   * The peer that a stream connects to.
   *
   * @param tls the peer TLS configuration, if this member has one
   * @param from the local address to connect from; if empty, the operating system chooses
   * @param traffic the counters for that peer
   */
  record Target(
      String address,
      PeerRoutes routes,
      Boot boot,
      Optional<PeerTls> tls,
      Optional<InetSocketAddress> from,
      Traffic traffic) {}

  /** What a stream carries, and so what it shows about the link. */
  enum Purpose {
    /** Small messages. Its pings measure the round trip. */
    URGENT,
    /** Entries and snapshots. Its acknowledgements show that a transfer moves. */
    LARGE,
    /** Only pings that fill a packet. Where these get lost, they hold up no message. */
    PROBE
  }

  OutgoingStream(Target target, EventLoop loop, Purpose purpose) {
    this.purpose = purpose;
    this.target = target;
    this.loop = loop;
  }

  /** Sends a message, with the contract of {@link io.conclave.member.peer.PeerStreams#send}. */
  boolean send(PeerLane lane, PeerEnvelope envelope) {
    Optional<Connection> to = connection;
    if (to.isPresent()) {
      return to.get().send(lane, envelope);
    }
    connectIfDue();
    return false;
  }

  /** Sends a ping if one is due, and no message. */
  void probe() {
    connection.ifPresentOrElse(Connection::probe, this::connectIfDue);
  }

  /** Whether this stream is connected to another host. */
  boolean leavesHost() {
    return connection.filter(open -> open.leavesHost).isPresent();
  }

  private void connectIfDue() {
    long due = nextAttemptNanos.get();
    long now = System.nanoTime();
    if (now - due >= 0 && nextAttemptNanos.compareAndSet(due, now + RETRY_AFTER_REFUSAL_NANOS)) {
      Thread.ofVirtual().name("peer-stream").start(this::connect); // DNS may take seconds
    }
  }

  /** Closes the stream permanently. */
  void end() {
    ended = true;
    connection.ifPresent(Connection::end);
  }

  private void connect() {
    int colon = target.address().lastIndexOf(':');
    String host = PeerAddress.hostName(target.address().substring(0, colon));
    int port = Integer.parseInt(target.address().substring(colon + 1));
    try {
      Optional<InetAddress> chosen = target.routes().chosenFor(target.address());
      InetAddress address = chosen.isPresent() ? chosen.get() : InetAddress.getByName(host);
      ChannelFuture connecting =
          EventLoops.connecting()
              .group(loop)
              .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
              .option(
                  ChannelOption.WRITE_BUFFER_WATER_MARK,
                  new WriteBufferWaterMark(UNSENT_BYTES_MAX / 2, UNSENT_BYTES_MAX))
              .handler(
                  new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                      target
                          .tls()
                          .ifPresent(
                              tls -> tls.secureOutgoing(channel, target.address(), host, port));
                      channel.pipeline().addLast(new Connection(channel));
                    }
                  })
              .connect(new InetSocketAddress(address, port), target.from().orElse(null));
      connecting.addListener(done -> {
        if (!done.isSuccess()) {
          failedToConnect(RETRY_NANOS);
        }
      });
    } catch (UnknownHostException | RejectedExecutionException notNow) {
      failedToConnect(RETRY_NANOS);
    }
  }

  private void failedToConnect(long retryNanos) {
    if (purpose == Purpose.PROBE && !ended) {
      target.traffic().link().probeEnded(false, 0); // That says nothing about large packets.
    }
    tryAgainIn(retryNanos);
  }

  private void tryAgainIn(long nanos) {
    nextAttemptNanos.set(System.nanoTime() + nanos);
  }

  /**
   * One TCP connection of the stream. The receiver first accepts the stream, and then acknowledges
   * incoming data about once a second. Without acknowledgements, a connection that the network has
   * silently dropped would go unnoticed.
   */
  private final class Connection extends ChannelInboundHandlerAdapter {
    private final Channel channel;
    private final long openedNanos = System.nanoTime();

    /** Frames that wait to be written. Successive sends may come from different threads. */
    private final Queue<ByteBuf> frames = new ConcurrentLinkedQueue<>();

    private final AtomicBoolean queued = new AtomicBoolean();

    /** Time of the first send since the last acknowledgement; 0 if there was none. */
    private final AtomicLong unacknowledgedSinceNanos = new AtomicLong();

    private volatile boolean accepted;

    /** A peer that was paused or cut off has not refused the stream. */
    private volatile boolean timedOut;

    /** The time of the last ping. Used only on the event loop, like {@link #awaitsPong}. */
    private long pingNanos = System.nanoTime() - PING_INTERVAL_NANOS;

    private boolean awaitsPong;

    /** A stream begins with a message, whose lane shows what the stream is for. */
    private boolean hasSentMessage;

    private boolean leavesHost;
    private boolean probesWithLonePacket;
    private volatile long retransmissions;

    Connection(Channel channel) {
      this.channel = channel;
    }

    /** Starts the wait for an acknowledgement, and returns whether the connection takes frames. */
    private boolean beginSend() {
      long now = System.nanoTime() | 1;
      if (!unacknowledgedSinceNanos.compareAndSet(0, now)
          && now - unacknowledgedSinceNanos.get() > ACK_TIMEOUT_NANOS) {
        timeOut();
      }
      return accepted && channel.isActive();
    }

    void probe() {
      if (beginSend()) {
        writeSoon();
      }
    }

    boolean send(PeerLane lane, PeerEnvelope envelope) {
      if (!beginSend()) {
        return false;
      }
      if (channel.isWritable()) {
        List<Bytes> parts = PeerEnvelopeCodec.encodeInParts(envelope);
        int bytes = Math.toIntExact(ShortLists.sum(parts, Bytes::length));
        target.traffic().sentBytes().add(bytes);
        ByteBuf frame = channel.alloc().directBuffer(Integer.BYTES + 1 + bytes);
        frame.writeInt(1 + bytes).writeByte(lane.ordinal());
        for (Bytes part : parts) {
          frame.writeBytes(part.unsafeWholeArray(), part.start(), part.length());
        }
        frames.add(frame);
        if (loop.inEventLoop()) {
          write();
        } else if (queued.compareAndSet(false, true)) {
          writeSoon();
        }
      } else {
        target.traffic().sendFailures().increment();
      }
      return true;
    }

    private void writeSoon() {
      try {
        loop.execute(this::write);
      } catch (RejectedExecutionException ending) {
        write(); // the writes fail, which releases the buffers
      }
    }

    private void write() {
      queued.set(false);
      pingIfDue();
      for (ByteBuf frame = frames.poll(); frame != null; frame = frames.poll()) {
        channel.write(frame, channel.voidPromise());
        hasSentMessage = true;
      }
      channel.flush();
    }

    /** A ping precedes other frames, so it needs neither a timer nor a packet of its own. */
    private void pingIfDue() {
      long now = System.nanoTime();
      if ((hasSentMessage || purpose == Purpose.PROBE)
          && !awaitsPong
          && now - pingNanos >= PING_INTERVAL_NANOS
          && channel.isActive()) {
        awaitsPong = true;
        pingNanos = now;
        int pingPaddingBytes = purpose == Purpose.PROBE ? nextProbeBytes() : 0;
        ByteBuf ping = channel.alloc().directBuffer(Integer.BYTES + 1 + pingPaddingBytes);
        ping.writeInt(1 + pingPaddingBytes)
            .writeByte(MessageStreams.PING)
            .writeZero(pingPaddingBytes);
        channel.write(ping, channel.voidPromise());
        if (purpose == Purpose.PROBE) {
          target.traffic().link().probeBegan();
        }
      }
    }

    private void timeOut() {
      timedOut = true;
      end();
    }

    void end() {
      // The kernel of a paused peer still acknowledges, so TCP repeats nothing then.
      if (purpose == Purpose.PROBE && SocketFacts.retransmissions(channel) > retransmissions) {
        target.traffic().link().probeAbandoned();
      }
      EventLoops.reset(channel);
    }

    /**
     * Alternates between two sizes. Only a burst is sure to fill a packet, but virtual links pass a
     * burst unsplit whatever their MTU, and drop only a lone packet.
     */
    private int nextProbeBytes() {
      probesWithLonePacket = !probesWithLonePacket;
      return probesWithLonePacket
          ? SocketFacts.lonePacketBytes(channel)
          : SocketFacts.packetBytes(channel);
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      leavesHost = SocketFacts.leavesHost(channel);
      if (purpose == Purpose.PROBE) {
        target.traffic().link().probeBegan(); // A handshake of TLS has large packets too.
      }
      connection = Optional.of(this);
      if (ended) {
        end();
        return;
      }
      context.writeAndFlush(
          Unpooled.buffer(MessageStreams.GREETING_BYTES)
              .writeBytes(MessageStreams.MAGIC)
              .writeLong(target.boot().counter())
              .writeLong(target.boot().nonce()));
      loop.schedule(
          () -> {
            if (!accepted) {
              timeOut();
            }
          },
          2 * ACK_TIMEOUT_NANOS,
          TimeUnit.NANOSECONDS);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ByteBuf response = (ByteBuf) message;
      unacknowledgedSinceNanos.set(0);
      if (purpose == Purpose.LARGE && System.nanoTime() - openedNanos > PROVEN_AFTER_NANOS) {
        target.traffic().link().delivered();
      }
      accepted |=
          response.isReadable() && response.getByte(response.readerIndex()) == MessageStreams.ACK;
      if (awaitsPong && response.bytesBefore(MessageStreams.PONG) >= 0) {
        awaitsPong = false;
        recordPong(System.nanoTime() - pingNanos);
      }
      response.release();
      if (!accepted) {
        end();
      }
    }

    private void recordPong(long nanos) {
      target.traffic().roundTripSeconds().accept(nanos / 1e9);
      if (purpose == Purpose.URGENT) {
        target.traffic().link().measured(nanos);
      } else if (purpose == Purpose.PROBE) {
        long before = retransmissions;
        retransmissions = SocketFacts.retransmissions(channel);
        target.traffic().link().probeEnded(retransmissions > before, nanos);
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      if (accepted || timedOut) {
        tryAgainIn(RETRY_NANOS);
      } else {
        failedToConnect(RETRY_AFTER_REFUSAL_NANOS);
      }
      connection = Optional.empty();
      write(); // the writes fail, which releases the buffers
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable broken) {
      context.close();
    }
  }
}
