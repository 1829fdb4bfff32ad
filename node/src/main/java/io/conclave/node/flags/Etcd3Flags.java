package io.conclave.node.flags;

import io.conclave.go.GoText;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The flags added in etcd 3.0 to 3.5 that Conclave does not implement, but that scripts pass along
 * with those of etcd 2. The implemented ones are in {@link Flag}. Flags that tune etcd's internals,
 * or request what happens anyway, are accepted without effect. Flags that would change who may
 * connect, or what is served where, are refused.
 */
enum Etcd3Flags {
  /** The flags that are accepted with any value. */
  HARMLESS(
      "",
      "initial-election-tick-advance! pre-vote! quota-backend-bytes backend-bbolt-freelist-type"
          + " backend-batch-interval backend-batch-limit"
          + " max-concurrent-streams grpc-keepalive-min-time grpc-keepalive-interval"
          + " grpc-keepalive-timeout socket-reuse-port! socket-reuse-address!"
          + " auto-compaction-retention auto-compaction-mode auth-token bcrypt-cost"
          + " metrics logger log-level log-outputs"
          + " enable-log-rotation! log-rotation-config-json self-signed-cert-validity"
          + " unsafe-no-fsync! raft-read-timeout raft-write-timeout"
          + " experimental-corrupt-check-time"
          + " experimental-compact-hash-check-enabled! experimental-compact-hash-check-time"
          + " experimental-backend-bbolt-freelist-type experimental-enable-lease-checkpoint!"
          + " experimental-enable-lease-checkpoint-persist! experimental-compaction-batch-limit"
          + " experimental-compaction-sleep-interval"
          + " experimental-warning-apply-duration experimental-warning-unary-request-duration"
          + " experimental-memory-mlock! experimental-txn-mode-write-with-shared-buffer!"
          + " experimental-bootstrap-defrag-threshold-megabytes experimental-max-learners"
          + " experimental-wait-cluster-ready-timeout experimental-stop-grpc-service-on-defrag!"
          + " experimental-peer-skip-client-san-verification! experimental-snapshot-catchup-entries"
          + " experimental-enable-distributed-tracing! experimental-distributed-tracing-address"
          + " experimental-distributed-tracing-service-name"
          + " experimental-distributed-tracing-instance-id"
          + " experimental-distributed-tracing-sampling-rate"),
  ENABLE_V2("true", "enable-v2!", "the v2 API is always served"),
  V2_DEPRECATION("not-yet", "v2-deprecation", "the v2 API is always served"),
  V2_BY_V3("", "experimental-enable-v2v3", "v2 and v3 always share the same keys"),
  AUTO_TLS(
      "false",
      "auto-tls! peer-auto-tls!",
      "certificates come from --cert-file and --peer-cert-file"),
  NAMES(
      "",
      "client-cert-allowed-hostname peer-cert-allowed-cn peer-cert-allowed-hostname",
      "whoever has a certificate of the authority may connect; use one for this cluster alone"),
  CIPHERS(
      "TLS1.2",
      "cipher-suites tls-min-version tls-max-version",
      "TLS 1.2 and 1.3 are spoken, with their usual ciphers"),
  HOSTS("*", "host-whitelist", "requests are taken whatever host they name"),
  LISTENERS("", "listen-client-http-urls", "gRPC and HTTP share the ports of --listen-client-urls"),
  SRV_NAME("", "discovery-srv-name", "the records are those of _etcd-server._tcp"),
  CONFIG_FILE(
      "", "config-file", "give each setting as a flag, or as a variable such as ETCD_DATA_DIR");

  private static final Map<String, Etcd3Flags> BY_NAME = new HashMap<>();
  private static final Map<String, Boolean> STAND_ALONE = new HashMap<>();

  static {
    for (Etcd3Flags kind : values()) {
      for (String name : kind.names) {
        String bare = name.replace("!", "");
        BY_NAME.put(bare, kind);
        STAND_ALONE.put(bare, name.endsWith("!"));
      }
    }
  }

  private final String harmless;
  private final List<String> names;
  private final String instead;

  Etcd3Flags(String harmless, String names) {
    this(harmless, names, "");
  }

  /**
   * @param harmless the value that requests what happens anyway; an empty value is accepted too
   * @param names the flag names, separated by spaces, with a {@code !} after those that may appear
   *     without a value
   * @param instead what Conclave does instead, for the error message
   */
  Etcd3Flags(String harmless, String names, String instead) {
    this.harmless = harmless;
    this.names = List.of(names.split(" "));
    this.instead = instead;
  }

  /**
   * Returns whether a flag may appear without a value, or empty if it is not one of these flags.
   */
  static Optional<Boolean> standsAlone(String name) {
    return Optional.ofNullable(STAND_ALONE.get(name));
  }

  /**
   * Returns the name of the flag that an environment variable stands for, if it is one of these
   * flags.
   */
  static Optional<String> ofVariable(String variable) {
    String name = variable.replaceFirst("^ETCD_", "").toLowerCase(Locale.ROOT).replace('_', '-');
    return Optional.of(name).filter(BY_NAME::containsKey);
  }

  /** Returns why a value is refused, or empty if it can be accepted without effect. */
  static Optional<String> problemOf(String name, String value) {
    Etcd3Flags kind = BY_NAME.get(name);
    boolean asksForNothing =
        kind == HARMLESS
            || value.isEmpty()
            || value.equals(kind.harmless)
            || GoText.bool(value).equals(GoText.bool(kind.harmless))
                && GoText.bool(value).isPresent();
    return asksForNothing
        ? Optional.empty()
        : Optional.of(
            "--%s=%s is of etcd 3 and not supported: %s".formatted(name, value, kind.instead));
  }
}
