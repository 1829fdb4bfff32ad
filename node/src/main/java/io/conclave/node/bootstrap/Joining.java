package io.conclave.node.bootstrap;

import io.conclave.net.http.MemberUrl;
import io.conclave.node.directory.PeerUrls;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.StartupLog;
import io.conclave.raft.core.MemberId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Queries the other members when a member starts with an empty data directory. It either joins
 * their cluster ({@code --initial-cluster-state existing}), or checks that it may be a founder,
 * which it may not if the others know it as already started (spec v2-cluster §6).
 */
public final class Joining {
  static final Duration JOIN_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration BOOTSTRAP_TIMEOUT = Duration.ofSeconds(1);

  /** The range of cluster versions that this member can join, each as major * 1000 + minor. */
  private static final int VERSION_MIN = 2002;

  private static final int VERSION_MAX = 2003;

  private final NodeSettings settings;
  private final RemoteCluster.Client client;

  private Joining(NodeSettings settings, Duration timeout, Consumer<String> warnings) {
    this.settings = settings;
    this.client = new RemoteCluster.Client(timeout, settings.peerTls(), warnings);
  }

  /**
   * Joins an existing cluster, taking the member id and cluster id from it.
   *
   * @throws StartRefused if no member responds, or the cluster is not the one that the flags
   *     describe
   */
  public static Bootstrap join(NodeSettings settings, StartupLog log) throws StartRefused {
    return new Joining(settings, JOIN_TIMEOUT, log::warn).join();
  }

  /**
   * Has the running cluster add this member, unless it already did, and then joins it.
   *
   * @param replaceExisting whether to replace a member that has already run at the same peer URLs
   * @throws StartRefused if the cluster does not add the member, or knows it as already started
   */
  static Bootstrap addAndJoin(
      NodeSettings settings, List<MemberUrl> seedUrls, boolean replaceExisting, StartupLog log)
      throws StartRefused {
    RemoteCluster running = Admission.join(settings, seedUrls, replaceExisting);
    RemoteCluster.Member self = running.memberAt(settings.advertisePeerUrls()).orElseThrow();
    return new Joining(settings, JOIN_TIMEOUT, log::warn).begin(running, self);
  }

  /**
   * Refuses to found a cluster if a different one runs at the founders' URLs, or if the cluster
   * knows this member as already started. In the second case the member has lost its data
   * directory, and with it its votes and acknowledged entries.
   */
  static void refuseSecondFounding(NodeSettings settings, Bootstrap own) throws StartRefused {
    // No warnings: it is normal that the other founders are not running yet.
    Joining joining = new Joining(settings, BOOTSTRAP_TIMEOUT, ignored -> {});
    Optional<RemoteCluster> running = joining.client.members(othersUrls(settings));
    if (running.isPresent()
        && (running.get().clusterId() != own.clusterId()
            || running.get().member(own.self()).isEmpty())) {
      // After a move or a restore, the flags no longer give the ids of the member's own cluster.
      boolean hasRun =
          running
              .get()
              .memberAt(settings.advertisePeerUrls())
              .filter(RemoteCluster.Member::hasRun)
              .isPresent();
      String replace = "to replace it with a new cluster, stop all of its members first";
      throw new StartRefused(
          StartRefused.REFUSED,
          "another cluster already runs at the peer URLs in --initial-cluster: " + running.get(),
          hasRun
              ? List.of(
                  replace,
                  "it has a member at this peer URL, whose data is not in --data-dir: check the"
                      + " volume, or run member remove and member add, and use"
                      + " --initial-cluster-state existing")
              : List.of(
                  "to join it, add this member to it and use --initial-cluster-state existing",
                  replace));
    }
    refuseStarted(running.flatMap(cluster -> cluster.member(own.self())));
  }

  /**
   * Refuses a restore if the other founders have formed a cluster from other data. Before that it
   * is not known whose data is the wrong one, so a difference causes only a warning.
   */
  static void refuseOtherData(NodeSettings settings, Bootstrap own, StartupLog log)
      throws StartRefused {
    Joining joining = new Joining(settings, BOOTSTRAP_TIMEOUT, ignored -> {});
    for (MemberUrl url : othersUrls(settings)) {
      Optional<RemoteCluster> other =
          joining.client.members(List.of(url)).filter(one -> one.member(own.self()).isEmpty());
      String problem =
          ("the member at %s was not started from the same data: stop the members of the old"
                  + " cluster, and give all new ones the same --restore-from, --bump-revision and"
                  + " --initial-cluster, and an empty --data-dir")
              .formatted(url);
      if (other.filter(RemoteCluster::hasFormed).isPresent()) {
        throw StartRefused.because("%s", problem);
      }
      other.ifPresent(cluster -> log.warn(problem));
    }
  }

