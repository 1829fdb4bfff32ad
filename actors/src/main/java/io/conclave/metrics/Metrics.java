package io.conclave.metrics;

import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/**
 * Declares all metrics that {@code /metrics} shows for one member, in addition to the JVM's own.
 * Code that measures something updates its counter or histogram here, or registers a supplier once
 * with its {@link Value}. Names are those of etcd 2.3.8 where it has them, otherwise those of etcd
 * 3 or our own. A metric that etcd 3 has renamed is shown under both names. Thread-safe. No
 * behaviour depends on a metric.
 */
public final class Metrics extends Declarations implements Extension {
  private static final String DATA_HELP = "Bytes of live data, which the quota limits.";

  private static final Id ID = new Id();
  private static final String RESIDENT_MEMORY = "process_resident_memory_bytes";

  public final GrpcMetrics grpc = new GrpcMetrics(registry);
  public final V3Metrics v3 = new V3Metrics(registry);
  public final PeerMetrics peers = new PeerMetrics(registry);
  public final Repairs repairs = new Repairs();

  // The versions of /version, the feature gates and the alarms.
  public final Value serverVersion =
      gauge(
          "etcd_server_version",
          "Always 1; the label is the etcd version of this member.",
          "server_version");
  public final Value clusterVersion =
      gauge(
          "etcd_cluster_version",
          "Always 1; the label is the etcd version of the cluster.",
          "cluster_version");

  public final Value features =
      gauge("etcd_server_feature_enabled", "1 if the feature of a gate is on.", "stage", "name");
  public final Value alarms =
      gauge(
          "etcd_debugging_server_alarms",
          "1 for each active alarm in the cluster.",
          "server_id",
          "alarm_type");

  // The keys API, watches excepted.
  public final Counter httpReceived =
      counter(
          "etcd_http_received_total",
          "Requests to the keys API that were parsed successfully.",
          "method");
  public final Counter httpFailed =
      counter(
          "etcd_http_failed_total",
          "Requests to the keys API that got an error response.",
          "method",
          "code");
  public final Histogram httpSuccessful =
      durations(
          0.0005,
          13,
          "etcd_http_successful_duration_second",
          "Time from a request to its successful response.",
          "method");

  // Memory used by HTTP requests and responses.
  public final Value headBytes =
      gauge("etcd_http_head_bytes", "Bytes reserved for large request headers.");
  public final Value bodyBytes =
      gauge("etcd_http_body_bytes", "Bytes reserved for request bodies that are being read.");
  public final Value bodiesRefused =
      total(
          "etcd_http_bodies_refused_total",
          "Request bodies refused because their memory budget was full.");
  public final Value bodiesWaiting =
      gauge("conclave_requests_waiting_for_memory", "Requests whose bodies wait for their memory.");
  public final Value responsesWaiting =
      gauge("conclave_responses_waiting_for_memory", "Responses that wait for their memory.");
  public final Value responseBytes =
      gauge("etcd_http_answer_bytes", "Bytes reserved for large responses that are being sent.");
  public final Value responsesRefused =
      total(
          "etcd_http_answers_refused_total",
          "Responses refused because their memory budget was full.");

  // Checks of passwords that are not cached.
  public final Value passwordsWaiting =
      gauge("etcd_auth_passwords_waiting", "Password checks that are queued.");
  public final Value passwordsRefused =
      total(
          "etcd_auth_passwords_refused_total",
          "Password checks refused because their queue was full.");

  // Requests of this member's clients to the key space.
  public final Counter storeReads =
      counter(
          "etcd_store_reads_total",
          "Reads of keys on this member, failed ones included.",
          "action");
  public final Value watchRequests =
      total("etcd_store_watch_requests_total", "Watch requests that this member received.");

