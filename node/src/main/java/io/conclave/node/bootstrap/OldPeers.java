package io.conclave.node.bootstrap;

import io.conclave.member.peer.Release;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.Identity;
import io.conclave.node.directory.MemberFiles;
import io.conclave.node.directory.PeerUrls;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.regex.Pattern;

/**
 * Refuses a start beside a peer whose {@link Release} is too old. The handshakes of such releases
 * do not name them, so this asks all peers for their metrics. A silent peer passes, and so does an
 * etcd. The check changes no file.
 */
public final class OldPeers {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  /** The lookup of a host name has no timeout of its own. */
  private static final Duration TOTAL_TIMEOUT = Duration.ofSeconds(4);

  private static final Pattern BUILD_INFO =
      Pattern.compile("^conclave_build_info\\{version=\"([^\"]*)\"", Pattern.MULTILINE);

  /**
   * Release 1.7.0 added this metric. In an application's merged jar, that release reports the
   * version of the application, which may be lower.
   */
  private static final String SINCE_OLDEST_PEER = "conclave_calls_handed_back_total";

  private final RemoteCluster.Client client;
  private final LongPredicate isOwnCluster;

  private OldPeers(NodeSettings settings, LongPredicate isOwnCluster) {
    this.client = new RemoteCluster.Client(TIMEOUT, settings.peerTls(), ignored -> {});
    this.isOwnCluster = isOwnCluster;
  }

  /** Asks the peers that the data directory knows, if it has a member. */
  public static void refuseStored(NodeSettings settings) throws StartRefused {
    Path member = DataDirectory.layoutOf(settings).member();
    Optional<Identity> identity = MemberFiles.formedIdentity(member);
    if (identity.isEmpty()) {
      return;
    }
    try {
      PeerUrls known = PeerUrls.read(member).orElse(PeerUrls.NONE);
      new OldPeers(settings, id -> id == identity.get().clusterId())
          .refuse(known.ofOthers(identity.get().member()));
    } catch (IOException e) {
      throw StartRefused.because("cannot read the peers' URLs: %s", StartRefused.problemOf(e));
    }
  }

  /** Asks the other members of the initial cluster, and those that a first start is to join. */
  public static void refuseInitial(NodeSettings settings, List<MemberUrl> toJoin)
      throws StartRefused {
    var urls = new ArrayList<>(toJoin);
    urls.addAll(Joining.othersUrls(settings));
    refuseAt(settings, urls);
  }

  /** Asks the future peers of a member that belongs to no cluster yet. */
  static void refuseAt(NodeSettings settings, List<MemberUrl> urls) throws StartRefused {
    new OldPeers(settings, id -> true).refuse(urls);
  }

  private void refuse(List<MemberUrl> urls) throws StartRefused {
    List<CompletableFuture<Optional<String>>> requests =
        urls.stream()
            .map(url ->
                CompletableFuture.supplyAsync(() -> describeIfOld(url), Thread::startVirtualThread)
                    .completeOnTimeout(
                        Optional.empty(), TOTAL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS))
            .toList();
    List<String> old =
        requests.stream().flatMap(request -> request.join().stream()).distinct().toList();
    if (!old.isEmpty()) {
      throw StartRefused.because(
          "a peer is too old for this release, because %s: upgrade all members to %s first, or stop"
              + " them all and start each with this release (docs/upgrade.md). The data is"
              + " unchanged",
          String.join(" and ", old), Release.OLDEST_PEER.name());
    }
  }

  private Optional<String> describeIfOld(MemberUrl url) {
    String metrics = client.text(List.of(url), "/metrics").orElse("");
    return BUILD_INFO
        .matcher(metrics)
        .results()
        .findFirst()
        .map(info -> new Release(info.group(1)))
        .filter(release -> release.isTooOldForPeer() && !metrics.contains(SINCE_OLDEST_PEER))
        .filter(release -> !isOfOtherCluster(url))
        .map(release -> "the member at %s runs Conclave %s".formatted(url, release.name()));
  }

  /** Another cluster may now use the address of a lost peer. */
  private boolean isOfOtherCluster(MemberUrl url) {
    return client
        .members(List.of(url))
        .filter(one -> !isOwnCluster.test(one.clusterId()))
        .isPresent();
  }
}
