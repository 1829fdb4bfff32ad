package io.conclave.api.routes;

import static io.conclave.base.Require.require;

import com.typesafe.config.ConfigFactory;
import io.conclave.api.MemberGateways;
import io.conclave.api.SnapshotFile;
import io.conclave.cluster.StatusBoard;
import io.conclave.cluster.StatusSampler;
import io.conclave.keyspace.DiskLimit;
import io.conclave.keyspace.KeySpaceSettings;
import io.conclave.keyspace.Published;
import io.conclave.keyspace.SpaceAlarm;
import io.conclave.keyspace.ValueStore;
import io.conclave.keyspace.VersionPolicy;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.ApplyingMember;
import io.conclave.member.MemberAccess;
import io.conclave.member.MemberView;
import io.conclave.member.Publications;
import io.conclave.metrics.Metrics;
import io.conclave.net.clients.ClientReport;
import io.conclave.net.clients.ClientTracking;
import io.conclave.net.http.HttpServer;
import io.conclave.net.http.HttpSettings;
import io.conclave.net.http.OtherProtocol;
import io.conclave.net.http.RequestHandler;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Role;
import io.conclave.watch.EventLog;
import io.conclave.watch.WatchFeed;
import io.conclave.watch.WatchRequest;
import io.conclave.watch.WatchStats;
import io.conclave.watch.WatcherHub;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.event.Level;

/**
 * Both servers of one member in this process: everything real but the log (see {@link
 * ApplyingMember}).
 */
