package io.conclave.node.peerport;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.conclave.member.peer.Boot;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage;
import io.conclave.member.peer.PeerStreams;
import io.conclave.metrics.PeerMetrics.Traffic;
import io.conclave.net.transport.EventLoops;
import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Carries Raft messages over two Netty connections to each member: one for urgent messages, and one
 * for messages that may be large. A message goes straight from the thread that produces it to the
 * kernel, and at the receiver from the kernel to the thread that handles it. Between different
 * hosts, a third connection tests whether packets of the full size arrive.
 *
 * <p>The connecting side must name the receiver's current boot, which a non-member cannot know.
 */
public final class MessageStreams implements PeerStreams, PeerPort.Messages {
  /** The first bytes of a stream. The counter and the nonce of the receiver's boot follow. */
  static final byte[] MAGIC = {1, 'c', 'v', '2'};

  static final int GREETING_BYTES = MAGIC.length + 2 * Long.BYTES;

  /** The byte with which the receiver accepts a stream, and later acknowledges messages. */
  static final byte ACK = 1;

  /**
   * The content of a frame that asks for a {@link #PONG}, to measure the round trip. It takes the
   * place of the lane.
   */
  static final byte PING = -1;

  /** The byte with which the receiver responds to a {@link #PING}, at once. */
  static final byte PONG = 2;

  /** The ALPN protocol name (RFC 7301) of streams that use TLS. */
  static final byte[] PROTOCOL = "conclave-messages/1".getBytes(US_ASCII);

  private final EventLoop urgentLoop;

  /**
   * Without TLS all streams share a loop, so that a response wakes no other thread. With TLS,
   * encrypting large messages must not delay heartbeats.
   */
  private final EventLoop largeLoop;

  private final PeerRoutes routes;
  private final Optional<PeerTls> tls;
  private final Optional<InetSocketAddress> from;
  private final Map<String, Peer> peers = new ConcurrentHashMap<>();
  private final Map<PeerLane, ActorRef<PeerEnvelope>> receivers = new ConcurrentHashMap<>();
  private volatile Boot ownBoot = Boot.NONE;

  private record Peer(
      Boot boot,
      Traffic traffic,
      OutgoingStream urgent,
      OutgoingStream large,
      OutgoingStream probe) {
    private void end() {
      urgent.end();
      large.end();
      probe.end();
    }
  }

  /**
   * Creates the streams of one member. No connection is opened yet.
   *
   * @param tls the peer TLS configuration, if this member has one
   * @param host the local address to connect from; if empty, the operating system chooses
   */
  public MessageStreams(PeerRoutes routes, EventLoops loops, Optional<PeerTls> tls, String host) {
    this.routes = routes;
    this.urgentLoop = loops.all().getFirst();
    this.largeLoop = tls.isEmpty() ? urgentLoop : loops.all().getLast();
    this.tls = tls;
    this.from = host.isEmpty() ? Optional.empty() : Optional.of(new InetSocketAddress(host, 0));
  }

  @Override
  public void receive(Boot boot, PeerLane lane, ActorRef<PeerEnvelope> receiver) {
    ownBoot = boot;
    receivers.put(lane, receiver);
  }

  @Override
  public boolean isFor(long counter, long nonce) {
    return counter == ownBoot.counter() && nonce == ownBoot.nonce() && counter > 0;
  }

  @Override
  public void receive(PeerLane lane, PeerEnvelope envelope) {
    ActorRef<PeerEnvelope> receiver = receivers.get(lane);
    if (receiver != null) {
      receiver.tell(envelope);
    }
  }

  @Override
  public Optional<Traffic> trafficOf(Boot sender) {
    return peers.values().stream()
        .filter(peer -> peer.boot.equals(sender))
        .map(Peer::traffic)
        .findAny();
  }

  @Override
  public void connect(String address, Boot boot, Traffic traffic) {
    peers.compute(
        address,
        (same, before) -> {
          if (before != null) {
            before.end();
          }
          return open(address, boot, traffic);
        });
  }

  @Override
  public void reconnect(String address) {
    peers.computeIfPresent(
        address,
        (same, before) -> {
          before.end();
          return open(address, before.boot(), before.traffic());
        });
  }

  private Peer open(String address, Boot boot, Traffic traffic) {
    var target = new OutgoingStream.Target(routes.to(address), routes, boot, tls, from, traffic);
    return new Peer(
        boot,
        traffic,
        new OutgoingStream(target, urgentLoop, OutgoingStream.Purpose.URGENT),
        new OutgoingStream(target, largeLoop, OutgoingStream.Purpose.LARGE),
        new OutgoingStream(target, largeLoop, OutgoingStream.Purpose.PROBE));
  }

  @Override
  public boolean send(String address, PeerLane lane, PeerEnvelope envelope) {
    Peer to = peers.get(address);
    if (to != null
        && envelope.message() instanceof PeerMessage.FitnessReport
        && to.urgent.leavesHost()) {
      to.probe.probe(); // These reports go to each peer once a second.
    }
    return to != null && (lane == PeerLane.MEMBER ? to.urgent : to.large).send(lane, envelope);
  }
}
