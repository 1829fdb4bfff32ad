package io.conclave.node.bootstrap;

import io.conclave.net.http.MemberUrl;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.Identity;
import io.conclave.node.directory.OneTimeFlags;
import io.conclave.node.directory.PeerUrls;
import io.conclave.node.directory.PinFile;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.StartupLog;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Runs the startup checks of a member whose data directory already has an identity. It determines
 * the address at which peers expect the member, and checks that no other process runs there. This
 * must happen before the first peer message: after that, a peer's refusal would go to whichever
 * process responds at that address.
 */
public final class RestartChecks {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private final NodeSettings settings;
  private final DataDirectory directory;
  private final Identity identity;
  private final StartupLog log;

  /** Client for the other members. It logs no warnings, because they need not be running yet. */
  private final RemoteCluster.Client client;

  private RestartChecks(NodeSettings settings, DataDirectory directory, StartupLog log) {
    this.settings = settings;
    this.log = log;
    this.directory = directory;
    this.identity = directory.identity().orElseThrow();
    this.client = new RemoteCluster.Client(TIMEOUT, settings.peerTls(), ignored -> {});
  }

  /**
   * Runs the checks, and returns the Artery address for this process.
   *
   * @throws StartRefused if the directory belongs to another member, or is a copy of one that is in
   *     use
   */
  public static ArteryAddress address(
      NodeSettings settings,
      DataDirectory directory,
      Predicate<List<String>> mayRunBesideForced,
      StartupLog log)
      throws IOException, StartRefused {
    return new RestartChecks(settings, directory, log).address(mayRunBesideForced);
  }

  private ArteryAddress address(Predicate<List<String>> mayRunBesideForced)
      throws IOException, StartRefused {
    PeerUrls known = PeerUrls.read(directory.member()).orElse(PeerUrls.NONE);
    List<MemberUrl> advertised = settings.advertisePeerUrls();
    boolean given = settings.advertisePeerUrlsGiven();
    // An operator who moves a member by etcd's guide changes only the listen URLs, and does not
    // pass the advertised ones.
    if (!Bootstrap.sameUrls(
        known.of(identity.member()), given ? advertised : settings.listenPeerUrls())) {
      // Refresh before the checks: the previous owner of the URL may have moved too.
      known = refreshPeerUrls(known);
    }
    if (given) {
      refuseOther(known.otherOwner(identity.member(), advertised));
    }
    boolean forces = OneTimeFlags.forces(settings);
    if (forces) {
      var others = new TreeMap<>(known.byMember());
      others.values().removeIf(mayRunBesideForced);
      refuseIfOthersRun(new PeerUrls(others));
    }
    List<MemberUrl> own = known.of(identity.member());
    boolean isAlone = known.byMember().size() <= 1 && !identity.joined();
    if (known.byMember().size() > 1
        && !forces
        && settings.listenPeerUrls().stream().allMatch(MemberUrl::isUnix)) {
      throw StartRefused.because("--listen-peer-urls: %s", MemberUrl.PEERS_NEED_TCP);
    }
    warnAboutFlags(known, own);
    List<MemberUrl> reached = own.isEmpty() ? advertised : own;
    ArteryAddress address = ArteryAddress.of(reached);
    MemberUrl first = reached.getFirst();
    // Test fixtures listen elsewhere but advertise the default URL, so they have the ids of a
    // default member on the same machine. They have no peers that could confuse the two.
    boolean mayBeFixture = isAlone && first.isLocal() && first.equals(advertised.getFirst());
    if (!mayBeFixture && !first.isUnix()) {
      refuseClone(address, first.scheme());
    }
    return address;
  }