  // Watches.
  public final Value watchers = gauge("etcd_store_watchers", "Open watches.");
  public final Value watchWaitingBytes =
      gauge("etcd_watch_waiting_bytes", "Bytes of events that are kept for slow watches.");
  public final Value watchesGivenUp =
      total("etcd_watch_given_up_total", "Watches that were ended to free memory.");
  public final Value watchesSlow =
      total("etcd_watch_slow_consumers_total", "Watches whose reader fell behind.");
  public final Value watchesRefused =
      total("etcd_watch_refused_total", "Watches refused at the limit.");
  public final Value accessLinesLost =
      total(
          "conclave_access_log_lost_lines_total",
          "Lines that the access log has lost, because its disk was full or too slow.");
  public final Value callsHandedBack =
      total(
          "conclave_calls_handed_back_total",
          "Calls and streams that this member could not serve, and that their clients repeat at"
              + " another member.");
  public final Value clientLimit =
      gauge("conclave_client_limit", "Size of each limit that clients share.", "limit");
  public final Value clientLimitUsed =
      gauge("conclave_client_limit_used", "Use of each shared limit by all clients.", "limit");
  public final Value clientRefusals =
      total("conclave_client_refusals_total", "Refusals of clients at each shared limit.", "limit");

  // Proposals, from this member's clients.
  public final Histogram proposals =
      durations(
          "etcd_server_proposal_durations_seconds", "Time from a proposal until it is applied.");
  public final Counter proposalsFailed =
      counter("etcd_server_proposal_failed_total", "Proposals refused or not applied in time.");
  public final Value proposalsPending =
      gauge("etcd_server_pending_proposal_total", "Pending proposals.");
  public final Value proposalBytesPending =
      gauge("etcd_server_pending_proposal_bytes", "Bytes of pending proposals.");
  public final Value readsPending =
      gauge("etcd_server_pending_reads", "Pending linearizable reads.");
  public final Value readsFailed =
      total(
          "etcd_server_read_indexes_failed_total",
          "Linearizable reads that were refused or not confirmed in time.");

  // Responses to /health.
  public final LongAdder healthSuccesses =
      untypedAdder("etcd_server_health_success", "Requests for /health that passed.");
  public final LongAdder healthFailures =
      untypedAdder("etcd_server_health_failures", "Requests for /health that failed.");

  // Raft. The indexes are called totals in etcd 3, and are gauges there, too.
  public final Value hasLeader = gauge("etcd_server_has_leader", "1 if a leader is known.");
  public final Value isLeader = gauge("etcd_server_is_leader", "1 if this member is the leader.");
  public final Value isLearner = gauge("etcd_server_is_learner", "1 if this member has no vote.");
  public final Value memberId =
      gauge("etcd_server_id", "Always 1; the label is the id of this member.", "server_id");
  public final Value lateHeartbeats =
      total(
          "etcd_server_heartbeat_send_failures_total",
          "Times that this member, as the leader, stalled for more than two heartbeat intervals.");
  public final Value receivedHeartbeats =
      total("etcd_raft_heartbeats_received_total", "Heartbeats received as a follower.");
  public final Value droppedTicks =
      total(
          "etcd_raft_ticks_dropped_total",
          "Ticks that were skipped after a stall. Each delays heartbeats and elections.");
  public final Value leadersSeen =
      total(
          "etcd_server_leader_changes_seen_total",
          "Leader changes that this member has seen, including the first leader.");
  public final Value term = gauge("etcd_raft_term", "Raft's current term.");
  public final Value committed =
      gauge(
          "etcd_server_proposals_committed_total",
          "Index of the newest entry known to be committed.");
  public final Value applied =
      gauge("etcd_server_proposals_applied_total", "Index of the newest entry that is applied.");

