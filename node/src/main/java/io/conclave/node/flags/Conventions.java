package io.conclave.node.flags;

import io.conclave.go.GoText;
import io.conclave.persistence.backup.ClusterOrigin;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether a member follows etcd 2 or etcd 3 where they differ. Without {@code
 * --conventions}, the other flags and the cluster's origin decide.
 *
 * @param defaults selects the defaults of flags, and the formats of the log and of {@code /health}
 * @param tls selects the {@link TlsRules}
 */
public record Conventions(Choice defaults, Choice tls) {
  /**
   * The flags that imply etcd 3's TLS rules. The list is frozen at release 1.1.0, because any
   * change would alter whom an upgraded member admits.
   */
  static final Set<Flag> IMPLY_ETCD_3 =
      Set.of(
          Flag.CONFIG_FILE,
          Flag.LISTEN_CLIENT_HTTP_URLS,
          Flag.LISTEN_METRICS_URLS,
          Flag.SOCKET_REUSE_PORT,
          Flag.SOCKET_REUSE_ADDRESS,
          Flag.MAX_TXN_OPS,
          Flag.MAX_REQUEST_BYTES,
          Flag.WATCH_PROGRESS_NOTIFY_INTERVAL,
          Flag.AUTH_TOKEN_TTL,
          Flag.ENABLE_GRPC_GATEWAY,
          Flag.MAX_CONCURRENT_STREAMS,
          Flag.GRPC_KEEPALIVE_INTERVAL,
          Flag.GRPC_KEEPALIVE_TIMEOUT,
          Flag.GRPC_KEEPALIVE_MIN_TIME,
          Flag.QUOTA_BACKEND_BYTES,
          Flag.AUTO_COMPACTION_RETENTION,
          Flag.AUTO_COMPACTION_MODE,
          Flag.DISCOVERY_SRV_NAME,
          Flag.MAX_LEARNERS,
          Flag.SET_MEMBER_LOCALADDR,
          Flag.DISCOVERY_ENDPOINTS,
          Flag.ENABLE_V2,
          Flag.V2_DEPRECATION,
          Flag.HOST_WHITELIST,
          Flag.AUTH_TOKEN,
          Flag.BCRYPT_COST,
          Flag.CLIENT_CERT_FILE,
          Flag.CLIENT_KEY_FILE,
          Flag.AUTO_TLS,
          Flag.CLIENT_CERT_ALLOWED_HOSTNAME,
          Flag.CLIENT_CRL_FILE,
          Flag.PEER_CLIENT_CERT_FILE,
          Flag.PEER_CLIENT_KEY_FILE,
          Flag.PEER_AUTO_TLS,
          Flag.PEER_CERT_ALLOWED_CN,
          Flag.PEER_CERT_ALLOWED_HOSTNAME,
          Flag.PEER_SKIP_CLIENT_SAN_VERIFICATION,
          Flag.PEER_CRL_FILE,
          Flag.SELF_SIGNED_CERT_VALIDITY,
          Flag.CIPHER_SUITES,
          Flag.TLS_MIN_VERSION,
          Flag.TLS_MAX_VERSION,
          Flag.LOG_LEVEL,
          Flag.LOG_OUTPUTS,
          Flag.LOGGER,
          Flag.LOG_FORMAT,
          Flag.ENABLE_LOG_ROTATION,
          Flag.LOG_ROTATION_CONFIG_JSON,
          Flag.WARNING_UNARY_REQUEST_DURATION,
          Flag.WARNING_APPLY_DURATION,
          Flag.METRICS,
          Flag.ENABLE_DISTRIBUTED_TRACING,
          Flag.UNSAFE_NO_FSYNC,
          Flag.FEATURE_GATES,
          Flag.EXPERIMENTAL_ENABLE_V2V3,
          Flag.BACKEND_BBOLT_FREELIST_TYPE,
          Flag.BACKEND_BATCH_INTERVAL,
          Flag.BACKEND_BATCH_LIMIT,
          Flag.BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES,
          Flag.MEMORY_MLOCK,
          Flag.COMPACTION_BATCH_LIMIT,
          Flag.COMPACTION_SLEEP_INTERVAL,
          Flag.EXPERIMENTAL_TXN_MODE_WRITE_WITH_SHARED_BUFFER,
          Flag.EXPERIMENTAL_STOP_GRPC_SERVICE_ON_DEFRAG,
          Flag.PRE_VOTE,
          Flag.INITIAL_ELECTION_TICK_ADVANCE,
          Flag.RAFT_READ_TIMEOUT,
          Flag.RAFT_WRITE_TIMEOUT,
          Flag.SNAPSHOT_CATCHUP_ENTRIES,
          Flag.EXPERIMENTAL_WAIT_CLUSTER_READY_TIMEOUT,
          Flag.NEXT_CLUSTER_VERSION_COMPATIBLE,
          Flag.DOWNGRADE_CHECK_TIME,
          Flag.EXPERIMENTAL_INITIAL_CORRUPT_CHECK,
          Flag.CORRUPT_CHECK_TIME,
          Flag.EXPERIMENTAL_COMPACT_HASH_CHECK_ENABLED,
          Flag.COMPACT_HASH_CHECK_TIME,
          Flag.EXPERIMENTAL_ENABLE_LEASE_CHECKPOINT,
          Flag.EXPERIMENTAL_ENABLE_LEASE_CHECKPOINT_PERSIST,
          Flag.DISTRIBUTED_TRACING_ADDRESS,
          Flag.DISTRIBUTED_TRACING_SERVICE_NAME,
          Flag.DISTRIBUTED_TRACING_INSTANCE_ID,
          Flag.DISTRIBUTED_TRACING_SAMPLING_RATE,
          Flag.DISCOVERY_TOKEN,
          Flag.DISCOVERY_DIAL_TIMEOUT,
          Flag.DISCOVERY_REQUEST_TIMEOUT,
          Flag.DISCOVERY_KEEPALIVE_TIME,
          Flag.DISCOVERY_KEEPALIVE_TIMEOUT,
          Flag.DISCOVERY_INSECURE_TRANSPORT,
          Flag.DISCOVERY_INSECURE_SKIP_TLS_VERIFY,
          Flag.DISCOVERY_CERT,
          Flag.DISCOVERY_KEY,
          Flag.DISCOVERY_CACERT,
          Flag.DISCOVERY_USER,
          Flag.DISCOVERY_PASSWORD);

