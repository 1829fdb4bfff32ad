package io.conclave.api.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.sun.management.UnixOperatingSystemMXBean;
import io.conclave.api.EtcdVersion;
import io.conclave.api.MemberGateways;
import io.conclave.json.JsonBytes;
import io.conclave.keyspace.TreeLimit;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.StoreStats;
import io.conclave.keyspace.state.StoreStats.Counter;
import io.conclave.member.MemberView;
import io.conclave.member.agreement.Agreement;
import io.conclave.member.recovery.Wait;
import io.conclave.metrics.Metrics;
import io.conclave.net.http.RequestBodies;
import io.conclave.net.http.Responses;
import io.conclave.watch.WatchStats;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpCharsets;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.util.ByteString;

/**
 * Serves {@code /metrics} and {@code /debug/vars} (spec v2-cluster §11, divergence 21), and
 * registers the metrics of the member and the store.
 */
public final class MetricsRoutes {
  private static final ContentType PROMETHEUS = ContentTypes.parse("text/plain; version=0.0.4");

  private static final Duration SCRAPE_INTERVAL_MIN = Duration.ofMillis(100);

  /** Pekko's own JSON type never shows a charset. */
  private static final ContentType JSON_UTF8 =
      MediaTypes.customWithOpenCharset("application", "json", Map.of(), false)
          .toContentType(HttpCharsets.custom("utf-8"));

  /** Matches a sample of a quota, up to the end of its prefix. */
  private static final Pattern QUOTA_PREFIX =
      Pattern.compile("(?md)^(conclave_prefix_quota_\\w+\\{prefix=\")(.*)(?=\"})");

  /** The text of all metrics, and the same for readers who may not know the names of keys. */
  private record Scrape(ByteString named, ByteString anonymous) {}

  /** Keeps a reader from finding a prefix by trying names. */
  private final String salt = UUID.randomUUID().toString();

  private final MemberGateways gateways;
  private final Metrics metrics;
  private final Executor executor;

  /** The scrape that is scheduled but has not begun, or null if there is none. */
  private CompletableFuture<Scrape> nextScrape;

  private long earliestScrapeNanos = System.nanoTime();

  public MetricsRoutes(
      ActorSystem<?> system, MemberGateways gateways, RequestBodies bodies, EtcdVersion version) {
    this.gateways = gateways;
    this.metrics = Metrics.of(system);
    this.executor = system.executionContext();
    bodies.registerMetrics(metrics);
    registerVersions(version);
    registerMember();
    registerStore();
    registerV3Keys();
    metrics.fileDescriptors.read(() -> fileDescriptors().getOpenFileDescriptorCount());
    metrics.fileDescriptorsMax.read(() -> fileDescriptors().getMaxFileDescriptorCount());
  }

  /** etcd's label for the cluster has no patch number. */
  private void registerVersions(EtcdVersion version) {
    metrics.serverVersion.read(version.server(), () -> 1);
    metrics.clusterVersion.readAll(() -> {
      String cluster = version.cluster(gateways.published().tree().get());
      return cluster.isEmpty() ? Map.of() : Map.of(cluster.replaceFirst("\\.\\d+$", ""), 1L);
    });
  }

  private void registerMember() {
    Supplier<MemberView> view = gateways.published().view()::get;
    metrics.hasLeader.read(() -> view.get().hasLeader() ? 1 : 0);
    metrics.isLeader.read(() -> view.get().isLeader() ? 1 : 0);
    metrics.leadersSeen.read(() -> gateways.published().replication().leadersSeen());
    metrics.isLearner.read(
        () -> gateways.published().tree().get().membership().isLearner(view.get().self()) ? 1 : 0);
    metrics.memberId.read(view.get().self().toString(), () -> 1);
    metrics.lateHeartbeats.read(gateways.published().replication()::lateHeartbeats);
    metrics.receivedHeartbeats.read(gateways.published().replication()::receivedHeartbeats);
    metrics.droppedTicks.read(gateways.published().replication()::droppedTicks);
    metrics.term.read(() -> view.get().term());
    metrics.committed.read(() -> view.get().commitIndex());
    metrics.applied.read(() -> view.get().appliedIndex());
    metrics.proposalsPending.read(gateways.member()::proposals);
    metrics.proposalBytesPending.read(gateways.member()::proposalBytes);
    metrics.readsPending.read(gateways.member()::reads);
    metrics.readsFailed.read(gateways.member()::failedReads);
  }