  // The key space.
  public final Value storeWrites =
      total(
          "etcd_store_writes_total",
          "Writes since the cluster was created, including refused ones.",
          "action");
  public final Value storeExpires =
      total("etcd_store_expires_total", "Keys that have expired since the cluster was created.");
  public final Value storeIndex = gauge("etcd_store_index", "The store index.");
  public final Value treeBytes =
      gauge("etcd_store_tree_bytes", "Estimated bytes of heap that the keys use.");
  public final Value treeLimitBytes =
      gauge("etcd_store_tree_limit_bytes", "Limit on the bytes of heap that the keys use.");
  public final Value dataBytes = gauge("etcd_mvcc_db_total_size_in_bytes", DATA_HELP);
  public final Value quotaBytes =
      gauge("etcd_store_quota_bytes", "Quota on the live data; -1 if there is none.");
  public final Value capacityBytes =
      gauge(
          "etcd_server_quota_backend_bytes",
          "Live data at which the quota, the heap or the disk is full; -1 if no limit is near.");
  public final Value noSpace =
      gauge(
          "etcd_store_no_space",
          "1 while the quota, the heap or the disk is full (alarm NOSPACE).");
  public final Value changeBytes =
      gauge(
          "etcd_store_revision_history_bytes", "Bytes that the v3 history adds to the live data.");
  public final Value changeHeapBytes =
      gauge(
          "etcd_store_revision_history_heap_bytes",
          "Estimated bytes of heap that the v3 history uses.");
  public final Value valueFileBytes =
      gauge(
          "etcd_store_value_file_bytes",
          "Size of the value files, including space not yet reclaimed.");
  public final Value damagedValues =
      gauge(
          "etcd_store_damaged_values",
          "Values that are damaged on disk and not repaired (alarm CORRUPT).");
  public final Value stateCheckIndex =
      gauge(
          "etcd_server_state_check_index",
          "Log index of the latest comparison with the other members that had a result.");
  public final Value stateCorrupt =
      gauge(
          "etcd_server_state_corrupt",
          "1 while this member differs from the majority, or no majority agrees (alarm CORRUPT).");
  public final Value waiting =
      gauge(
          "conclave_waiting",
          "1 while this member is in a state that it cannot end; conclavectl doctor names the"
              + " remedy.",
          "state");
  public final LongAdder memberReplacements =
      adder(
          "conclave_member_replacements_total",
          "Members that --auto-join has replaced with this member's consent.");
  public final LongAdder stateMismatches =
      adder(
          "etcd_server_state_mismatches_total",
          "Times that a comparison with the other members raised the alarm CORRUPT.");
  public final Histogram stateHashes =
      durations(
          "etcd_server_state_hash_duration_seconds",
          "Time to hash the data for a comparison with the other members.");
  public final Value historyBytes =
      gauge("etcd_store_history_bytes", "Bytes that the event history holds.");
  public final Histogram applies =
      durations(
          "etcd_disk_backend_commit_duration_seconds",
          "Time to apply one batch of committed entries to the keys, which are in memory.");
  public final LongAdder slowApplies =
      adder("etcd_server_slow_apply_total", "Batches that took more than 100 ms to apply.");

  // The disk.
  public final Histogram journalAppends =
      durations(
          "etcd_wal_fsync_durations_seconds", "Duration of one journal write, including its sync.");

  /** The finished syncs of the journal, including the seals of an idle one. Not exported. */
  public final AtomicLong journalSyncs = new AtomicLong();

  public final AtomicLong journalSyncNanos = new AtomicLong();
  public final Value journalIndex =
      gauge("etcd_wal_last_index_saved", "Index of the journal's newest entry.");
  public final Counter journalBytes =
      counter("etcd_journal_appended_bytes_total", "Bytes of events appended to the journal.");
  public final Histogram snapshots =
      durations(
          "etcd_snapshot_save_total_durations_seconds",
          "Duration of writing, syncing and verifying a snapshot.");
  public final Histogram snapshotMarshalling =
      durations(
          "etcd_snapshot_save_marshalling_durations_seconds",
          "Time spent serializing the tree for a snapshot.");

  public final Value diskFreeBytes =
      gauge(
          "etcd_disk_free_bytes",
          "Free disk bytes available to this member, including the reserve.");
  public final Value diskFreeInodes =
      gauge(
          "conclave_disk_free_inodes",
          "Files that this member can still create; puts are refused below 64.");
  public final Value diskReserveBytes =
      gauge(
          "etcd_disk_reserve_bytes",
          "Disk reserve plus the space for two snapshots; puts are refused when less is free.");
  public final Value diskSlow =
      gauge("conclave_disk_slow", "1 if this member's disk was slow in the last minute, or hangs.");
  public final Value diskHung =
      gauge("conclave_disk_hung", "1 while this member stores no writes because its disk hangs.");
  public final Value spareDisks =
      gauge(
          "conclave_spare_disks",
          "Running voters whose disks are not known to be slow, hung or full, minus the quorum.");