  private Bootstrap join() throws StartRefused {
    RemoteCluster running =
        client
            .members(othersUrls(settings))
            .orElseThrow(() ->
                StartRefused.because(
                    "cannot fetch cluster info from peer urls: could not retrieve cluster"
                        + " information from the given urls"));
    return begin(running, match(running).get(settings.name()));
  }

  private Bootstrap begin(RemoteCluster running, RemoteCluster.Member self) throws StartRefused {
    if (!isCompatible(running, self.id())) {
      throw StartRefused.because("incomptible with current running cluster");
    }
    refuseStarted(Optional.of(self));
    var peerUrls = new TreeMap<MemberId, List<String>>();
    running.members().forEach(member -> peerUrls.put(member.id(), member.peerUrls()));
    return new Bootstrap(self.id(), running.clusterId(), Optional.empty(), new PeerUrls(peerUrls));
  }

  /** All URLs of the other members, sorted. */
  static List<MemberUrl> othersUrls(NodeSettings settings) {
    return settings.initialCluster().members().entrySet().stream()
        .filter(member -> !member.getKey().equals(settings.name()))
        .flatMap(member -> member.getValue().stream())
        .sorted()
        .toList();
  }

  /**
   * Maps each name in {@code --initial-cluster} to the running cluster's member with the same peer
   * URLs.
   */
  private Map<String, RemoteCluster.Member> match(RemoteCluster running) throws StartRefused {
    Map<String, List<MemberUrl>> given = settings.initialCluster().members();
    if (given.size() != running.members().size()) {
      throw invalid(running, "member count is unequal");
    }
    UrlAddresses addresses = new UrlAddresses();
    List<RemoteCluster.Member> left = new ArrayList<>(running.members());
    Map<String, RemoteCluster.Member> byName = new TreeMap<>();
    List<String> unmatched = new ArrayList<>();
    given.forEach((name, urls) ->
        left.stream()
            .filter(member -> addresses.areSame(urls, MemberUrl.parseReachable(member.peerUrls())))
            .findFirst()
            .ifPresentOrElse(
                member -> {
                  left.remove(member);
                  byName.put(name, member);
                },
                () -> unmatched.add(name + "=" + MemberUrl.join(urls))));
    if (!unmatched.isEmpty()) {
      throw invalid(
          running,
          "unmatched member while checking PeerURLs: the cluster has none at "
              + String.join(", ", unmatched));
    }
    return byName;
  }

  /**
   * Returns whether at least one other member reports a cluster version, and none reports one out
   * of range.
   */
  private boolean isCompatible(RemoteCluster running, MemberId self) {
    boolean known = false;
    for (RemoteCluster.Member member : running.members()) {
      if (member.id().equals(self)) {
        continue;
      }
      Optional<Integer> version =
          client
              .clusterVersion(MemberUrl.parseReachable(member.peerUrls()))
              .flatMap(Joining::number);
      if (version.filter(number -> number < VERSION_MIN || number > VERSION_MAX).isPresent()) {
        return false;
      }
      known |= version.isPresent();
    }
    return known;
  }

  private static Optional<Integer> number(String version) {
    String[] parts = version.split("\\.");
    try {
      return Optional.of(1000 * Integer.parseInt(parts[0]) + Integer.parseInt(parts[1]));
    } catch (NumberFormatException | ArrayIndexOutOfBoundsException e) {
      return Optional.empty(); // "not_decided"
    }
  }

  static void refuseStarted(Optional<RemoteCluster.Member> self) throws StartRefused {
    if (self.filter(RemoteCluster.Member::hasRun).isPresent()) {
      throw StartRefused.identity(
          "member " + self.get().id() + " has already been bootstrapped",
          "the member ran on another data directory: check the volume and start it on that one, or"
              + " remove the member from the cluster and add it again");
    }
  }

  private static StartRefused invalid(RemoteCluster running, String why) {
    return StartRefused.because("error validating peerURLs %s: %s", running, why);
  }
}
