package io.conclave.node;

import io.conclave.member.Publications;
import io.conclave.member.peer.ArteryConnections;
import io.conclave.member.peer.PeerStreams;
import io.conclave.metrics.Metrics;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.bootstrap.ArteryAddress;
import io.conclave.node.directory.PeerUrls;
import io.conclave.node.peerport.LinkProbe;
import io.conclave.node.peerport.PeerRoutes;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Runs the {@link LinkProbe} of a member once a second. It has its own thread, because name lookups
 * block.
 */
record LinkWatch(
    ActorSystem<?> system, Publications published, PeerStreams streams, Supplier<PeerUrls> known) {
  private static final Duration PAUSE = Duration.ofSeconds(1);

  /** Starts the thread for the life of the actor system. */
  void start() {
    Thread thread = Thread.ofVirtual().name("peer-links").start(this::run);
    var _ = system.getWhenTerminated().thenRun(thread::interrupt);
  }

  private void run() {
    var probe =
        new LinkProbe(
            PeerRoutes.of(system.classicSystem()),
            system.settings().config().getString(NodeConfig.CONNECT_FROM),
            InetAddress::getAllByName);
    try {
      while (true) {
        Thread.sleep(PAUSE);
        for (String address : probe.round(peers())) {
          ArteryConnections.renew(system.classicSystem(), address);
          streams.reconnect(address);
        }
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * A peer's messages may arrive although those to it get lost, so its silence is not the only
   * sign.
   */
  private List<LinkProbe.Peer> peers() {
    PeerUrls urls = known.get();
    List<LinkProbe.Peer> peers = new ArrayList<>();
    urls.byMember()
        .forEach((id, texts) -> {
          if (!id.equals(published.view().get().self())
              && !MemberUrl.parseReachable(texts).isEmpty()) {
            boolean isInDoubt =
                !published.hasWorkingLeader()
                    || published.fitness().get().stuck().contains(id)
                    || !published.reachable().get().contains(id);
            peers.add(
                new LinkProbe.Peer(
                    id,
                    ArteryAddress.of(urls.of(id)).toString(),
                    isInDoubt,
                    Metrics.of(system).peers.of(id.toString()).link()));
          }
        });
    return peers;
  }
}