  // The other members. Only the leader knows how far behind they are.
  public final Value learnerBehind =
      gauge(
          "conclave_learner_behind_seconds",
          "Age of the oldest write that the learner may lack. Every member reports every learner.",
          "peer");
  public final Value peerLag =
      gauge(
          "etcd_peer_lag_entries",
          "Committed entries that the peer has not replicated yet.",
          "peer");
  public final Value peerActive =
      gauge(
          "etcd_peer_active",
          "1 if this member has received a message from the peer in the last few seconds.",
          "peer");
  public final Value peerStuck =
      gauge("conclave_peer_stuck", "1 if the leader makes no progress with the peer.", "peer");
  public final Value peerLinkFaulty =
      gauge(
          "conclave_peer_link_faulty",
          "1 if the peer's messages arrive, but the link to it loses packets or is closed.",
          "peer");
  public final Value spareVoters =
      gauge(
          "conclave_spare_voters",
          "The number of further voters that may fail; negative if too many have.");
  public final Value starved =
      gauge("conclave_starved", "1 while this member is paused or busy for most of the time.");
  public final Value peerIsLearner =
      gauge("conclave_peer_is_learner", "1 if the peer has no vote.", "peer");

  // Membership and the peer port.
  public final Value clusterMembers =
      gauge(
          "etcd_cluster_members",
          "Cluster members by state, as seen by this member; missing members have never started.",
          "state");
  public final Value peerConnections =
      gauge("etcd_peer_port_connections", "Open connections on the peer URLs, for all protocols.");
  public final Value arteryConnections =
      gauge(
          "etcd_peer_port_artery_connections",
          "Open connections on the peer URLs that carry messages between members.");
  public final Value unfinishedFrameBytes =
      gauge(
          "etcd_peer_port_unfinished_bytes",
          "Bytes of partly received messages from other members.");
  public final Value peersRefused =
      total("etcd_peer_port_refused_total", "Connections reset on the peer URLs.", "reason");

  // TLS.
  public final Value certificateExpiry =
      gauge(
          "etcd_tls_certificate_expiry_seconds",
          "Seconds until this member's certificate expires.",
          "side");
  public final Value caUnenforced =
      gauge(
          "etcd_tls_trusted_ca_unenforced",
          "1 if a trusted CA is set, but connections need no certificate.",
          "side");
  public final Value ignoredFlags =
      gauge(
          "conclave_ignored_flag",
          "1 for each flag whose value is invalid, so that its default applies.",
          "flag");
  public final Value tlsRefused =
      total(
          "etcd_tls_refused_total",
          "Connections to https URLs refused for lack of TLS or of a trusted certificate.",
          "side");

  // The process.
  public final Value fileDescriptors =
      gauge("etcd_server_file_descriptors_used_total", "Open file descriptors.");
  public final Value fileDescriptorsMax = gauge("os_fd_limit", "Limit on open file descriptors.");
  public final Value build =
      gauge("conclave_build_info", "Always 1; the label is the version of Conclave.", "version");

  private final RuntimeMetrics runtime = new RuntimeMetrics(registry);

  Metrics() {
    super(new PrometheusRegistry());
    total(
            "conclave_repairs_total",
            "Faults that this member has healed, also before its last start.",
            "kind")
        .readAll(repairs::counts);
    gauge(
            "conclave_repair_age_seconds",
            "Time since the last repair of each kind that has occurred.",
            "kind")
        .readAll(repairs::ages);
    addNamesOfEtcd3();
  }

  /** Shows metrics that are declared above under the names that they have in etcd 3. */
  private void addNamesOfEtcd3() {
    gauge(proposalsPending, "etcd_server_proposals_pending", "Pending proposals.");
    total("etcd_server_proposals_failed_total", "Proposals refused or not applied in time.")
        .read(proposalsFailed::getLongValue);
    gauge(fileDescriptors, "os_fd_used", "Open file descriptors.");

    // History and unused space in files are dropped automatically, so they must not trigger
    // etcd's alerts on the quota and on fragmentation.
    gauge(dataBytes, "etcd_mvcc_db_total_size_in_use_in_bytes", DATA_HELP);
    gauge(dataBytes, "etcd_debugging_mvcc_db_total_size_in_bytes", DATA_HELP);

    alias(journalAppends, "etcd_disk_wal_fsync_duration_seconds");
    gauge("etcd_disk_wal_write_bytes_total", "Bytes of events appended to the journal.")
        .read(journalBytes::getLongValue);
    alias(snapshots, "etcd_debugging_snap_save_total_duration_seconds");
    alias(snapshotMarshalling, "etcd_debugging_snap_save_marshalling_duration_seconds");

    total(storeWrites, "etcd_debugging_store_writes_total", "Writes of all APIs.", "action");
    total(storeExpires, "etcd_debugging_store_expires_total", "Keys whose TTL has run out.");
    total(watchRequests, "etcd_debugging_store_watch_requests_total", "Watches of v1 and v2.");
    gauge(watchers, "etcd_debugging_store_watchers", "Open watches of v1 and v2.");
    Value reads = total("etcd_debugging_store_reads_total", "Reads of v1 and v2.", "action");
    for (String action : List.of("get", "getRecursive")) {
      reads.read(action, storeReads.labelValues(action)::getLongValue);
    }
  }