public final class TestServer implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final LongSupplier nanoTime;
  private final ActorTestKit kit;
  private final MemberGateways gateways;
  private final List<Level> levels = new ArrayList<>();
  private final Apis apis;
  private final HttpServer client;
  private final HttpServer peer;
  private final HttpServer monitoring;
  private volatile SnapshotFile.Source snapshots =
      (unused, unused2, unused3) -> {
        throw new IOException("not in this test");
      };

  private TestServer(
      String overrides, int clientPort, int peerPort, LongSupplier nanoTime, ValueKeeper values) {
    this.nanoTime = nanoTime;
    var config =
        ConfigFactory.parseString(overrides).withFallback(ConfigFactory.load("test-server"));
    kit = ActorTestKit.create("test", config);
    var access = new MemberAccess(new MemberAccess.Limits(10_000, 256 << 20, 10_000));
    var published =
        Publications.ofStarting(
            ApplyingMember.SELF,
            ApplyingMember.CLUSTER,
            KeySpace.initial(KeySpace.HISTORY_MAX_DEFAULT));
    var stats = new Published<>(WatchStats.NONE);
    var eventLog = new EventLog(100_000, config.getBytes("conclave.http.watch-bytes-max"));
    var hub = kit.spawn(WatcherHub.create(published.tree()::get, stats::set, eventLog));
    gateways =
        new MemberGateways(
            published,
            access,
            new SpaceAlarm(KeySpaceSettings.from(config).limit()),
            ValueStore.IN_HEAP,
            hub.<WatchRequest>narrow(),
            stats,
            Duration.ofSeconds(7),
            config.getDuration("conclave.raft.election-timeout"),
            config.getBoolean("conclave.raft.strict-reconfig-check"),
            "golden",
            Instant.now(),
            levels::add,
            new DiskLimit(() -> Long.MAX_VALUE, () -> false),
            (tree, position, demand) -> {
              throw new IOException("not in this test");
            },
            (tree, position, demand) -> snapshots.open(tree, position, demand),
            new StatusBoard(
                published,
                new StatusSampler(
                    published, Metrics.of(kit.system()), "test", VersionPolicy.DEFAULT, Set.of()),
                false,
                nanoTime));
    var settings = HttpSettings.from(config);
    apis = new Apis(kit.system(), settings, gateways, Optional.empty(), nanoTime);
    var handlers = new RootHandlers(kit.system(), settings, gateways, apis);
    client =
        start(
            settings,
            clientPort,
            handlers.clients(),
            apis.grpc(CompletableFuture.completedFuture(null)),
            apis.tracking());
    monitoring =
        start(settings, 0, handlers.monitoring(), Optional.empty(), ClientTracking.withoutUsers());
    peer =
        start(
            settings, peerPort, handlers.peers(), Optional.empty(), ClientTracking.withoutUsers());
    kit.spawn(
        ApplyingMember.create(
            access,
            published,
            new WatchFeed(hub, eventLog),
            values,
            "golden",
            List.of("http://127.0.0.1:" + peer.addresses().getFirst().getPort()),
            List.of(url())));
    await("member is ready", () -> published.view().get().ready());
    published.caughtUp().complete(null);
    published.founded().complete(null);
  }

  /** On free ports. */
  public static TestServer start() {
    return start("");
  }

  /**
   * @param overrides settings in HOCON
   */
  public static TestServer start(String overrides) {
    return start(overrides, System::nanoTime);
  }

  /**
   * @param nanoTime a clock that the test advances, by which rights expire and connections become
   *     idle
   */
  public static TestServer start(String overrides, LongSupplier nanoTime) {
    return new TestServer(overrides, 0, 0, nanoTime, ValueKeeper.IN_HEAP);
  }

  /** Starts a server that hands its large values to {@code values}. */
  public static TestServer startWith(ValueKeeper values, String overrides) {
    return new TestServer(overrides, 0, 0, System::nanoTime, values);
  }

  /** Serves on the port that is given, and on the next one for peers, until it is killed. */
  public static void main(String[] args) {
    int port = Integer.parseInt(args[0]);
    new TestServer(
        args.length > 1 ? args[1] : "", port, port + 1, System::nanoTime, ValueKeeper.IN_HEAP);
  }

  /** Sets the source of the files that the call {@code Snapshot} sends. */
  public void serveSnapshots(SnapshotFile.Source source) {
    snapshots = source;
  }

  public int clientPort() {
    return client.addresses().getFirst().getPort();
  }

  public int metricsPort() {
    return monitoring.addresses().getFirst().getPort();
  }

  public int peerPort() {
    return peer.addresses().getFirst().getPort();
  }

  /** The base of client URLs. */
  public String url() {
    return "http://127.0.0.1:" + clientPort();
  }

  public MemberGateways gateways() {
    return gateways;
  }

  /** Returns the levels that were set through {@code /config/local/log}, in order. */
  public List<Level> levels() {
    return levels;
  }

  public ClientReport clients() {
    return apis.clients.report();
  }

  public HttpServer client() {
    return client;
  }

  public ActorSystem<?> system() {
    return kit.system();
  }

  /** Waits until {@code holds}; fails after some seconds, naming the fact. */
  public void await(String fact, BooleanSupplier holds) {
    kit.createTestProbe()
        .awaitAssert(
            PATIENCE,
            () -> {
              require(holds.getAsBoolean(), "not so: %s", fact);
              return true;
            });
  }

  /** From now on the member is a follower that knows no leader. */
  public void loseLeader() {
    MemberView led = gateways.published().view().get();
    gateways
        .published()
        .view()
        .set(
            new MemberView(
                led.self(),
                led.clusterId(),
                Role.FOLLOWER,
                led.term(),
                MemberId.NONE,
                0,
                led.commitIndex(),
                led.appliedIndex(),
                true));
  }

  /**
   * Returns the value of a metric without labels. It does not request {@code /metrics}, whose
   * response would itself use the budgets that the tests watch.
   */
  public long metric(String name) {
    return Metrics.of(kit.system())
        .toString()
        .lines()
        .filter(line -> line.startsWith(name + " "))
        .mapToLong(line -> (long) Double.parseDouble(line.split(" ")[1]))
        .sum();
  }

  /** Watches that the hub knows of. */
  public int watchers() {
    return gateways.watchStats().get().watchers();
  }

  /** Stops as a member does, and waits until it is done. */
  public void stop() {
    apis.stop();
    client.stop().toCompletableFuture().join();
    monitoring.stop().toCompletableFuture().join();
    peer.stop().toCompletableFuture().join();
  }

  /** Takes the first step of a stop, which leaves the connections open. */
  public CompletableFuture<Void> stopApis() {
    return apis.stop();
  }

  @Override
  public void close() {
    stop();
    kit.shutdownTestKit();
  }

  private HttpServer start(
      HttpSettings settings,
      int port,
      RequestHandler handler,
      Optional<OtherProtocol> other,
      ClientTracking tracking) {
    return HttpServer.start(
            kit.system(),
            settings,
            List.of(
                new HttpServer.Service(
                    List.of(URI.create("http://127.0.0.1:" + port)), handler, other)),
            Optional.empty(),
            tracking,
            nanoTime)
        .toCompletableFuture()
        .join();
  }
}
