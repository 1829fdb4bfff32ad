package io.conclave.cluster;

import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.cluster.MemberStatus.Role;
import io.conclave.keyspace.DiskLimit;
import io.conclave.keyspace.VersionPolicy;
import io.conclave.member.MemberView;
import io.conclave.member.Publications;
import io.conclave.member.recovery.Wait;
import io.conclave.metrics.Metrics;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.PeerProgress;
import io.conclave.settings.MemoryShortage;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Measures the status of the local member. Thread-safe. */
public final class StatusSampler implements Supplier<MemberStatus> {
  private final Publications raft;
  private final Metrics metrics;
  private final String version;
  private final Set<Figure> flags;
  private final VersionPolicy versions;
  private final RecentSyncs syncs = new RecentSyncs();
  private final long startNanos = System.nanoTime();

  /** Creates a sampler. Each of the {@code flags} has the value 1 in every status. */
  public StatusSampler(
      Publications raft,
      Metrics metrics,
      String version,
      VersionPolicy versions,
      Set<Figure> flags) {
    this.flags = Set.copyOf(flags);
    this.versions = versions;
    this.raft = raft;
    this.metrics = metrics;
    this.version = version;
  }

  /** Records what a status says about the last minute. Call this at least once a second. */
  public void sample() {
    syncs.sample(uptimeMillis(), metrics.journalSyncs.get(), metrics.journalSyncNanos.get() / 1000);
  }

  private long uptimeMillis() {
    return (System.nanoTime() - startNanos) / 1_000_000;
  }

