package io.conclave.node.bootstrap;

import io.conclave.net.http.MemberUrl;
import io.conclave.node.directory.Identity;
import io.conclave.node.directory.PeerUrls;
import io.conclave.node.flags.NodeSettings;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Finds the URL over which each peer with several URLs is reached. Peers that are in contact are
 * probed too, because their messages may arrive while those to them get lost.
 */
public final class RouteSearch {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private final Identity identity;
  private final RemoteCluster.Client client;

  /** Creates the search for the member with this identity. */
  public RouteSearch(NodeSettings settings, Identity identity) {
    this.identity = identity;
    this.client = new RemoteCluster.Client(TIMEOUT, settings.peerTls(), ignored -> {});
  }

  /** Returns the addresses to connect to, by the peers' Artery addresses. May block for seconds. */
  public Map<String, String> find(PeerUrls known) {
    Map<String, String> routes = new HashMap<>();
    known
        .byMember()
        .forEach((member, texts) -> {
          List<MemberUrl> urls = MemberUrl.parseReachable(texts);
          if (!member.equals(identity.member()) && !urls.isEmpty()) {
            routes.put(
                ArteryAddress.of(urls).toString(),
                ArteryAddress.of(List.of(choose(urls, this::responds))).toString());
          }
        });
    return routes;
  }

  /**
   * Chooses the first URL that responds. The first of all is left only if it fails both before and
   * after another one responds, since the peer may merely have been starting or pausing.
   */
  static MemberUrl choose(List<MemberUrl> urls, Predicate<MemberUrl> responds) {
    MemberUrl first = urls.getFirst();
    return urls.size() == 1
        ? first
        : urls.stream()
            .filter(responds)
            .findFirst()
            .filter(found -> !found.equals(first) && !responds.test(first))
            .orElse(first);
  }

  private boolean responds(MemberUrl url) {
    return client
        .members(List.of(url))
        .filter(cluster -> cluster.clusterId() == identity.clusterId())
        .isPresent();
  }
}
