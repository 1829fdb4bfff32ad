package io.conclave.settings.v3;

import io.conclave.raft.core.Sizes;
import io.conclave.settings.SettingsReader;
import java.time.Duration;
import java.util.Optional;

/**
 * The settings of the v3 API that etcd has flags for. Each is explained at its key in {@code
 * reference.conf}.
 *
 * @param txnOperationsMax maximum number of comparisons, or of operations in one branch, in a
 *     transaction
 * @param requestBytesMax maximum size of an encoded request that writes keys
 * @param progressInterval time between the progress notifications of a quiet watch
 * @param tokenTtl time after its last use at which an authentication token expires
 * @param gateway whether the calls are also served as JSON over HTTP/1.1
 * @param extensiveMetrics whether the durations of calls are recorded
 * @param etcd3Conventions whether etcd 3's behaviour applies where it differs from etcd 2's
 * @param conventionsNote the conventions and their reasons for the diagnosis; may be empty
 * @param strictRemoval whether all APIs refuse a removal that would cost the quorum
 * @param reportedVersion the etcd version reported to clients, or "" for the default
 */
public record V3Settings(
    int txnOperationsMax,
    int requestBytesMax,
    Duration progressInterval,
    Duration tokenTtl,
    boolean gateway,
    boolean extensiveMetrics,
    boolean etcd3Conventions,
    String conventionsNote,
    boolean strictRemoval,
    String reportedVersion) {
  /** The shortest progress interval, as in etcd. */
  public static final Duration PROGRESS_INTERVAL_MIN = Duration.ofMillis(100);

  /** The longest progress interval and token TTL. Sums of such times cannot overflow. */
  public static final Duration DURATION_MAX = Duration.ofDays(36_500);

  /** etcd receives messages that exceed its limit for writes by this much. */
  private static final int MESSAGE_ALLOWANCE_BYTES = 512 << 10;

  /** Reads the settings. The limit on a form also limits a write, which tools ask for. */
  public static V3Settings from(SettingsReader http, int formBytesMax) {
    String version = http.text("reported-version");
    problemOfVersion(version).ifPresent(problem -> http.check(false, "reported-version", problem));
    return new V3Settings(
        http.integer("txn-operations-max", 0, Integer.MAX_VALUE),
        (int) Math.min(http.bytes("request-bytes-max", 0, Sizes.VALUE_MAX), formBytesMax),
        http.duration("progress-interval", PROGRESS_INTERVAL_MIN, DURATION_MAX),
        http.duration("token-ttl", Duration.ofSeconds(1), DURATION_MAX),
        http.flag("gateway"),
        http.flag("extensive-metrics"),
        http.flag("etcd3-conventions"),
        http.text("conventions-note"),
        http.flag("strict-removal"),
        version);
  }

  /** The limit on every request message, including reads and the messages of streams. */
  public int messageBytesMax() {
    return requestBytesMax + MESSAGE_ALLOWANCE_BYTES;
  }

  /** Returns why a version cannot be reported. Some clients parse nothing but three numbers. */
  public static Optional<String> problemOfVersion(String text) {
    return text.isEmpty() || text.matches("3(\\.(0|[1-9][0-9]{0,3})){2}")
        ? Optional.empty()
        : Optional.of("must be a version of etcd 3 with three numbers, such as 3.7.1");
  }
}