  /** Returns the metrics of the member that runs in {@code system}. */
  public static Metrics of(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  /**
   * Renders the metrics in Prometheus's text format, version 0.0.4. Those without a value yet are
   * omitted.
   */
  @Override
  public String toString() {
    runtime.addJvm();
    var text = new ByteArrayOutputStream(96 << 10);
    try {
      PrometheusTextFormatWriter.builder().build().write(text, registry.scrape());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.toString(StandardCharsets.UTF_8);
  }

  /** Returns the resident memory of the process; empty if the operating system does not tell. */
  public OptionalLong residentBytes() {
    for (MetricSnapshot metric : registry.scrape(RESIDENT_MEMORY::equals)) {
      if (metric instanceof GaugeSnapshot gauge
          && gauge.getMetadata().getPrometheusName().equals(RESIDENT_MEMORY)) {
        return gauge.getDataPoints().stream().mapToLong(point -> (long) point.getValue()).findAny();
      }
    }
    return OptionalLong.empty();
  }

  /** A gauge or counter whose value is read from a supplier at each scrape. */
  public static final class Value {
    private final Map<String, LongSupplier> values = new ConcurrentHashMap<>();
    private volatile Consumer<Listener> changing = series -> {};

    Value() {}

    /** Sets the supplier of the value. It must be fast and must not block. */
    public void read(LongSupplier value) {
      values.put("", value);
    }

    /** Sets the supplier of the value for one label. */
    public void read(String label, LongSupplier value) {
      values.put(label, value);
    }

    /** Sets a supplier of all values by label, for a set of labels that changes. */
    public void readAll(Supplier<Map<String, Long>> byLabel) {
      changing = series -> byLabel.get().forEach((label, value) -> series.accept(value, label));
    }

    /** Like {@link #readAll(Supplier)}, for a metric with two labels of which one is constant. */
    public void readAll(String first, Supplier<Map<String, Long>> bySecondLabel) {
      changing =
          series ->
              bySecondLabel.get().forEach((label, value) -> series.accept(value, first, label));
    }

    /** Sets a supplier of the labels of all current series, each of which has the value 1. */
    public void readPresent(Supplier<List<List<String>>> present) {
      changing =
          series ->
              present.get().forEach(labels -> series.accept(1, labels.toArray(String[]::new)));
    }

    /** Returns the current values, one for each label. */
    public LongStream current() {
      LongStream.Builder all = LongStream.builder();
      collect((value, labels) -> all.add((long) value));
      return all.build();
    }

    /** Returns the current value for one label; empty if it has no supplier. */
    public OptionalLong current(String label) {
      LongSupplier value = values.get(label);
      return value == null ? OptionalLong.empty() : OptionalLong.of(value.getAsLong());
    }

    /** Returns the labels that have a supplier of their own, in order. */
    public List<String> labels() {
      return values.keySet().stream().sorted().toList();
    }

    void collect(Listener callback) {
      changing.accept(callback);
      values.forEach((label, value) -> {
        String[] labels = label.isEmpty() ? new String[0] : new String[] {label};
        callback.accept(value.getAsLong(), labels);
      });
    }

    interface Listener {
      void accept(double value, String... labels);
    }
  }

  private static final class Id extends AbstractExtensionId<Metrics> {
    @Override
    public Metrics createExtension(ExtendedActorSystem system) {
      return new Metrics();
    }
  }
}