  @Override
  public MemberStatus get() {
    MemberView view = raft.view().get();
    Map<Figure, Long> figures = new EnumMap<>(Figure.class);
    BiConsumer<Figure, OptionalLong> ifKnown =
        (figure, value) -> value.ifPresent(known -> figures.put(figure, known));
    figures.put(Figure.UPTIME_MILLIS, uptimeMillis());
    figures.put(Figure.TERM, view.term());
    figures.put(Figure.COMMIT_INDEX, view.commitIndex());
    figures.put(Figure.APPLIED_INDEX, view.appliedIndex());
    LogPosition last = raft.lastEntry().get();
    figures.put(Figure.LAST_LOG_TERM, last.term());
    figures.put(Figure.LAST_LOG_INDEX, last.index());
    ifKnown.accept(Figure.DISK_FREE, metrics.diskFreeBytes.current().min());
    ifKnown.accept(Figure.DISK_RESERVE, metrics.diskReserveBytes.current().min());
    if (metrics.diskFreeInodes.current().anyMatch(free -> free < DiskLimit.RESERVED_INODES)) {
      figures.put(Figure.LACKS_INODES, 1L);
    }
    ifKnown.accept(Figure.MEMORY, metrics.residentBytes());
    MemoryShortage.ofProcess()
        .ifPresent(shortage -> {
          figures.put(Figure.MEMORY_LIMIT, shortage.limitBytes());
          figures.put(Figure.MEMORY_NEEDED, shortage.neededBytes());
        });
    ifKnown.accept(Figure.KEY_BYTES, metrics.treeBytes.current().min());
    ifKnown.accept(Figure.KEY_BYTES_MAX, metrics.treeLimitBytes.current().min());
    ifKnown.accept(Figure.DATA_BYTES, metrics.dataBytes.current().min());
    figures.put(Figure.LEASES, (long) raft.tree().get().leaseCount());
    figures.put(Figure.LEASE_BYTES, raft.tree().get().leaseBytes());
    ifKnown.accept(Figure.QUOTA_BYTES, metrics.quotaBytes.current().min());
    ifKnown.accept(Figure.NO_SPACE, metrics.noSpace.current().min());
    ifKnown.accept(Figure.DAMAGED_VALUES, metrics.damagedValues.current().min());
    ifKnown.accept(Figure.CERTIFICATE_SECONDS, metrics.certificateExpiry.current().min());
    ifKnown.accept(Figure.CLIENT_CA_UNENFORCED, metrics.caUnenforced.current("client"));
    ifKnown.accept(Figure.PEER_CA_UNENFORCED, metrics.caUnenforced.current("peer"));
    figures.put(Figure.AUTH_ENABLED, raft.tree().get().auth().isEnabled() ? 1L : 0L);
    switch (raft.agreement().get().verdict()) {
      case DIFFERS -> figures.put(Figure.DIFFERS, 1L);
      case NO_MAJORITY -> figures.put(Figure.NO_MAJORITY, 1L);
      case UNCHECKED, AGREES -> {}
    }
    if (raft.awaitsPromotion().get()) {
      figures.put(Figure.AWAITS_PROMOTION, 1L);
    }
    if (!raft.waits().isEmpty()) {
      figures.put(Figure.WAITS, Wait.toBits(raft.waits()));
    }
    flags.forEach(flag -> figures.put(flag, 1L));
    metrics
        .ignoredFlags
        .current()
        .forEach(one -> figures.merge(Figure.IGNORED_FLAGS, one, Long::sum));
    figures.put(Figure.HOLDS_VERSION, versions.isHeld() ? 1L : 0L);
    figures.put(Figure.PREVIOUS_FORMAT, (long) versions.previous());
    figures.put(Figure.LATEST_FORMAT, (long) versions.latest());
    if (view.ready()) {
      figures.put(Figure.NEW_FORMATS, versions.usesNewFormats(raft.tree().get()) ? 1L : 0L);
    }
    figures.put(Figure.WRITES, metrics.storeWrites.current().sum());
    figures.put(
        Figure.REQUESTS,
        metrics.grpc.requestMessages()
            + (long)
                metrics.httpReceived.collect().getDataPoints().stream()
                    .mapToDouble(CounterDataPointSnapshot::getValue)
                    .sum());
    addDurations(metrics.proposals, Figure.PROPOSALS, Figure.PROPOSAL_MICROS, figures);
    addDurations(metrics.journalAppends, Figure.SYNCS, Figure.SYNC_MICROS, figures);
    figures.put(Figure.SLOW_SYNC_MICROS, syncs.slowMicros());
    raft.stall().get().ifPresent(stall -> figures.put(Figure.ofStall(stall), 1L));
    switch (raft.fitness().get().conditionOf(view.self())) {
      case STARVED -> figures.put(Figure.STARVED, 1L);
      case LAGGING -> figures.put(Figure.LAGS, 1L);
      default -> {}
    }
    if (raft.fitness().get().writesWait(view.leader(), view.commitIndex())) {
      figures.put(Figure.WRITES_WAIT, 1L);
    }
    addRepairs(figures);
    Role role = view.isLeader() ? Role.LEADER : view.hasLeader() ? Role.FOLLOWER : Role.NO_LEADER;
    List<PeerProgress> followers = raft.progress().get();
    return new MemberStatus(role, version, figures, peerLag(followers))
        .withTransfers(raft.replication().transfers().to(followers, System.nanoTime()));
  }

  private void addRepairs(Map<Figure, Long> figures) {
    long now = System.currentTimeMillis();
    for (var tally : metrics.repairs.tallies().entrySet()) {
      figures.put(Figure.countOf(tally.getKey()), tally.getValue().count());
      figures.put(Figure.ageOf(tally.getKey()), tally.getValue().ageSeconds(now));
    }
  }

  private static void addDurations(
      Histogram durations, Figure count, Figure micros, Map<Figure, Long> figures) {
    for (HistogramDataPointSnapshot point : durations.collect().getDataPoints()) {
      figures.merge(count, point.getCount(), Long::sum);
      figures.merge(micros, (long) (point.getSum() * 1e6), Long::sum);
    }
  }

  /** Compares the match indexes with each other, because only they are from the same moment. */
  private static Map<MemberId, Long> peerLag(List<PeerProgress> progress) {
    long newest = progress.stream().mapToLong(PeerProgress::matchIndex).max().orElse(0);
    Map<MemberId, Long> lag = new HashMap<>();
    progress.forEach(peer -> lag.put(peer.peer(), newest - peer.matchIndex()));
    return lag;
  }
}
