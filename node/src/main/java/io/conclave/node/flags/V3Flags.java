package io.conclave.node.flags;

import io.conclave.go.GoText;
import io.conclave.net.grpc.ReadLimits;
import io.conclave.node.log.StartupLog;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Sizes;
import io.conclave.settings.v3.V3Settings;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Translates the flags of the v3 API into {@link V3Settings}. Every value that etcd starts with is
 * accepted. A value beyond our limits is replaced by the limit, with a warning.
 */
public final class V3Flags {
  private V3Flags() {}

  /** Returns the values of the flags that were given, by their keys in the configuration. */
  static Map<String, Object> settings(FlagValues values, StartupLog log) throws StartRefused {
    if (values.text(Flag.V3).equals("off")) {
      warnOfNoEffect(values, "--v3 is off", log);
    }
    Map<String, Object> settings = new HashMap<>(AccessFlags.settings(values, log));
    settings.putAll(StorageFlags.settings(values, log));
    settings.putAll(CorruptionFlags.settings(values, log));
    if (values.isGiven(Flag.HOLD_VERSION)) {
      settings.put("conclave.raft.hold-version", values.isOn(Flag.HOLD_VERSION));
    }
    if (values.isGiven(Flag.MAX_TXN_OPS)) {
      settings.put("conclave.http.txn-operations-max", txnOperationsMax(values, log));
    }
    if (values.isGiven(Flag.MAX_REQUEST_BYTES)) {
      settings.put("conclave.http.request-bytes-max", requestBytesMax(values, log));
    }
    Flag progress = Flag.WATCH_PROGRESS_NOTIFY_INTERVAL;
    // Zero selects the default, here and for the token TTL, as in etcd.
    if (values.isGiven(progress) && values.duration(progress).isPositive()) {
      settings.put("conclave.http.progress-interval", progressInterval(values, progress, log));
    }
    long ttlSeconds = values.number(Flag.AUTH_TOKEN_TTL);
    if (values.isGiven(Flag.AUTH_TOKEN_TTL) && ttlSeconds > 0) {
      settings.put("conclave.http.token-ttl", bounded(Duration.ofSeconds(ttlSeconds)));
    } else if (values.followsEtcd3()) {
      settings.put("conclave.http.token-ttl", Flag.AUTH_TOKEN_TTL.etcd3DefaultText() + " s");
    }
    Flag slow = Flag.WARNING_UNARY_REQUEST_DURATION;
    if (values.isGiven(slow)
        && !values.text(slow).isEmpty()
        && values.duration(slow).isPositive()) {
      long nanos = Math.min(values.duration(slow).toNanos(), Duration.ofDays(1).toNanos());
      settings.put("conclave.http.slow-request", nanos + " ns");
    }
    if (values.isGiven(Flag.ENABLE_GRPC_GATEWAY)) {
      settings.put("conclave.http.gateway", values.isOn(Flag.ENABLE_GRPC_GATEWAY));
    }
    if (values.isGiven(Flag.STRICT_RECONFIG_CHECK)) {
      settings.put("conclave.http.strict-removal", values.isOn(Flag.STRICT_RECONFIG_CHECK));
    }
    if (values.isGiven(Flag.MAX_LEARNERS)) {
      // No cluster has more members, so a larger value means the same.
      long learners = Math.clamp(values.number(Flag.MAX_LEARNERS), 0, Membership.MEMBERS_MAX);
      settings.put("conclave.raft.max-learners", learners);
    }
    if (values.isGiven(Flag.REPORTED_VERSION)) {
      settings.put("conclave.http.reported-version", values.text(Flag.REPORTED_VERSION));
    }
    if (values.isGiven(Flag.METRICS)) {
      settings.put(
          "conclave.http.extensive-metrics", values.text(Flag.METRICS).equals("extensive"));
    }
    settings.put("conclave.http.etcd3-conventions", values.followsEtcd3());
    settings.put("conclave.http.conventions-note", values.conventions().describe());
    return Map.copyOf(settings);
  }

  /** Logs a warning for each given flag of the v3 API, for a process that does not serve it. */
  public static void warnOfNoEffect(FlagValues values, String reason, StartupLog log) {
    for (Flag flag : Flag.values()) {
      if (flag.section() == Flag.Section.V3 && values.isGiven(flag)) {
        log.warn("--%s has no effect: %s".formatted(flag.flagName(), reason));
      }
    }
  }

  private static int txnOperationsMax(FlagValues values, StartupLog log) {
    long wanted = values.number(Flag.MAX_TXN_OPS);
    if (wanted > ReadLimits.operationsInHeap()) {
      log.warn(
          "--max-txn-ops=%d: more than %d operations may need a larger heap (-Xmx)"
              .formatted(wanted, ReadLimits.operationsInHeap()));
    }
    return (int) Math.min(wanted, Integer.MAX_VALUE);
  }

  private static int requestBytesMax(FlagValues values, StartupLog log) {
    long wanted = values.number(Flag.MAX_REQUEST_BYTES);
    if (wanted > Sizes.VALUE_MAX) {
      log.warn(
          "--max-request-bytes=%d is more than members can replicate: the limit is %d"
              .formatted(wanted, Sizes.VALUE_MAX));
    }
    return (int) Math.min(wanted, Sizes.VALUE_MAX);
  }

  private static Duration progressInterval(FlagValues values, Flag flag, StartupLog log) {
    Duration shortest = V3Settings.PROGRESS_INTERVAL_MIN;
    if (values.duration(flag).compareTo(shortest) >= 0) {
      return bounded(values.duration(flag));
    }
    log.warn(
        "--%s=%s is too short: the interval is %s"
            .formatted(flag.flagName(), values.text(flag), GoText.text(shortest)));
    return shortest;
  }

  private static Duration bounded(Duration time) {
    return time.compareTo(V3Settings.DURATION_MAX) > 0 ? V3Settings.DURATION_MAX : time;
  }
}
