package io.conclave.node.flags;

import io.conclave.member.RaftSettings;
import io.conclave.net.http.HostPort;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.tls.TlsPolicy;
import io.conclave.node.log.StartupLog;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The validated settings of a member, from flags and environment variables. Contradictory values
 * never get here. Whether the machine can provide the ports and directories is checked later.
 *
 * @param name the name of this member
 * @param dataDirectory the data directory as given; may not exist yet
 * @param journalDirectory the value of {@code --wal-dir}, if the journal is outside the data
 *     directory
 * @param snapshotCount number of applied entries between two snapshots, at least 1
 * @param heartbeatInterval time between heartbeats, at least 10 ms
 * @param electionTimeout the election timeout: at least five heartbeats, at most 50 s
 * @param listenPeerUrls the URLs to listen on for peers; sorted and not empty, like the other peer
 *     and client URL lists
 * @param listenClientHttpUrls the URLs that serve HTTP instead of the client URLs; may be empty
 * @param listenMetricsUrls the URLs to listen on for monitoring; sorted, and may be empty
 * @param maxSnapshots number of snapshot files to keep, 0 for all
 * @param watchHistory number of past events that watches can go back to, 1 to {@value
 *     #WATCH_HISTORY_MAX}
 * @param corsOrigins the origins allowed for browsers, {@code *} for all
 * @param ui the value of {@code --ui}
 * @param v3 whether the v3 API is served
 * @param v3Settings the values of the flags that concern the v3 API, by their keys in the
 *     configuration
 * @param http2Settings the values of the HTTP/2 flags, by their keys in the configuration
 * @param initialCluster the founding members, which may lack this one; used only while the data
 *     directory is empty
 * @param clusterToken distinguishes clusters with equal URLs
 * @param joinsCluster whether a member with an empty data directory joins an existing cluster
 * @param restoreFrom the backup from which an empty data directory is initialized
 * @param importFlags how etcd's data is imported
 * @param forceNewCluster whether the member continues alone with the data it has
 */
public record NodeSettings(
    String name,
    Path dataDirectory,
    Optional<Path> journalDirectory,
    long snapshotCount,
    Duration heartbeatInterval,
    Duration electionTimeout,
    List<MemberUrl> listenPeerUrls,
    List<MemberUrl> listenClientUrls,
    List<MemberUrl> listenClientHttpUrls,
    List<MemberUrl> listenMetricsUrls,
    List<MemberUrl> advertisePeerUrls,
    boolean advertisePeerUrlsGiven,
    List<MemberUrl> advertiseClientUrls,
    int maxSnapshots,
    int watchHistory,
    List<String> corsOrigins,
    String ui,
    boolean v3,
    Map<String, Object> v3Settings,
    Map<String, Object> http2Settings,
    InitialCluster initialCluster,
    String clusterToken,
    boolean joinsCluster,
    Optional<AutoJoinFlags> autoJoin,
    Optional<AccessLogFlags> accessLog,
    Optional<Path> restoreFrom,
    ImportFlags importFlags,
    boolean forceNewCluster,
    boolean strictReconfigCheck,
    TlsSettings peerTls,
    TlsSettings clientTls) {
  /** Longest election timeout, in ms. */
  static final long ELECTION_TIMEOUT_MS_MAX = 50_000;

  /**
   * Maximum value of {@code --watch-history}. The heap that these events take has its own limit.
   */
  static final int WATCH_HISTORY_MAX = 1_000_000;

  /** Upper bound for {@code --max-snapshots}, which in practice means keeping all files. */
  private static final int SNAPSHOTS_MAX = 1_000_000;

  /** The value that a {@code --snapshot-count} of 0 stands for. */
  private static final long SNAPSHOT_COUNT_DEFAULT = 10_000;

  private static final String ADVERTISE_HINT =
      "When listening on specific address(es), this etcd process must advertise accessible url(s)"
          + " to each connected client.";

  /**
   * Builds and validates the settings. The checks run in the order of etcd 2.3.8, so that the same
   * one of several problems is reported.
   *
   * @throws StartRefused for flags that contradict each other or are out of range
   */
  public static NodeSettings from(FlagValues values, StartupLog log) throws StartRefused {
    refuseTwoWaysToBootstrap(values);
    Path dataDirectory = dataDirectory(values, log);
    TlsPolicy protocols = TlsProtocolFlags.read(values, log);
    var peerTls = TlsSettings.of(TlsSide.PEER, values, protocols, dataDirectory, log);
    var clientTls = TlsSettings.of(TlsSide.CLIENT, values, protocols, dataDirectory, log);
    List<MemberUrl> listenPeerUrls =
        listenUrls(values, Flag.LISTEN_PEER_URLS, Flag.PEER_BIND_ADDR, Flag.PEER_ADDR, peerTls);
    List<MemberUrl> advertisePeerUrls =
        urls(values, Flag.INITIAL_ADVERTISE_PEER_URLS, Flag.PEER_ADDR, peerTls);
    List<MemberUrl> listenClientUrls =
        listenUrls(values, Flag.LISTEN_CLIENT_URLS, Flag.BIND_ADDR, Flag.ADDR, clientTls);
    List<MemberUrl> advertiseClientUrls =
        urls(values, Flag.ADVERTISE_CLIENT_URLS, Flag.ADDR, clientTls);
    refuseMissingClientUrls(values);
    refuseBadTimes(values);
    FeatureGate.explain(values, log);
    long heartbeat = heartbeatMillis(values, log);
    return new NodeSettings(
        values.text(Flag.NAME),
        dataDirectory,
        path(values, Flag.WAL_DIR),
        values.number(Flag.SNAPSHOT_COUNT) == 0
            ? SNAPSHOT_COUNT_DEFAULT
            : values.number(Flag.SNAPSHOT_COUNT),
        Duration.ofMillis(heartbeat),
        Duration.ofMillis(Math.max(values.number(Flag.ELECTION_TIMEOUT), 5 * heartbeat)),
        listenPeerUrls,
        listenClientUrls,
        ListenFlags.httpUrls(values, listenClientUrls, log),
        values.urls(Flag.LISTEN_METRICS_URLS),
        advertisePeerUrls,
        values.isGiven(Flag.INITIAL_ADVERTISE_PEER_URLS) || values.isGiven(Flag.PEER_ADDR),
        advertiseClientUrls,
        (int) Math.min(SNAPSHOTS_MAX, values.number(Flag.MAX_SNAPSHOTS)),
        watchHistory(values),
        values.list(Flag.CORS),
        values.text(Flag.UI),
        values.text(Flag.V3).equals("on"),
        V3Flags.settings(values, log),
        ListenFlags.settings(values, log),
        initialCluster(values, advertisePeerUrls),
        values.text(Flag.INITIAL_CLUSTER_TOKEN),
        values.text(Flag.INITIAL_CLUSTER_STATE).equals("existing"),
        AutoJoinFlags.of(values),
        AccessLogFlags.of(values, log),
        path(values, Flag.RESTORE_FROM),
        ImportFlags.of(values),
        values.isOn(Flag.FORCE_NEW_CLUSTER),
        values.isOn(Flag.STRICT_RECONFIG_CHECK),
        peerTls,
        clientTls);
  }

  /**
   * Returns a copy of these settings with founding members that were discovered elsewhere.
   *
   * @param own this member's name among the founders
   * @param members the founders, in the syntax of {@code --initial-cluster}
   * @throws StartRefused if {@code members} is invalid
   */
  public NodeSettings founding(String own, String members, String token) throws StartRefused {
    Optional<String> problem = InitialCluster.problem(members);
    if (problem.isPresent()) {
      throw StartRefused.because("the members that were found: %s", problem.get());
    }
    return new NodeSettings(
        own,
        dataDirectory,
        journalDirectory,
        snapshotCount,
        heartbeatInterval,
        electionTimeout,
        listenPeerUrls,
        listenClientUrls,
        listenClientHttpUrls,
        listenMetricsUrls,
        advertisePeerUrls,
        advertisePeerUrlsGiven,
        advertiseClientUrls,
        maxSnapshots,
        watchHistory,
        corsOrigins,
        ui,
        v3,
        v3Settings,
        http2Settings,
        InitialCluster.parse(members),
        token,
        joinsCluster,
        autoJoin,
        accessLog,
        restoreFrom,
        importFlags,
        forceNewCluster,
        strictReconfigCheck,
        peerTls,
        clientTls);
  }

  /** The listen URLs to which the certificates of the client side apply, as in etcd. */
  public List<MemberUrl> clientAndMetricsUrls() {
    return Stream.concat(allClientUrls().stream(), listenMetricsUrls.stream()).toList();
  }

  /** The listen URLs that serve the APIs for clients. */
  public List<MemberUrl> allClientUrls() {
    return Stream.concat(listenClientUrls.stream(), listenClientHttpUrls.stream()).toList();
  }

  private static void refuseTwoWaysToBootstrap(FlagValues values) throws StartRefused {
    long ways =
        List.of(Flag.DISCOVERY, Flag.INITIAL_CLUSTER, Flag.DISCOVERY_SRV).stream()
            .filter(values::isGiven)
            .count();
    if (ways > 1) {
      throw StartRefused.flags(
          "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\","
              + " \"discovery\" or \"discovery-srv\"");
    }
  }

  /**
   * Returns the URLs to listen on, from their own flag or from either of its two predecessors from
   * before etcd 2.0.
   */
  private static List<MemberUrl> listenUrls(
      FlagValues values, Flag urls, Flag bindAddress, Flag address, TlsSettings tls)
      throws StartRefused {
    if (!values.isGiven(bindAddress) && values.isGiven(address)) {
      refuseBoth(values.isGiven(urls), urls, bindAddress);
      return List.of(new MemberUrl(scheme(tls), "::", values.address(address).port()));
    }
    return urls(values, urls, bindAddress, tls);
  }

  private static List<MemberUrl> urls(FlagValues values, Flag urls, Flag address, TlsSettings tls)
      throws StartRefused {
    if (!values.isGiven(address)) {
      return values.urls(urls);
    }
    refuseBoth(values.isGiven(urls), urls, address);
    HostPort own = values.address(address);
    return List.of(new MemberUrl(scheme(tls), own.host(), own.port()));
  }

  private static void refuseBoth(boolean both, Flag one, Flag other) throws StartRefused {
    if (both) {
      throw StartRefused.flags(
          "Set only one of flags -%s and -%s".formatted(one.flagName(), other.flagName()));
    }
  }

  private static String scheme(TlsSettings tls) {
    return tls.isEmpty() ? "http" : "https";
  }

  private static void refuseMissingClientUrls(FlagValues values) throws StartRefused {
    boolean mayBecomeProxy =
        !values.text(Flag.PROXY).equals("off")
            || values.isGiven(Flag.DISCOVERY)
                && values.text(Flag.DISCOVERY_FALLBACK).equals("proxy");
    if (!mayBecomeProxy
        && !values.hasConfigFile() // etcd checks this only for flags
        && values.isGiven(Flag.LISTEN_CLIENT_URLS)
        && !values.isGiven(Flag.ADVERTISE_CLIENT_URLS)) {
      throw StartRefused.flags(
          "-advertise-client-urls is required when -listen-client-urls is set explicitly",
          ADVERTISE_HINT);
    }
  }

  private static void refuseBadTimes(FlagValues values) throws StartRefused {
    long heartbeat = values.number(Flag.HEARTBEAT_INTERVAL);
    long election = values.number(Flag.ELECTION_TIMEOUT);
    if (heartbeat > election / 5) {
      throw StartRefused.flags(
          "-election-timeout[%dms] should be at least as 5 times as -heartbeat-interval[%dms]"
              .formatted(election, heartbeat));
    }
    if (election > ELECTION_TIMEOUT_MS_MAX) {
      throw StartRefused.flags(
          "-election-timeout[%dms] is too long, and should be set less than %dms"
              .formatted(election, ELECTION_TIMEOUT_MS_MAX));
    }
    if (heartbeat < 1) {
      throw StartRefused.flags("-heartbeat-interval[0ms] should be at least 1ms");
    }
  }

  private static long heartbeatMillis(FlagValues values, StartupLog log) {
    long wanted = values.number(Flag.HEARTBEAT_INTERVAL);
    long shortest = RaftSettings.TICK_MIN.toMillis();
    if (wanted < shortest) {
      log.warn(
          "--heartbeat-interval=%d is too short: the interval is %d ms, and the election timeout at least %d ms"
              .formatted(wanted, shortest, 5 * shortest));
    }
    return Math.max(wanted, shortest);
  }

  private static int watchHistory(FlagValues values) throws StartRefused {
    long events = values.number(Flag.WATCH_HISTORY);
    if (events < 1 || events > WATCH_HISTORY_MAX) {
      throw StartRefused.flags(
          "-watch-history[%d] should be from 1 to %d".formatted(events, WATCH_HISTORY_MAX));
    }
    return (int) events;
  }

  private static Optional<Path> path(FlagValues values, Flag flag) {
    return Optional.of(values.text(flag)).filter(text -> !text.isEmpty()).map(Path::of);
  }

  private static Path dataDirectory(FlagValues values, StartupLog log) {
    Path path = values.dataDirectory();
    if (values.text(Flag.DATA_DIR).isEmpty()) {
      log.warn("no data-dir provided, using default data-dir ./" + path);
    }
    return path;
  }

  /** Without {@code --initial-cluster}, the cluster is this member alone. */
  private static InitialCluster initialCluster(FlagValues values, List<MemberUrl> ownUrls)
      throws StartRefused {
    String name = values.text(Flag.NAME);
    String text =
        values.isGiven(Flag.INITIAL_CLUSTER)
            ? values.text(Flag.INITIAL_CLUSTER)
            : InitialCluster.ofOne(name.isEmpty() ? Flag.NAME.defaultText() : name, ownUrls);
    Optional<String> problem = InitialCluster.problem(text);
    if (problem.isPresent()) {
      throw StartRefused.invalid("error setting up initial cluster: %s".formatted(problem.get()));
    }
    return InitialCluster.parse(text);
  }
}