  private void registerV3Keys() {
    Supplier<KeySpace> tree = gateways.published().tree()::get;
    metrics.v3.keys.read(() -> tree.get().keyCount());
    metrics.v3.leases.read(() -> tree.get().leaseCount());
    metrics.v3.quotaLimits.readAll(() -> byPrefix(PrefixQuota::limitBytes));
    metrics.v3.quotaUses.readAll(() -> byPrefix(tree.get()::usedBytes));
    metrics.v3.quotaRefusals.readAll(() -> byPrefix(PrefixQuota::refusals));
    metrics.v3.revision.read(() -> tree.get().revision());
    metrics.v3.compactRevision.read(() -> {
      long compacted = tree.get().changes().compacted();
      return compacted == 0 ? -1 : compacted;
    });
  }

  private Map<String, Long> byPrefix(Function<PrefixQuota, Long> figure) {
    return gateways.published().tree().get().quotas().list().stream()
        .collect(Collectors.toMap(PrefixQuota::name, figure));
  }

  private void registerStore() {
    Supplier<KeySpace> tree = gateways.published().tree()::get;
    registerWrites("set", Counter.SETS_SUCCESS, Counter.SETS_FAIL);
    registerWrites("create", Counter.CREATE_SUCCESS, Counter.CREATE_FAIL);
    registerWrites("update", Counter.UPDATE_SUCCESS, Counter.UPDATE_FAIL);
    registerWrites("delete", Counter.DELETE_SUCCESS, Counter.DELETE_FAIL);
    registerWrites(
        "compareAndSwap", Counter.COMPARE_AND_SWAP_SUCCESS, Counter.COMPARE_AND_SWAP_FAIL);
    registerWrites(
        "compareAndDelete", Counter.COMPARE_AND_DELETE_SUCCESS, Counter.COMPARE_AND_DELETE_FAIL);
    metrics.storeExpires.read(() -> tree.get().stats().get(Counter.EXPIRE_COUNT));
    metrics.storeIndex.read(() -> tree.get().index());
    registerSpace();
    Supplier<Agreement> agreement = gateways.published().agreement()::get;
    metrics.stateCheckIndex.read(() -> agreement.get().index());
    metrics.stateCorrupt.read(() -> agreement.get().problem().isPresent() ? 1 : 0);
    for (Wait wait : Wait.values()) {
      metrics.waiting.read(wait.label(), () -> gateways.published().waits().contains(wait) ? 1 : 0);
    }
    metrics.historyBytes.read(() -> tree.get().history().bytes());
    Supplier<WatchStats> watches = gateways.watchStats()::get;
    metrics.watchers.read(() -> watches.get().watchers());
    metrics.watchesSlow.read(() -> watches.get().slow());
  }

  private void registerSpace() {
    Supplier<KeySpace> tree = gateways.published().tree()::get;
    TreeLimit limit = gateways.space().limit();
    metrics.treeBytes.read(() -> limit.use(TreeLimit.Kind.HEAP, tree.get()).bytes());
    metrics.treeLimitBytes.read(limit::heapBytesMax);
    metrics.dataBytes.read(() -> tree.get().treeBytes());
    metrics.quotaBytes.read(() -> limit.reportedQuotaBytes(tree.get()));
    metrics.capacityBytes.read(() -> {
      long bytes = limit.capacityBytes(tree.get(), gateways.disk());
      return bytes == Long.MAX_VALUE ? -1 : bytes;
    });
    metrics.noSpace.read(() -> gateways.spaceProblem().isPresent() ? 1 : 0);
    metrics.changeBytes.read(() -> tree.get().changes().bytes());
    metrics.changeHeapBytes.read(() -> tree.get().changes().heapBytes());
    metrics.valueFileBytes.read(() -> gateways.values().usage().diskBytes());
    metrics.damagedValues.read(() -> gateways.values().usage().damagedValues());
  }

