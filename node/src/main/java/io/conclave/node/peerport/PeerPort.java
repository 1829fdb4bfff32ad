package io.conclave.node.peerport;

import io.conclave.log.LogInterval;
import io.conclave.member.peer.Boot;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerLane;
import io.conclave.metrics.PeerMetrics.Traffic;
import io.conclave.net.transport.EventLoops;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens on the peer URLs, and serves three protocols on each: HTTP, {@link MessageStreams} and
 * Artery. The first bytes of a connection select the protocol (no HTTP method begins like the other
 * two). Artery listens on a loopback port, and its connections are forwarded there through a {@link
 * FrameGuard}. On an {@code https} URL all three use TLS and the ClientHello selects the protocol;
 * Artery terminates its own TLS. Refused connections are reset and counted.
 *
 * <p>Membership is verified only behind this port, so anyone can connect, but must not be able to
 * lock members out. Therefore HTTP and connections of unknown protocol do not use the slots of
 * member connections. When slots or memory run out, the address that holds the most is evicted.
 */
public final class PeerPort implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerPort.class);
  private static final int BACKLOG = 1024;

  private final Targets targets;
  private final Limits limits;
  private final Events events;
  private final List<Channel> listeners = new ArrayList<>();
  private final Set<PeerConnection> open = ConcurrentHashMap.newKeySet();
  private final ConnectionSlots<PeerConnection> memberSlots;

  /** Slots for HTTP connections, and for connections whose protocol is not known yet. */
  private final ConnectionSlots<PeerConnection> otherSlots;

  private final Map<ResetReason, LongAdder> refused =
      Stream.of(ResetReason.values())
          .collect(Collectors.toUnmodifiableMap(Function.identity(), why -> new LongAdder()));
  private final LogInterval tlsFailures = new LogInterval(Duration.ofMinutes(1));
  private volatile boolean closed;

  /** One peer URL of this member. */
  public record Listen(InetSocketAddress address, boolean tls) {}

  /**
   * The handlers to which accepted connections are passed.
   *
   * @param artery Artery's address on loopback
   * @param http takes over an HTTP connection, and then receives all bytes read so far
   * @param secured present if a peer URL is {@code https}
   */
  public record Targets(
      InetSocketAddress artery,
      Consumer<Channel> http,
      Messages messages,
      Optional<Secured> secured) {}

  /** Receives the messages of other members. Called on event loops. */
  public interface Messages {
    /** Whether these are the counter and the nonce of the receiver's boot. */
    boolean isFor(long counter, long nonce);

    void receive(PeerLane lane, PeerEnvelope envelope);

    /** Returns the counters for the member with this boot; empty before its handshake. */
    default Optional<Traffic> trafficOf(Boot sender) {
      return Optional.empty();
    }
  }

  /**
   * The handlers for connections to an {@code https} URL.
   *
   * @param tls the TLS configuration for connections between members
   */
  public record Secured(Consumer<Channel> https, PeerTls tls) {}

  /**
   * The resource limits and timeouts of the port.
   *
   * @param httpConnectionsMax maximum open HTTP connections, including those of unknown protocol
   * @param memberConnectionsMax maximum open member connections (Artery and message streams); each
   *     peer needs five
   * @param firstBytes time within which a new connection must show its protocol
   * @param silence time within which an Artery connection must send its first frame; also the idle
   *     time after which a member connection may be evicted
   * @param frames the frame sizes that Artery is configured for
   * @param unfinishedBytesMax budget for incomplete frames, which are buffered in memory
   */
  public record Limits(
      int httpConnectionsMax,
      int memberConnectionsMax,
      Duration firstBytes,
      Duration silence,
      FrameGuard.Limits frames,
      long unfinishedBytesMax) {}

  /** Why a connection was reset. */
  public enum ResetReason {
    TOO_MANY_CONNECTIONS,
    /** The first bytes, or the first frame, did not arrive in time. */
    SILENT,
    /** The first bytes began like a member protocol or TLS, but did not continue that way. */
    WRONG_MAGIC,
    /** The TLS handshake failed, or the certificate is not that of a member. */
    TLS,
    /** The connection named an unknown Artery stream, or another boot of this member. */
    UNKNOWN_STREAM,
    /** A frame claims no bytes, a negative number, or more than its stream allows. */
    FRAME_LENGTH,
    /** The connection was evicted to free its slot for a new one. */
    GAVE_WAY,
    /** The budget for incomplete frames was exceeded, and this address held the largest share. */
    UNFINISHED_FRAMES,
    /** The connection to Artery's loopback port failed. */
    NO_TARGET
  }

  /** Listener for connection events. Called on an event loop, so it must return quickly. */
  public interface Events {
    /** Reports that an admitted member connection has closed, for any reason. */
    void memberConnectionClosed(InetSocketAddress remote);

    void refused(InetSocketAddress remote, ResetReason why);
  }

  private PeerPort(Targets targets, Limits limits, Events events, LongSupplier nanoTime) {
    this.targets = targets;
    this.limits = limits;
    this.events = events;
    this.memberSlots =
        new ConnectionSlots<>(
            limits.memberConnectionsMax(), limits.silence(), limits.unfinishedBytesMax(), nanoTime);
    this.otherSlots =
        new ConnectionSlots<>(limits.httpConnectionsMax(), Duration.ZERO, 0, nanoTime);
  }

  /**
   * Listens on all addresses, or on none. Must not be called on an event loop.
   *
   * @throws AddressUnavailable for the first address that cannot be bound
   */
  public static PeerPort open(
      EventLoops loops, List<Listen> urls, Targets targets, Limits limits, Events events)
      throws AddressUnavailable {
    return open(loops, urls, targets, limits, events, System::nanoTime);
  }

  /**
   * Opens the port with a custom clock for {@link Limits#silence}, which may run ahead of the
   * system's.
   */
  static PeerPort open(
      EventLoops loops,
      List<Listen> urls,
      Targets targets,
      Limits limits,
      Events events,
      LongSupplier nanoTime)
      throws AddressUnavailable {
    PeerPort port = new PeerPort(targets, limits, events, nanoTime);
    try {
      for (Listen url : urls) {
        InetSocketAddress address = url.address();
        Consumer<Channel> admit = channel -> port.admit(channel, url.tls());
        // TLS handshakes of non-members are slow, so they must not all run on the event loop that
        // handles heartbeats.
        port.listeners.add(
            url.tls()
                ? listen(loops, address, BACKLOG, admit)
                : await(address, loops.listenOnFirst(address, BACKLOG, admit)));
      }
    } catch (AddressUnavailable unavailable) {
      port.close();
      throw unavailable;
    }
    return port;
  }

  /**
   * Calls {@link EventLoops#listen} and waits for the result. Must not be called on an event loop.
   */
  public static Channel listen(
      EventLoops loops, InetSocketAddress address, int backlog, Consumer<Channel> accepted)
      throws AddressUnavailable {
    return await(address, loops.listen(address, backlog, accepted));
  }

  private static Channel await(InetSocketAddress address, CompletionStage<Channel> listening)
      throws AddressUnavailable {
    try {
      return listening.toCompletableFuture().join();
    } catch (CompletionException failed) {
      Throwable problem = failed.getCause();
      throw new AddressUnavailable(address, new IOException(problem.getMessage(), problem));
    }
  }

  /**
   * Returns the bound addresses in the order of the URLs, with port 0 replaced by the actual port.
   */
  List<InetSocketAddress> addresses() {
    return listeners.stream().map(listener -> (InetSocketAddress) listener.localAddress()).toList();
  }

  /** How many connections were reset for this reason since the port opened. */
  public long refused(ResetReason why) {
    return refused.get(why).sum();
  }

  public int connections() {
    return open.size();
  }

  public int arteryConnections() {
    return memberSlots.usedSlots();
  }

  /** Returns the number of bytes currently buffered for incomplete frames. */
  public long unfinishedBytes() {
    return memberSlots.unfinishedBytes();
  }

  /** Stops listening and resets every connection. Not to be called on an event loop. */
  @Override
  public void close() {
    closed = true;
    EventLoops.close(listeners).toCompletableFuture().join();
    open.forEach(PeerConnection::reset);
  }

  private void admit(Channel channel, boolean tls) {
    if (channel.remoteAddress() == null) { // the client has already disconnected
      channel.close();
      return;
    }
    PeerConnection connection = new PeerConnection(this, channel, tls);
    if (!reserve(otherSlots, connection)) {
      connection.refuse(ResetReason.TOO_MANY_CONNECTIONS);
      return;
    }
    open.add(connection);
    channel
        .closeFuture()
        .addListener(future -> {
          open.remove(connection);
          otherSlots.release(connection);
        });
    if (closed) {
      connection.reset();
    }
    connection.start();
  }

  Targets targets() {
    return targets;
  }

  Limits limits() {
    return limits;
  }

  /**
   * Tries to reserve a slot for a member connection. On success, {@link #releaseMemberSlot} must
   * follow.
   */
  boolean tryReserveMemberSlot(PeerConnection newcomer) {
    boolean admitted = reserve(memberSlots, newcomer);
    if (admitted) {
      otherSlots.release(newcomer);
    }
    return admitted;
  }

  private boolean reserve(ConnectionSlots<PeerConnection> slots, PeerConnection newcomer) {
    ConnectionSlots.Outcome<PeerConnection> outcome = slots.reserve(newcomer);
    outcome.evicted().ifPresent(evicted -> evict(evicted, ResetReason.GAVE_WAY));
    return outcome.admitted();
  }

  /**
   * Charges a connection's incomplete frame to the budget. This may evict any connection, including
   * this one.
   */
  void recordUnfinished(PeerConnection connection, long bytes) {
    memberSlots
        .unfinished(connection, bytes)
        .ifPresent(evicted -> evict(evicted, ResetReason.UNFINISHED_FRAMES));
  }

  private void evict(PeerConnection connection, ResetReason why) {
    refused.get(why).increment();
    connection.reset();
  }

  void releaseMemberSlot(PeerConnection connection, InetSocketAddress remote) {
    memberSlots.release(connection);
    if (!closed) {
      events.memberConnectionClosed(remote);
    }
  }

  void count(InetSocketAddress remote, ResetReason why) {
    refused.get(why).increment();
    events.refused(remote, why);
  }

  /** Counts every TLS failure, and logs at most one a minute, with the total so far. */
  void countTls(InetSocketAddress remote, ResetReason why, String reason) {
    count(remote, why);
    if (tlsFailures.isDue()) {
      LOG.atWarn()
          .addKeyValue("remote", remote)
          .addKeyValue("reason", reason)
          .addKeyValue("refused", refused(why))
          .log("refused a peer");
    }
  }
}
