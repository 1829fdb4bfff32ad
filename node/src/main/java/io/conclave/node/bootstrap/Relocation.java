package io.conclave.node.bootstrap;

import io.conclave.keyspace.state.ClusterMember;
import io.conclave.member.MemberView;
import io.conclave.member.Publications;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.flags.NodeSettings;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.PeerProgress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that a running member must move to a peer URL that was changed in the cluster ({@code
 * etcdctl member update}). Artery has one address for as long as it runs, and drops messages sent
 * to any other. Peers that were already in contact keep using the old address, but a peer that was
 * added or restarted since knows only the new one.
 */
public final class Relocation {
  private static final Logger LOG = LoggerFactory.getLogger(Relocation.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private final NodeSettings settings;
  private final Publications published;
  private final String currentAddress;
  private final RemoteCluster.Client client;

  /**
   * The last address found not to lead to this cluster. Kept so that the warning is logged once.
   */
  private Optional<ArteryAddress> lastWarnedAddress = Optional.empty();

  /**
   * Creates the detector for a running member.
   *
   * @param currentAddress the current Artery address of this process
   */
  public Relocation(NodeSettings settings, Publications published, String currentAddress) {
    this.settings = settings;
    this.published = published;
    this.currentAddress = currentAddress;
    this.client = new RemoteCluster.Client(TIMEOUT, settings.peerTls(), ignored -> {});
  }

  /**
   * Returns whether the cluster lists this member at another address, and some member is out of
   * contact.
   */
  public boolean isDue() {
    return !unreachableUrls().isEmpty()
        && registeredAddress()
            .filter(address -> !address.toString().equals(currentAddress))
            .isPresent();
  }

  /**
   * Returns the address to move to. Returns empty while the members that are out of contact are
   * down, since moving would not help, or if the new URL does not lead to this cluster. May block
   * for several seconds.
   */
  public Optional<ArteryAddress> target() {
    Optional<ArteryAddress> known = registeredAddress();
    if (!client.anyResponds(unreachableUrls())) {
      return Optional.empty();
    }
    boolean leadsHere =
        client
            .members(urls(this::isSelf))
            .filter(cluster -> cluster.clusterId() == published.view().get().clusterId())
            .isPresent();
    if (leadsHere) {
      return known;
    }
    if (!known.equals(lastWarnedAddress)) {
      lastWarnedAddress = known;
      LOG.atWarn()
          .addKeyValue("known", MemberUrl.join(urls(this::isSelf)))
          .addKeyValue("listening", MemberUrl.join(settings.listenPeerUrls()))
          .log(
              "this member does not listen at the peer URLs that the cluster knows: restart it with"
                  + " those URLs");
    }
    return Optional.empty();
  }

  /** Returns the peer URLs of the members that are out of contact. */
  private List<MemberUrl> unreachableUrls() {
    MemberView view = published.view().get();
    if (view.isLeader()) {
      Set<MemberId> silent =
          published.progress().get().stream()
              .filter(peer -> !peer.active())
              .map(PeerProgress::peer)
              .collect(Collectors.toSet());
      return urls(member -> silent.contains(member.id()));
    }
    return view.hasLeader() ? List.of() : urls(member -> !isSelf(member));
  }

  private Optional<ArteryAddress> registeredAddress() {
    return Optional.of(urls(this::isSelf)).filter(own -> !own.isEmpty()).map(ArteryAddress::of);
  }

  private boolean isSelf(ClusterMember member) {
    return member.id().equals(published.view().get().self());
  }

  private List<MemberUrl> urls(Predicate<ClusterMember> which) {
    return published.tree().get().members().stream()
        .filter(which)
        .map(ClusterMember::peerUrls)
        .filter(urls -> MemberUrl.problemOf(urls).isEmpty())
        .flatMap(urls -> MemberUrl.parse(urls).stream())
        .toList();
  }
}
