package io.conclave.node.bootstrap;

import io.conclave.net.http.MemberUrl;
import io.conclave.node.bootstrap.InPlaceMove.Founder;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.StartupLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Checks before a move that this member will reach its peers. They are still members of etcd, whose
 * ports and certificates their successors will use.
 *
 * @param loopbackObstacle why this member cannot connect to its private port
 */
record PeerCheck(NodeSettings settings, Optional<String> loopbackObstacle, StartupLog log) {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** Logs each obstacle, and returns whether there is none. Blocks for some seconds. */
  boolean passes() {
    List<Founder> members = members();
    List<CompletableFuture<Optional<String>>> probes =
        members.stream()
            .filter(member -> !member.isSelf())
            .map(peer ->
                CompletableFuture.supplyAsync(() -> connect(peer), Thread::startVirtualThread))
            .toList();
    List<String> obstacles = new ArrayList<>();
    probes.forEach(probe -> probe.join().ifPresent(obstacles::add));
    if (!probes.isEmpty()) {
      loopbackObstacle.ifPresent(obstacles::add);
    }
    try {
      Optional<Founder> self = members.stream().filter(Founder::isSelf).findFirst();
      if (self.isPresent()) {
        MoveAddresses.check(members, self.get(), settings);
      }
    } catch (StartRefused refused) {
      obstacles.add(String.valueOf(refused.getMessage()));
    }
    obstacles.forEach(log::errorAlsoOnStderr);
    return obstacles.isEmpty();
  }

  private Optional<String> connect(Founder peer) {
    List<String> failures = new ArrayList<>();
    var client = new RemoteCluster.Client(TIMEOUT, settings.peerTls(), failures::add);
    return client.text(peer.peerUrls(), "/version").isPresent()
        ? Optional.empty()
        : Optional.of(
            "cannot connect to the peer at %s, whose port must be open to all members: %s"
                .formatted(MemberUrl.join(peer.peerUrls()), String.join("; ", failures)));
  }

  /** Asks this host's etcd for the members, because the flags are often out of date. */
  private List<Founder> members() {
    List<MemberUrl> own =
        Stream.concat(settings.advertisePeerUrls().stream(), settings.listenPeerUrls().stream())
            .toList();
    return new RemoteCluster.Client(TIMEOUT, settings.peerTls(), ignored -> {})
        .members(own)
        .map(cluster ->
            cluster.members().stream()
                .filter(member -> MemberUrl.problemOf(member.peerUrls()).isEmpty())
                .map(member -> founder(member.name(), MemberUrl.parse(member.peerUrls()), own)))
        .orElseGet(() ->
            settings.initialCluster().members().entrySet().stream()
                .map(member -> founder(member.getKey(), member.getValue(), own)))
        .toList();
  }

  private Founder founder(String name, List<MemberUrl> urls, List<MemberUrl> own) {
    boolean isSelf =
        urls.stream().anyMatch(own::contains)
            || (name.equals(settings.name()) && !name.equals("default"));
    return new Founder(urls, false, isSelf);
  }
}
