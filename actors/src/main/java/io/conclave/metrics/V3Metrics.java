package io.conclave.metrics;

import io.conclave.metrics.Metrics.Value;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.concurrent.atomic.LongAdder;

/**
 * The metrics of v3 keys, watches and leases, with the names of etcd 3. Where etcd 3.5 has dropped
 * {@code debugging} from a name, both names are shown, because dashboards use both.
 */
public final class V3Metrics extends Declarations {
  // Operations, alone or within a transaction.
  public final LongAdder ranges = operations("range", "Ranges that this member has read.");
  public final LongAdder puts = operations("put", "Puts that this member has applied.");
  public final LongAdder deletes = operations("delete", "Deletes that this member has applied.");
  public final LongAdder transactions =
      operations("txn", "Transactions that ran more than one operation on this member.");

  // The keys.
  public final Value keys = gauge("etcd_debugging_mvcc_keys_total", "Keys that v3 clients see.");
  public final Value revision =
      gauge("etcd_debugging_mvcc_current_revision", "The current revision.");
  public final Value compactRevision =
      gauge(
          "etcd_debugging_mvcc_compact_revision",
          "The revision of the last compaction; -1 if there was none.");

  // Quotas of prefixes.
  public final Value quotaLimits =
      gauge("conclave_prefix_quota_bytes", "The quota of a prefix.", "prefix");
  public final Value quotaUses =
      gauge("conclave_prefix_quota_used_bytes", "The size of a prefix that has a quota.", "prefix");
  public final Value quotaRefusals =
      total(
          "conclave_prefix_quota_refusals_total",
          "Writes in the whole cluster that a quota has refused since it was set.",
          "prefix");

  // Watches.
  public final Value watchStreams =
      gauge("etcd_debugging_mvcc_watch_stream_total", "Open watch streams of v3.");
  public final Value watches = gauge("etcd_debugging_mvcc_watcher_total", "Open watches of v3.");
  public final Value slowWatches =
      gauge(
          "etcd_debugging_mvcc_slow_watcher_total",
          "Watches of v3 with unsent changes that are more than a second old.");
  public final Value events =
      total("etcd_debugging_mvcc_events_total", "Events sent to watches of v3.");

  // Leases. As in etcd, only the leader counts renewals and expiries.
  public final Value leases = gauge("conclave_leases", "Leases that exist.");
  public final LongAdder leasesGranted =
      adder("etcd_debugging_lease_granted_total", "Leases that were granted.");
  public final LongAdder leasesRevoked =
      adder("etcd_debugging_lease_revoked_total", "Leases that were revoked or have expired.");
  public final LongAdder leasesRenewed =
      adder(
          "etcd_debugging_lease_renewed_total",
          "Renewals of leases while this member was the leader.");
  public final LongAdder leasesExpired =
      adder(
          "etcd_debugging_server_lease_expired_total",
          "Leases that expired while this member was the leader.");
  public final Histogram leaseTtls =
      durations(1, 24, "etcd_debugging_lease_ttl_total", "TTLs of granted leases, in seconds.");

  V3Metrics(PrometheusRegistry registry) {
    super(registry);
  }

  private LongAdder operations(String kind, String help) {
    LongAdder count = adder("etcd_mvcc_" + kind + "_total", help);
    total("etcd_debugging_mvcc_" + kind + "_total", help).read(count::sum);
    return count;
  }
}
