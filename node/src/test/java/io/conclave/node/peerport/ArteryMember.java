package io.conclave.node.peerport;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.conclave.loopback.FreePort;
import io.conclave.net.transport.EventLoops;
import io.conclave.node.peerport.PeerPort.ResetReason;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.remote.artery.tcp.SSLEngineProviderSetup;

/**
 * An actor system with a member's Artery configuration and two actors that collect their messages.
 * It listens on otherwise unused loopback addresses, at a port that no earlier test has used.
 */
final class ArteryMember {
  private static final String KNOWN = "127.0.0.2";
  private static final String BEHIND_PEER_PORT = "127.0.0.3";
  private static final int FRAME_BYTES_MAX = 256 << 10;
  private static final int LARGE_FRAME_BYTES_MAX = 2 << 20;
  static final FrameGuard.Limits FRAMES =
      new FrameGuard.Limits(FRAME_BYTES_MAX, LARGE_FRAME_BYTES_MAX);

  private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();
  private final BlockingQueue<InetSocketAddress> closed = new LinkedBlockingQueue<>();
  private final InetSocketAddress address = new InetSocketAddress(KNOWN, FreePort.take());
  private final ActorSystem system;
  private final EventLoops loops = new EventLoops(true);
  private final PeerPort port;
  private final InetSocketAddress second = new InetSocketAddress(KNOWN, FreePort.take());
  private final boolean onlySecond;

  private ArteryMember(Optional<PeerTls> tls, boolean https, boolean onlySecond)
      throws IOException {
    this.onlySecond = onlySecond;
    var bound = behind();
    ActorSystemSetup setup =
        ActorSystemSetup.create(BootstrapSetup.create(config(bound, tls.isPresent())));
    if (tls.isPresent()) {

      setup =
          setup.withSetup(
              SSLEngineProviderSetup.create(
                  system -> tls.get().engines(FRAMES, PeerRoutes.of(system))));
    }
    system = ActorSystem.create("conclave", setup);
    system.actorOf(Props.create(Collector.class, () -> new Collector(received)), "member");
    system.actorOf(Props.create(Collector.class, () -> new Collector(received)), "bulk");
    port = openPort(bound, tls, https);
  }

  /** As in production, Artery is bound to a private address behind the peer port. */
  static ArteryMember behindPeerPort() throws IOException {
    return new ArteryMember(Optional.empty(), false, false);
  }

  /** Starts a member that listens only at a second URL, and routes {@code peer} to that. */
  static ArteryMember atSecondUrlFor(ArteryMember peer) throws IOException {
    var member = new ArteryMember(Optional.empty(), false, true);
    PeerRoutes.of(peer.system)
        .replace(
            Map.of(KNOWN + ":" + member.address.getPort(), KNOWN + ":" + member.second.getPort()));
    return member;
  }

  /** With certificates, at a URL that is https or still http; it is reached at 127.0.0.2. */
  static ArteryMember with(PeerTls tls, boolean https) throws IOException {
    return new ArteryMember(Optional.of(tls), https, false);
  }

  private PeerPort openPort(InetSocketAddress bound, Optional<PeerTls> tls, boolean https)
      throws IOException {
    return PeerPort.open(
        loops,
        List.of(new PeerPort.Listen(onlySecond ? second : address, https)),
        new PeerPort.Targets(
            bound,
            Channel::close,
            new MessageStreams(new PeerRoutes(), loops, Optional.empty(), ""),
            tls.map(engines -> new PeerPort.Secured(Channel::close, engines))),
        new PeerPort.Limits(
            64, 32, Duration.ofSeconds(10), Duration.ofSeconds(10), FRAMES, 8 << 20),
        new PeerPort.Events() {
          @Override
          public void memberConnectionClosed(InetSocketAddress remote) {
            closed.add(remote);
          }

          @Override
          public void refused(InetSocketAddress remote, ResetReason why) {}
        });
  }

  InetSocketAddress address() {
    return address;
  }

  /** Where Artery itself listens. */
  InetSocketAddress behind() {
    return new InetSocketAddress(BEHIND_PEER_PORT, address.getPort());
  }

  BlockingQueue<Object> received() {
    return received;
  }

  /** Returns the remote addresses of the connections that have closed. */
  BlockingQueue<InetSocketAddress> closed() {
    return closed;
  }

  long refused(ResetReason why) {
    return port.refused(why);
  }

  ActorSystem system() {
    return system;
  }

  /** An actor of another member. */
  ActorRef ref(ArteryMember other, String path) {
    String authority = "pekko://conclave@" + KNOWN + ":" + other.address.getPort();
    return ((ExtendedActorSystem) system).provider().resolveActorRef(authority + path);
  }

  void stop() throws Exception {
    system.terminate();
    try {
      system.getWhenTerminated().toCompletableFuture().get(20, TimeUnit.SECONDS);
    } catch (TimeoutException late) {
      // It may still try to reach one that does not trust it; a member's process ends then, too.
      System.out.println("an actor system is not done after 20 s");
    }
    port.close();
    loops.close();
  }

  private static Config config(InetSocketAddress bound, boolean tls) {
    return ConfigFactory.parseString(
            """
            pekko {
              loggers = []
              loglevel = OFF
              stdout-loglevel = OFF
              library-extensions = []
              actor.provider = cluster
              coordinated-shutdown {
                run-by-jvm-shutdown-hook = off
                exit-jvm = off
              }
              cluster.downing-provider-class = ""
              cluster.jmx.enabled = off
              remote.artery {
                transport = %s
                untrusted-mode = on
                canonical { hostname = "%s", port = %d }
                bind { hostname = "%s", port = %d }
                large-message-destinations = ["/user/bulk"]
                advanced {
                  tcp-magic = ["\\u0001cv1"]
                  maximum-frame-size = %d
                  maximum-large-frame-size = %d
                  inbound-lanes = 1
                  outbound-lanes = 1
                  outbound-max-restarts = 1000000
                  inbound-max-restarts = 1000000
                  handshake-retry-interval = 200 ms
                  outbound-restart-backoff = 200 ms
                }
              }
            }
            """
                .formatted(
                    tls ? "tls-tcp" : "tcp",
                    KNOWN,
                    bound.getPort(),
                    bound.getHostString(),
                    bound.getPort(),
                    FRAME_BYTES_MAX,
                    LARGE_FRAME_BYTES_MAX))
        .withFallback(ConfigFactory.load("io/conclave/node/member"))
        .resolve();
  }

  private static final class Collector extends AbstractActor {
    private final BlockingQueue<Object> received;

    private Collector(BlockingQueue<Object> received) {
      this.received = received;
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder().matchAny(received::add).build();
    }
  }
}
