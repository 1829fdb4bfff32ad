package io.conclave.node.peerport;

import io.conclave.http.transport.EventLoops;
import io.conclave.log.LogInterval;
import io.conclave.raft.peer.PeerEnvelope;
import io.conclave.raft.peer.PeerLane;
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
 * Listens on the peer URLs for HTTP, for messages of members, and for Artery: the first bytes of a
 * connection tell which (no HTTP method begins with those of members). Artery has a port on
 * loopback, to which its connections are passed on, behind a {@link FrameGuard}. At an {@code
 * https} URL all three speak TLS, and the ClientHello tells them apart; Artery's ends behind this
 * port. Whatever is refused is reset and counted.
 *
 * <p>Who is a member shows only behind this port. So strangers may do here what they like, short of
 * keeping a member out: HTTP and what has not shown its protocol yet take none of Artery's places,
 * and where places or memory run out, the address with most of them gives way.
 */
public final class PeerPort implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerPort.class);
  private static final int BACKLOG = 1024;

  private final Targets targets;
  private final Limits limits;
  private final Events events;
  private final List<Channel> listeners = new ArrayList<>();
  private final Set<PeerConnection> open = ConcurrentHashMap.newKeySet();
  private final Places<PeerConnection> arteryPlaces;

  /** For HTTP, and for a connection that has not shown its protocol. */
  private final Places<PeerConnection> otherPlaces;

  private final Map<Refused, LongAdder> refused =
      Stream.of(Refused.values())
          .collect(Collectors.toUnmodifiableMap(Function.identity(), why -> new LongAdder()));
  private final LogInterval tlsFailures = new LogInterval(Duration.ofMinutes(1));
  private volatile boolean closed;

  /** One peer URL of this member. */
  public record Listen(InetSocketAddress address, boolean tls) {}

  /**
   * Who speaks to those that connect.
   *
   * @param artery the port on loopback
   * @param http takes a connection over, and is given all that was read
   * @param secured there if a URL is {@code https}
   */
  public record Targets(
      InetSocketAddress artery,
      Consumer<Channel> http,
      Messages messages,
      Optional<Secured> secured) {}

  /** Who hears what other members say; called on event loops. */
  public interface Messages {
    /** Whether these are the counter and the nonce of the receiver's boot. */
    boolean isFor(long counter, long nonce);

    void receive(PeerLane lane, PeerEnvelope envelope);
  }

  /**
   * The same behind TLS.
   *
   * @param tls between members
   */
  public record Secured(Consumer<Channel> https, PeerTls tls) {}

  /**
   * @param httpConnectionsMax open at the same time, with those that have not shown their protocol
   * @param arteryConnectionsMax likewise; every peer needs five
   * @param firstBytes how long a new connection may take to show its protocol
   * @param silence how long an Artery connection may take for its first frame, and for a later one
   *     while others want its place
   * @param frames what Artery is configured for
   * @param unfinishedBytesMax of frames that are not whole yet, which Artery keeps in memory
   */
  public record Limits(
      int httpConnectionsMax,
      int arteryConnectionsMax,
      Duration firstBytes,
      Duration silence,
      FrameGuard.Limits frames,
      long unfinishedBytesMax) {}

  /** Why a connection was reset. */
  public enum Refused {
    TOO_MANY_CONNECTIONS,
    /** Its first bytes, or its first frame, did not come in time. */
    SILENT,
    /** It began like a member, or like TLS, and went on otherwise. */
    WRONG_MAGIC,
    /** It did not prove to be a member, or could not agree on how to speak. */
    TLS,
    /** It wants something of a member that is not there, or of another boot. */
    UNKNOWN_STREAM,
    FRAME_LENGTH,
    /** Another one wanted its place. */
    GAVE_WAY,
    /** Unfinished frames had no more room, and it had sent much of them. */
    UNFINISHED_FRAMES,
    /** The protocol's own port did not accept. */
    NO_TARGET
  }

  /** Told on an event loop; must return quickly. */
  public interface Events {
    /** A member's connection ended that had been accepted, for whatever reason. */
    void arteryClosed(InetSocketAddress remote);

    void refused(InetSocketAddress remote, Refused why);
  }

  private PeerPort(Targets targets, Limits limits, Events events, LongSupplier nanoTime) {
    this.targets = targets;
    this.limits = limits;
    this.events = events;
    this.arteryPlaces =
        new Places<>(
            limits.arteryConnectionsMax(), limits.silence(), limits.unfinishedBytesMax(), nanoTime);
    this.otherPlaces = new Places<>(limits.httpConnectionsMax(), Duration.ZERO, 0, nanoTime);
  }

  /**
   * Listens on all addresses, or on none. Not to be called on an event loop.
   *
   * @throws AddressUnavailable for the first that can't be bound
   */
  public static PeerPort open(
      EventLoops loops, List<Listen> urls, Targets targets, Limits limits, Events events)
      throws AddressUnavailable {
    return open(loops, urls, targets, limits, events, System::nanoTime);
  }

  /** The same with a clock for {@link Limits#silence} that may be ahead of the system's. */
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
        // Strangers' handshakes take long: the loop of the heartbeats must not get them all.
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

  /** As {@link EventLoops#listen}, but waits for it, so that no event loop may call it. */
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

  /** Where it listens, in the order of the addresses given; shows the ports that 0 became. */
  List<InetSocketAddress> addresses() {
    return listeners.stream().map(listener -> (InetSocketAddress) listener.localAddress()).toList();
  }

  /** How many connections were reset for this reason since the port opened. */
  public long refused(Refused why) {
    return refused.get(why).sum();
  }

  public int connections() {
    return open.size();
  }

  public int arteryConnections() {
    return arteryPlaces.taken();
  }

  /** What Artery keeps of frames that are not whole yet. */
  public long unfinishedBytes() {
    return arteryPlaces.unfinishedBytes();
  }

  /** Stops listening and resets every connection. Not to be called on an event loop. */
  @Override
  public void close() {
    closed = true;
    EventLoops.close(listeners).toCompletableFuture().join();
    open.forEach(PeerConnection::reset);
  }

  private void admit(Channel channel, boolean tls) {
    if (channel.remoteAddress() == null) { // it has gone again
      channel.close();
      return;
    }
    PeerConnection connection = new PeerConnection(this, channel, tls);
    if (!take(otherPlaces, connection)) {
      connection.refuse(Refused.TOO_MANY_CONNECTIONS);
      return;
    }
    open.add(connection);
    channel
        .closeFuture()
        .addListener(
            _ -> {
              open.remove(connection);
              otherPlaces.release(connection);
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

  /** Whether one more Artery connection may run; {@link #arteryEnded} must follow if so. */
  boolean tryArtery(PeerConnection newcomer) {
    boolean admitted = take(arteryPlaces, newcomer);
    if (admitted) {
      otherPlaces.release(newcomer);
    }
    return admitted;
  }

  private boolean take(Places<PeerConnection> places, PeerConnection newcomer) {
    Places.Outcome<PeerConnection> outcome = places.take(newcomer);
    outcome.gaveWay().ifPresent(gone -> end(gone, Refused.GAVE_WAY));
    return outcome.admitted();
  }

  /** Makes room for what Artery keeps of a frame; that may end the connection itself. */
  void unfinished(PeerConnection connection, long bytes) {
    arteryPlaces
        .unfinished(connection, bytes)
        .ifPresent(gone -> end(gone, Refused.UNFINISHED_FRAMES));
  }

  private void end(PeerConnection connection, Refused why) {
    refused.get(why).increment();
    connection.reset();
  }

  void arteryEnded(PeerConnection connection, InetSocketAddress remote) {
    arteryPlaces.release(connection);
    if (!closed) {
      events.arteryClosed(remote);
    }
  }

  void count(InetSocketAddress remote, Refused why) {
    refused.get(why).increment();
    events.refused(remote, why);
  }

  /** A failed TLS is counted each time, and told once a minute with what came since. */
  void countTls(InetSocketAddress remote, Refused why, String reason) {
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
