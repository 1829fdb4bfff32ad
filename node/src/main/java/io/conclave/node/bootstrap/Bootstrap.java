package io.conclave.node.bootstrap;

import io.conclave.member.Founding;
import io.conclave.member.recovery.ForcedStart;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.Identity;
import io.conclave.node.directory.NearbyEtcdData;
import io.conclave.node.directory.OneTimeFlags;
import io.conclave.node.directory.PeerUrls;
import io.conclave.node.flags.Flag;
import io.conclave.node.flags.FlagValues;
import io.conclave.node.flags.InitialCluster;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.disk.DataFile;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.MemberIds;
import io.conclave.raft.core.Membership;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The identity and initial membership of a member that starts on an empty data directory. The ids
 * of a new cluster and its members are derived from names, URLs and token, so all founders compute
 * the same ids without communicating (spec v2-cluster §4).
 *
 * @param self the id of this member
 * @param clusterId the cluster id, unsigned
 * @param founders the first configuration in the log; empty when joining an existing cluster
 * @param peerUrls the peer URLs of all members
 */
public record Bootstrap(
    MemberId self, long clusterId, Optional<Membership> founders, PeerUrls peerUrls) {

  /**
   * Founds or joins a cluster on an empty data directory, as the flags specify.
   *
   * @param values the flags, which may name members of a running cluster that should add this one
   * @throws StartRefused if the initial cluster does not match this member, or conflicts with what
   *     running members report
   */
  public static Bootstrap begin(NodeSettings settings, FlagValues values, StartupLog log)
      throws StartRefused {
    verify(settings);
    if (!values.clusterToJoin().isEmpty()) {
      return Joining.addAndJoin(settings, values.clusterToJoin(), values.startsAnew(), log);
    }
    if (settings.joinsCluster()) {
      return Joining.join(settings, log);
    }
    Optional<StartRefused> objection = NearbyEtcdData.objection(settings);
    if (objection.isPresent()) {
      throw objection.get();
    }
    Bootstrap bootstrap = of(settings);
    Joining.refuseSecondFounding(settings, bootstrap);
    return bootstrap;
  }

  /**
   * Returns a copy with the id of a stopped cluster that this one replaces, since its clients know
   * that id.
   */
  Bootstrap withClusterId(long replacedClusterId) {
    return new Bootstrap(self, replacedClusterId, founders, peerUrls);
  }

  /**
   * Writes this member's identity and the peer URLs to the data directory. A matching identity from
   * an earlier start is kept. The files are durable when the method returns.
   */
  public void initialize(DataDirectory directory, RandomGenerator random)
      throws IOException, StartRefused {
    boolean joins = founders.isEmpty();
    boolean initialized =
        directory
            .identity()
            .filter(known -> known.member().equals(self) && known.clusterId() == clusterId)
            .filter(known -> known.joined() == joins)
            .isPresent();
    if (!initialized) {
      directory.discardUnformed();
    }
    peerUrls.write(directory.member());
    // Written last, because a member that has joined does not query the others again.
    if (!initialized) {
      directory.write(
          new Identity(self, clusterId, Identity.newIncarnation(random), 0, joins, false));
    }
  }

  /**
   * Returns the bootstrap of a new cluster. The settings must have passed {@link #verify}.
   *
   * @throws IllegalArgumentException if the member's name is not in the initial cluster
   */
  static Bootstrap of(NodeSettings settings) {
    return of(settings.initialCluster().members(), settings.name(), settings.clusterToken());
  }

  /**
   * Returns the bootstrap of a new cluster with the given founders.
   *
   * @param founders the peer URLs of each founder, by name
   * @param name the name of this member
   * @param token the cluster token, which distinguishes clusters with equal URLs
   * @throws IllegalArgumentException if {@code name} is not among the founders
   */
  static Bootstrap of(SortedMap<String, List<MemberUrl>> founders, String name, String token) {
    if (!founders.containsKey(name)) {
      throw new IllegalArgumentException("not in the initial cluster: " + name);
    }
    var members = new TreeMap<MemberId, Membership.Member>();
    founders.forEach((founder, urls) -> {
      List<String> texts = urls.stream().map(MemberUrl::toString).toList();
      MemberId id = MemberIds.ofFounder(texts, token);
      members.put(id, new Membership.Member(id, founder, texts, false));
    });
    List<String> own = founders.get(name).stream().map(MemberUrl::toString).toList();
    var peerUrls = new TreeMap<MemberId, List<String>>();
    members.forEach((id, member) -> peerUrls.put(id, member.peerUrls()));
    return new Bootstrap(
        MemberIds.ofFounder(own, token),
        MemberIds.ofCluster(members.keySet()),
        Optional.of(Membership.of(members.values())),
        new PeerUrls(peerUrls));
  }

  /**
   * Returns the {@link Founding} that determines how the member's log begins. Its state is kept in
   * the identity file.
   *
   * @param bootstrap present if the data directory was empty
   * @param forceNewCluster whether to continue without the other members
   * @param forcing the options of such a forced start
   */
  public static Founding founding(
      DataDirectory directory,
      Optional<Bootstrap> bootstrap,
      boolean forceNewCluster,
      ForcedStart.Options forcing) {
    return new DirectoryFounding(directory, bootstrap, new AtomicBoolean(forceNewCluster), forcing);
  }

  /**
   * Checks the flags that matter only for an empty data directory, with the messages of etcd 2.3.8.
   *
   * @throws StartRefused if the initial cluster does not match this member
   */
  public static void verify(NodeSettings settings) throws StartRefused {
    InitialCluster cluster = settings.initialCluster();
    List<MemberUrl> own = cluster.members().get(settings.name());
    if (own == null) {
      throw StartRefused.invalid(
          "couldn't find local name \"%s\" in the initial cluster configuration"
              .formatted(settings.name()));
    }
    // The URLs of a joining member were registered with the cluster earlier.
    if (!settings.joinsCluster() && !sameUrls(own, settings.advertisePeerUrls())) {
      // A name that does not resolve yet may match at a later start.
      throw Stream.concat(own.stream(), settings.advertisePeerUrls().stream())
              .anyMatch(url -> new InetSocketAddress(url.host(), 0).isUnresolved())
          ? new StartRefused(StartRefused.REFUSED, mustInclude(settings), hints(settings))
          : StartRefused.invalid(mustInclude(settings), hints(settings).toArray(String[]::new));
    }
    if (cluster.hasDuplicateUrl()) {
      throw StartRefused.invalid("initial cluster %s has duplicate url".formatted(cluster));
    }
    if (cluster.members().size() > Membership.MEMBERS_MAX) {
      throw StartRefused.invalid(
          "initial cluster has %d members, the limit is %d"
              .formatted(cluster.members().size(), Membership.MEMBERS_MAX));
    }
  }

  private static String mustInclude(NodeSettings settings) {
    var items = new ArrayList<String>();
    settings.advertisePeerUrls().forEach(url -> items.add(settings.name() + "=" + url));
    return "--initial-cluster must include %s given --initial-advertise-peer-urls=%s"
        .formatted(String.join(",", items), MemberUrl.join(settings.advertisePeerUrls()));
  }

  private static List<String> hints(NodeSettings settings) {
    String usual = Flag.INITIAL_ADVERTISE_PEER_URLS.defaultText();
    return MemberUrl.join(settings.advertisePeerUrls()).equals(usual)
        ? List.of("forgot to set --initial-advertise-peer-urls flag?")
        : List.of();
  }

  /**
   * Returns whether both lists name the same addresses. Host names are resolved for the comparison.
   */
  static boolean sameUrls(List<MemberUrl> some, List<MemberUrl> others) {
    return new UrlAddresses().areSame(some, others);
  }

  private record DirectoryFounding(
      DataDirectory directory,
      Optional<Bootstrap> bootstrap,
      AtomicBoolean forced,
      ForcedStart.Options forcing)
      implements Founding {
    @Override
    public boolean forcesNewCluster() {
      return forced.get();
    }

    @Override
    public long restoreFlags() {
      return new OneTimeFlags(directory.member()).restoreFlags();
    }

    @Override
    public Beginning beginning() {
      if (identity().formed()) {
        return new Beginning.AlreadyBegun();
      }
      if (identity().joined()) {
        return new Beginning.Join();
      }
      return bootstrap
          .flatMap(Bootstrap::founders)
          .<Beginning>map(Beginning.NewCluster::new)
          .orElseGet(Beginning.AlreadyBegun::new);
    }

    @Override
    public void formed() {
      try {
        if (forced.get()) {
          new OneTimeFlags(directory.member()).recordForce(true);
          forced.set(false);
        }
        if (identity().formed()) {
          return;
        }
        directory.write(identity().asFormed());
        Files.deleteIfExists(directory.member().resolveSibling(DataFile.DISCOVERY.fileName));
      } catch (IOException e) {
        throw new UncheckedIOException("cannot write the member's identity", e);
      }
    }

    private Identity identity() {
      return directory.identity().orElseThrow();
    }
  }
}