  /** Registers the write counter of one action. As in etcd, it includes successes and failures. */
  private void registerWrites(String action, Counter success, Counter fail) {
    metrics.storeWrites.read(
        action,
        () -> {
          StoreStats stats = gateways.published().tree().get().stats();
          return stats.get(success) + stats.get(fail);
        });
  }

  /**
   * Returns the {@code /metrics} response, which is served for any HTTP method. With authentication
   * on, it has aliases in place of the prefixes of quotas.
   */
  public CompletionStage<HttpResponse> metrics() {
    return scrape().thenApply(scrape -> Responses.of(200, PROMETHEUS, scrape.anonymous()));
  }

  /** Like {@link #metrics}, but always with the prefixes, for the URLs that only monitors reach. */
  public CompletionStage<HttpResponse> metricsWithPrefixes() {
    return scrape().thenApply(scrape -> Responses.of(200, PROMETHEUS, scrape.named()));
  }

  /**
   * Returns the text of all metrics, collected after this call. Collecting takes milliseconds, and
   * a client can send a thousand requests in one packet, so all waiting callers share the next
   * scrape.
   */
  private synchronized CompletionStage<Scrape> scrape() {
    if (nextScrape == null) {
      nextScrape = new CompletableFuture<>();
      long wait = Math.max(0, earliestScrapeNanos - System.nanoTime());
      CompletableFuture.delayedExecutor(wait, NANOSECONDS, executor).execute(this::read);
    }
    return nextScrape;
  }

  private void read() {
    CompletableFuture<Scrape> pending;
    synchronized (this) {
      pending = nextScrape;
      nextScrape = null;
      earliestScrapeNanos = System.nanoTime() + SCRAPE_INTERVAL_MIN.toNanos();
    }
    pending.completeAsync(this::collect, Runnable::run);
  }

  private Scrape collect() {
    String text = metrics.toString();
    ByteString named = ByteString.fromString(text);
    if (!gateways.published().tree().get().auth().isEnabled()) {
      return new Scrape(named, named);
    }
    String anonymous =
        QUOTA_PREFIX.matcher(text).replaceAll(sample -> "$1" + alias(sample.group(2)));
    return new Scrape(named, ByteString.fromString(anonymous));
  }

  /** Each quota keeps a series of its own, so that the alerts work as they do with its name. */
  private String alias(String prefix) {
    return "hidden-" + UUID.nameUUIDFromBytes((salt + prefix).getBytes(UTF_8));
  }

  public HttpResponse vars() {
    MemberView view = gateways.published().view().get();
    JsonBytes json = new JsonBytes(1024);
    json.raw("{\n\"cmdline\": ");
    json.raw('[').string(ProcessHandle.current().info().command().orElse("")).raw(']');
    json.raw(",\n\"file_descriptor_limit\": ")
        .number(fileDescriptors().getMaxFileDescriptorCount());
    memory(json.raw(",\n\"memstats\": "));
    json.raw(",\n\"raft.status\": {\"id\":").string(view.self().toString());
    json.raw(",\"term\":").number(view.term());
    json.raw(",\"commit\":").number(view.commitIndex());
    json.raw(",\"lead\":").string(view.leader().toString());
    json.raw(",\"raftState\":").string(view.state()).raw("}\n}\n");
    return Responses.of(200, JSON_UTF8, json.toByteString());
  }

  private static void memory(JsonBytes json) {
    MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
    json.raw("{\"heapUsed\":").number(memory.getHeapMemoryUsage().getUsed());
    json.raw(",\"heapCommitted\":").number(memory.getHeapMemoryUsage().getCommitted());
    json.raw(",\"heapMax\":").number(memory.getHeapMemoryUsage().getMax());
    json.raw(",\"nonHeapUsed\":").number(memory.getNonHeapMemoryUsage().getUsed()).raw('}');
  }

  private static UnixOperatingSystemMXBean fileDescriptors() {
    return (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
  }
}
