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
 *
 * <p>The reverse happens too: the member's address has changed, and the cluster still has the old
 * URL. Peers respond at the address with which a member introduces itself, so the member then moves
 * to one of its {@link FallbackUrls}.
 */
public final class Relocation {
  private static final Logger LOG = LoggerFactory.getLogger(Relocation.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  /** Checks without any contact, about a second apart, before a fallback URL is considered. */
  private static final int ISOLATED_CHECKS = 3;

  /** Checks for which running peers may fail to respond at a fallback URL before it is given up. */
  private static final int FALLBACK_CHECKS = 30;

  private final NodeSettings settings;
  private final Publications published;
  private final String currentAddress;
  private final RemoteCluster.Client client;

  /**
   * The last address found not to lead to this cluster. Kept so that the warning is logged once.
   */
  private Optional<ArteryAddress> lastWarnedAddress = Optional.empty();

  private int isolatedChecks;
  private int fallbackChecks;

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
   * Returns whether some member is out of contact, and another address might help. Call it once a
   * second, but not while {@link #target} runs.
   */
  public boolean isDue() {
    if (published.view().get().hasLeader() || published.reachable().get().size() > 1) {
      isolatedChecks = 0;
      fallbackChecks = 0;
    } else {
      isolatedChecks++;
    }
    return !unreachableUrls().isEmpty()
        && registeredAddress()
            .filter(address -> !isCurrent(address) || !fallbackUrls().isEmpty())
            .isPresent();
  }

  /**
   * Returns the address to move to. Returns empty while the members that are out of contact are
   * down, since moving would not help, or if no other URL leads to this cluster. May block for
   * several seconds.
   */
  public Optional<ArteryAddress> target() {
    Optional<ArteryAddress> known = registeredAddress();
    if (leadsHere(urls(this::isSelf))) {
      return known.filter(address -> !isCurrent(address) && client.anyResponds(unreachableUrls()));
    }
    Optional<MemberUrl> peer =
        unreachableUrls().stream().filter(url -> client.anyResponds(List.of(url))).findFirst();
    if (peer.isEmpty()) {
      return Optional.empty();
    }
    if (!known.equals(lastWarnedAddress)) {
      lastWarnedAddress = known;
      LOG.atWarn()
          .addKeyValue("known", MemberUrl.join(urls(this::isSelf)))
          .addKeyValue("listening", MemberUrl.join(settings.listenPeerUrls()))
          .log(
              "this member does not listen at the peer URLs that the cluster knows: correct them"
                  + " with 'conclavectl member update', or restart it with those URLs");
    }
    return nextFallback(peer.get());
  }

  /**
   * Returns each fallback in turn, and then the registered address again: behind a NAT, that may
   * work for the peers although it fails from here.
   */
  private Optional<ArteryAddress> nextFallback(MemberUrl peer) {
    List<ArteryAddress> addresses =
        fallbackUrls().stream()
            .flatMap(url -> FallbackUrls.seenFrom(peer, url).stream())
            .map(List::of)
            .filter(this::leadsHere)
            .map(ArteryAddress::of)
            .distinct()
            .toList();
    if (addresses.stream().noneMatch(this::isCurrent)) {
      return addresses.stream().findFirst();
    }
    return ++fallbackChecks < FALLBACK_CHECKS
        ? Optional.empty()
        : addresses.stream()
            .dropWhile(address -> !isCurrent(address))
            .skip(1)
            .findFirst()
            .or(this::registeredAddress);
  }

  private List<MemberUrl> fallbackUrls() {
    return isolatedChecks < ISOLATED_CHECKS
        ? List.of()
        : FallbackUrls.of(
                urls(this::isSelf),
                settings.advertisePeerUrlsGiven() ? settings.advertisePeerUrls() : List.of(),
                settings.listenPeerUrls())
            .stream()
            .filter(url -> !url.isUnix())
            .toList();
  }

  private boolean leadsHere(List<MemberUrl> urls) {
    return client
        .members(urls)
        .filter(cluster -> cluster.clusterId() == published.view().get().clusterId())
        .isPresent();
  }

  private boolean isCurrent(ArteryAddress address) {
    return address.toString().equals(currentAddress);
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
        .flatMap(urls -> MemberUrl.parseReachable(urls).stream())
        .toList();
  }
}