  /**
   * Warns about flags that are ignored, or that conflict with the stored peer URLs. As in etcd, the
   * {@code --initial-*} flags apply only to the first start, but etcd ignores them silently.
   */
  private void warnAboutFlags(PeerUrls known, List<MemberUrl> own) {
    List<MemberUrl> advertised = settings.advertisePeerUrls();
    List<MemberUrl> listening = settings.listenPeerUrls();
    if (own.isEmpty()) {
      return;
    }
    int founders = settings.initialCluster().members().size();
    if (known.byMember().size() == 1 && founders > 1 && settings.autoJoin().isEmpty()) {
      log.warn(
          ("--initial-cluster names %d members and is ignored: %s belongs to a single-member"
                  + " cluster, and the flag applies only to an empty data directory")
              .formatted(founders, settings.dataDirectory()));
    }
    if (settings.advertisePeerUrlsGiven() && !Bootstrap.sameUrls(own, advertised)) {
      log.warn(
          ("--initial-advertise-peer-urls=%s is only a fallback: the cluster knows member %s at %s"
                  + " until that is changed with 'conclavectl member update %s --peer-urls URL'")
              .formatted(
                  MemberUrl.join(advertised),
                  identity.member(),
                  MemberUrl.join(own),
                  identity.member()));
    } else if (own.stream().noneMatch(url -> isListenedAt(url, listening))) {
      boolean first = !identity.formed() && !identity.joined();
      log.warn(
          (first
                  ? "member %s will be registered permanently at %s, where it does not listen:"
                      + " add --initial-advertise-peer-urls to its first start, as %s"
                  : "the cluster knows member %s at %s, and no --listen-peer-urls has such a port:"
                      + " %s")
              .formatted(identity.member(), MemberUrl.join(own), MemberUrl.join(listening)));
    }
  }

  private static boolean isListenedAt(MemberUrl known, List<MemberUrl> listening) {
    return listening.stream().anyMatch(url -> url.port().equals(known.port()));
  }

  private void refuseOther(Optional<MemberId> owner) throws StartRefused {
    if (owner.isPresent()) {
      throw StartRefused.identity(
          "%s is the data directory of member %s, but %s belongs to member %s: use that member's data directory"
              .formatted(
                  settings.dataDirectory(),
                  identity.member(),
                  MemberUrl.join(settings.advertisePeerUrls()),
                  owner.get()));
    }
  }

  /**
   * Refuses {@code --force-new-cluster} while another member runs. That member would learn that it
   * was removed and stop, possibly with data that only it has.
   */
  private void refuseIfOthersRun(PeerUrls known) throws IOException, StartRefused {
    if (fetchFromOthers(known).isPresent()) {
      if (settings.autoJoin().isPresent() && !new PinFile(directory).load().refusals().isEmpty()) {
        // A supervisor would repeat this start until the right member happens to be down.
        new OneTimeFlags(directory.member()).recordForce(true);
        throw StartRefused.because(
            "--force-new-cluster is on a member that a peer has refused, and another member still"
                + " runs: force the member with the newest data. To force this one anyway, stop the"
                + " others, and start it once without and then with the flag");
      }
      throw StartRefused.because(
          "--force-new-cluster removes all other members, but one of them still runs: start without"
              + " the flag, or stop them first if the quorum is permanently lost");
    }
  }

  /** Fetches the member list from one of the other members of this cluster. */
  private Optional<RemoteCluster> fetchFromOthers(PeerUrls known) {
    return client
        .members(known.ofOthers(identity.member()))
        .filter(cluster -> cluster.clusterId() == identity.clusterId());
  }

  /**
   * Fetches and stores the current peer URLs. A member's URLs are updated in the cluster while it
   * is down, so the other members have newer ones.
   */
  private PeerUrls refreshPeerUrls(PeerUrls known) throws IOException {
    Optional<PeerUrls> fetched =
        fetchFromOthers(known)
            .map(RemoteCluster::peerUrls)
            .filter(urls -> !urls.of(identity.member()).isEmpty());
    if (fetched.isPresent()) {
      fetched.get().write(directory.member());
    }
    return fetched.orElse(known);
  }

  /**
   * Refuses the start if a member of this cluster responds at this member's address. This process
   * does not listen yet, so that one runs on the original data directory, or is another member that
   * has moved there. Its response does not tell which.
   */
  private void refuseClone(ArteryAddress address, String scheme) throws StartRefused {
    List<MemberUrl> own = MemberUrl.parse(List.of(scheme + "://" + address));
    Optional<RemoteCluster> responding = client.members(own);
    if (responding.filter(cluster -> cluster.clusterId() == identity.clusterId()).isPresent()) {
      throw StartRefused.identity(
          ("another process runs as member %1$s at %2$s, or another member has taken that address."
                  + " In the first case, %3$s may be a copy of its data directory. In the second,"
                  + " run 'conclavectl member update %1$s --peer-urls NEW-URL' and start again")
              .formatted(identity.member(), MemberUrl.join(own), settings.dataDirectory()));
    }
  }
}