  /** The fact that settles a decision. */
  public enum Cause {
    DEFAULT,
    EXPLICIT_ETCD_2,
    EXPLICIT_ETCD_3,
    CONFIG_FILE,
    V2_DISABLED,
    /** The cluster has replaced an etcd 3 that served no v2. */
    INHERITED,
    ETCD_3_DATA,
    ETCD_3_FLAG
  }

  /**
   * One of the two decisions.
   *
   * @param flag the deciding flag if the cause is {@link Cause#ETCD_3_FLAG}; otherwise empty
   */
  public record Choice(Cause cause, Optional<Flag> flag) {
    private Choice(Cause cause) {
      this(cause, Optional.empty());
    }

    public boolean isEtcd3() {
      return switch (cause) {
        case DEFAULT, EXPLICIT_ETCD_2 -> false;
        case EXPLICIT_ETCD_3, CONFIG_FILE, V2_DISABLED, INHERITED, ETCD_3_DATA, ETCD_3_FLAG -> true;
      };
    }

    /** Returns a clause that can follow "because". */
    public String reason() {
      return switch (cause) {
        case DEFAULT -> "they are the default";
        case EXPLICIT_ETCD_2 -> "--conventions is etcd2";
        case EXPLICIT_ETCD_3 -> "bin/etcd3/etcd was started or --conventions is etcd3";
        case CONFIG_FILE -> "a configuration file is used";
        case V2_DISABLED -> "--enable-v2 is false";
        case INHERITED -> "the cluster took over from an etcd 3 that served no v2";
        case ETCD_3_DATA -> "the cluster began with data of etcd 3";
        case ETCD_3_FLAG -> "--" + flag.orElseThrow().flagName() + " is a flag of etcd 3";
      };
    }

    private String describe(String subject) {
      return "etcd %d's %s, because %s".formatted(isEtcd3() ? 3 : 2, subject, reason());
    }
  }

  /**
   * Makes both decisions.
   *
   * @param mentioned all flags that were named, also those without effect
   */
  static Conventions resolve(Map<Flag, String> given, Set<Flag> mentioned, ClusterOrigin origin) {
    return switch (given.getOrDefault(Flag.CONVENTIONS, "auto")) {
      case "etcd3" -> both(Cause.EXPLICIT_ETCD_3);
      case "etcd2" -> both(Cause.EXPLICIT_ETCD_2);
      default -> new Conventions(inferDefaults(given, origin), inferTls(mentioned, origin));
    };
  }

  private static Conventions both(Cause cause) {
    return new Conventions(new Choice(cause), new Choice(cause));
  }

  private static Choice inferDefaults(Map<Flag, String> given, ClusterOrigin origin) {
    if (!given.getOrDefault(Flag.CONFIG_FILE, "").isEmpty()) {
      return new Choice(Cause.CONFIG_FILE);
    }
    if (!GoText.bool(given.getOrDefault(Flag.ENABLE_V2, "true")).orElseThrow()) {
      return new Choice(Cause.V2_DISABLED);
    }
    return new Choice(origin.servedOnlyV3() ? Cause.INHERITED : Cause.DEFAULT);
  }

  private static Choice inferTls(Set<Flag> mentioned, ClusterOrigin origin) {
    if (origin.fromEtcd3()) {
      return new Choice(Cause.ETCD_3_DATA);
    }
    return mentioned.stream()
        .filter(IMPLY_ETCD_3::contains)
        .sorted()
        .findFirst()
        .map(flag -> new Choice(Cause.ETCD_3_FLAG, Optional.of(flag)))
        .orElse(new Choice(Cause.DEFAULT));
  }

  /**
   * Whether the operator has chosen etcd 3, with the flag or by starting {@code bin/etcd3/etcd}.
   */
  boolean isExplicitlyEtcd3() {
    return defaults.cause() == Cause.EXPLICIT_ETCD_3;
  }

  /** Returns the value of a flag that was not given. */
  String defaultOf(Flag flag) {
    if (flag == Flag.ENABLE_V2 && isExplicitlyEtcd3()) {
      return "false";
    }
    // A member's id is derived from its peer URLs before the cluster's origin is known.
    boolean isFixed =
        defaults.cause() == Cause.INHERITED
            && (flag == Flag.LISTEN_PEER_URLS || flag == Flag.INITIAL_ADVERTISE_PEER_URLS);
    return defaults.isEtcd3() && !isFixed ? flag.etcd3DefaultText() : flag.defaultText();
  }

  /**
   * Returns the decisions and their reasons, as an object of "follows" in the log and in doctor.
   */
  public String describe() {
    String text =
        defaults.equals(tls)
            ? defaults.describe("conventions and TLS rules")
            : defaults.describe("conventions") + ", and " + tls.describe("TLS rules");
    return defaults.cause() == Cause.INHERITED
        ? text + "; for etcd 3's etcdctl, use bin/etcd3/etcdctl or set ETCDCTL_API=3"
        : text;
  }
}
