package io.conclave.node.flags;

import static io.conclave.node.flags.FlagKind.ADDRESS;
import static io.conclave.node.flags.FlagKind.BOOLEAN;
import static io.conclave.node.flags.FlagKind.CHOICE;
import static io.conclave.node.flags.FlagKind.DURATION;
import static io.conclave.node.flags.FlagKind.GATES;
import static io.conclave.node.flags.FlagKind.IGNORED;
import static io.conclave.node.flags.FlagKind.NUMBER;
import static io.conclave.node.flags.FlagKind.REMOVED;
import static io.conclave.node.flags.FlagKind.SIGNED_NUMBER;
import static io.conclave.node.flags.FlagKind.TEXT;
import static io.conclave.node.flags.FlagKind.URLS;
import static io.conclave.node.flags.FlagOutcome.NO_EFFECT;
import static io.conclave.node.flags.FlagOutcome.OBEYED;
import static io.conclave.node.flags.FlagOutcome.OBEYED_IF_VALID;
import static io.conclave.node.flags.FlagOutcome.REFUSED;
import static io.conclave.node.flags.FlagOutcome.UNSUPPORTED;

import io.conclave.go.GoText;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The table of all flags of a member: those of etcd 2.3.8 (spec cli §1, §4), of etcd 3.4 to 3.7,
 * and our own. It drives the parsing of flags, variables and configuration files, {@code --help},
 * and the tables in docs/reference/configuration.md.
 */
public enum Flag {
  CONFIG_FILE(
      Section.MEMBER,
      OBEYED,
      TEXT,
      "",
      "A file of settings in etcd's YAML or JSON. It switches on etcd 3's conventions."),
  CONVENTIONS(
      Section.MEMBER,
      OBEYED,
      CHOICE,
      "auto,etcd2,etcd3",
      "Whether the member follows etcd 2 or etcd 3 where they differ. With auto, the"
          + " other flags and the origin of the data decide. With etcd3, v1 and v2 are off by"
          + " default. Only etcd2 selects the TLS rules of etcd 2."),
  NAME(
      Section.MEMBER,
      OBEYED,
      TEXT,
      "default",
      "The name of this member, as it appears in --initial-cluster."),
  DATA_DIR(
      Section.MEMBER,
      OBEYED,
      TEXT,
      "",
      "The directory for this member's data. The default is <name>.etcd in the working"
          + " directory."),
  WAL_DIR(
      Section.MEMBER,
      OBEYED,
      TEXT,
      "",
      "The directory of the journal, for example on a disk of its own. By default the"
          + " journal is in the data directory."),
  SNAPSHOT_COUNT(
      Section.MEMBER,
      OBEYED,
      NUMBER,
      "10000",
      "The number of log entries between two snapshots. A large store takes snapshots"
          + " less often, and large entries cause them sooner."),
  HEARTBEAT_INTERVAL(
      Section.MEMBER,
      OBEYED,
      NUMBER,
      "100",
      "The time between the leader's heartbeats, in ms. A value below 10 counts as 10."),
  ELECTION_TIMEOUT(
      Section.MEMBER,
      OBEYED,
      NUMBER,
      "1000",
      "The time without a leader after which an election starts, in ms. It must be at"
          + " least five heartbeat intervals, and at most 50000."),
  LISTEN_PEER_URLS(
      Section.MEMBER,
      OBEYED,
      URLS,
      Defaults.PEER_URLS,
      "The URLs on which to listen for other members."),
  LISTEN_CLIENT_URLS(
      Section.MEMBER,
      OBEYED,
      URLS,
      Defaults.CLIENT_URLS,
      "The URLs on which to listen for clients: http, https, unix or unixs."),
  LISTEN_CLIENT_HTTP_URLS(
      Section.MEMBER,
      OBEYED,
      URLS,
      "",
      "URLs that serve clients HTTP only. The client URLs then serve only gRPC."),
  LISTEN_METRICS_URLS(
      Section.MEMBER,
      OBEYED,
      URLS,
      "",
      "URLs that serve only /metrics, /health, /livez and /readyz."),
  MAX_SNAPSHOTS(
      Section.MEMBER,
      OBEYED,
      NUMBER,
      "5",
      "The number of snapshot files to keep, at least two; 0 keeps all."),
  MAX_WALS(
      Section.MEMBER,
      NO_EFFECT,
      NUMBER,
      "5",
      "the snapshots determine how much of the journal is kept"),
  CORS(
      Section.MEMBER,
      OBEYED,
      TEXT,
      "",
      "The origins of the web pages that may read responses and write keys, separated by"
          + " commas. * allows all origins."),
  UI(
      Section.MEMBER,
      OBEYED,
      CHOICE,
      "on,off,edit",
      "Whether to serve a page about keys and members at /ui. With edit, it also writes keys."),
  V3(
      Section.MEMBER,
      OBEYED,
      CHOICE,
      "on,off",
      "Whether to serve the v3 API, on the same keys as v2."),
  WATCH_HISTORY(
      Section.MEMBER,
      OBEYED,
      NUMBER,
      "1000",
      "The maximum number of past events that a v2 watch can go back to. It must be equal"
          + " on all members."),
  SOCKET_REUSE_PORT(
      Section.MEMBER,
      NO_EFFECT,
      BOOLEAN,
      "false",
      "a port is free again as soon as its member has stopped, and is never shared"),
  SOCKET_REUSE_ADDRESS(Section.MEMBER, NO_EFFECT, BOOLEAN, "false", "SO_REUSEADDR is always set"),

  MAX_TXN_OPS(
      Section.V3,
      OBEYED_IF_VALID,
      NUMBER,
      "128",
      "The maximum number of operations in a transaction."),
  MAX_REQUEST_BYTES(
      Section.V3,
      OBEYED_IF_VALID,
      NUMBER,
      "10485760",
      "The maximum size of a request that writes keys, in bytes. The default is also the"
          + " highest possible limit. With less than 384 MiB of memory, the limit is lower."),
  WATCH_PROGRESS_NOTIFY_INTERVAL(
      Section.V3,
      OBEYED_IF_VALID,
      DURATION,
      "10m",
      "The time between the progress notifications of a quiet watch.",
      Defaults.EXPERIMENTAL),
  AUTH_TOKEN_TTL(
      Section.V3,
      OBEYED_IF_VALID,
      NUMBER,
      "3600",
      "The seconds after its last use at which a simple token expires."),
  ENABLE_GRPC_GATEWAY(
      Section.V3, OBEYED_IF_VALID, BOOLEAN, "true", "Whether to serve the v3 API as JSON, too."),
  REPORTED_VERSION(
      Section.V3,
      OBEYED,
      FlagKind.RELEASE,
      "",
      "The etcd version reported to clients. The default is 3.5, or 3.7 if v2 is off."),
  MAX_CONCURRENT_STREAMS(
      Section.MEMBER,
      OBEYED_IF_VALID,
      NUMBER,
      "",
      "The maximum number of concurrent streams on one HTTP/2 connection, up to the default of"
          + " 10000."),
  GRPC_KEEPALIVE_INTERVAL(
      Section.MEMBER,
      OBEYED_IF_VALID,
      DURATION,
      "",
      "The time of silence after which an HTTP/2 client is pinged; by default 5m."),
  GRPC_KEEPALIVE_TIMEOUT(
      Section.MEMBER,
      OBEYED_IF_VALID,
      DURATION,
      "",
      "The time within which an HTTP/2 client must respond to a ping; by default 5m."),
  GRPC_KEEPALIVE_MIN_TIME(
      Section.V3, NO_EFFECT, DURATION, "", "clients may send pings at any rate"),
  QUOTA_BACKEND_BYTES(
      Section.MEMBER,
      OBEYED_IF_VALID,
      SIGNED_NUMBER,
      "0",
      "The limit on the size of the current keys, values and leases, in bytes. 0 means 2"
          + " GiB, or twice the size of imported or upgraded data if that is more. A negative"
          + " number means no limit."),
  AUTO_COMPACTION_RETENTION(
      Section.V3,
      OBEYED_IF_VALID,
      TEXT,
      "0",
      "How much history to keep: a number of hours or a time such as 30m, or in the mode"
          + " revision a number of writes. 0 keeps as much as the quota, heap and disk allow."),
  AUTO_COMPACTION_MODE(
      Section.V3,
      OBEYED_IF_VALID,
      CHOICE,
      "periodic,revision",
      "Whether --auto-compaction-retention is a time or a number of writes."),

  INITIAL_ADVERTISE_PEER_URLS(
      Section.CLUSTERING,
      OBEYED,
      URLS,
      Defaults.PEER_URLS,
      "The URLs at which other members reach this one."),
  INITIAL_CLUSTER(
      Section.CLUSTERING,
      OBEYED,
      TEXT,
      "",
      "The names and peer URLs of all members, as name=url,name=url. By default this"
          + " member founds a cluster alone."),
  INITIAL_CLUSTER_STATE(
      Section.CLUSTERING,
      OBEYED,
      CHOICE,
      "new,existing",
      "Whether to found a new cluster or to join one."),
  INITIAL_CLUSTER_TOKEN(
      Section.CLUSTERING,
      OBEYED,
      TEXT,
      "etcd-cluster",
      "A name that distinguishes clusters with the same URLs. All founding members need"
          + " the same one."),
  ADVERTISE_CLIENT_URLS(
      Section.CLUSTERING,
      OBEYED,
      URLS,
      Defaults.CLIENT_URLS,
      "The URLs at which clients reach this member."),
  DISCOVERY(Section.CLUSTERING, OBEYED, TEXT, "", "The URL of a v2 discovery service."),
  DISCOVERY_FALLBACK(
      Section.CLUSTERING,
      OBEYED,
      CHOICE,
      "proxy,exit",
      "What to do if the discovered cluster is full."),
  DISCOVERY_PROXY(
      Section.CLUSTERING,
      OBEYED,
      TEXT,
      "",
      "An HTTP proxy through which to reach the discovery service."),
  DISCOVERY_SRV(
      Section.CLUSTERING, OBEYED, TEXT, "", "A DNS domain whose SRV records name the members."),
  DISCOVERY_SRV_NAME(
      Section.CLUSTERING,
      OBEYED,
      TEXT,
      "",
      "A suffix for the SRV service name, as in _etcd-server-ssl-SUFFIX."),
  RESTORE_FROM(
      Section.CLUSTERING,
      OBEYED,
      TEXT,
      "",
      "A backup, a snapshot file or a data directory of etcd, from which a new cluster"
          + " starts. All its members need the same data."),
  DROP_V2_DATA(
      Section.CLUSTERING,
      OBEYED,
      BOOLEAN,
      "false",
      "Leaves out the v2 data when a data directory of etcd is taken over."),
  DROP_V3_DATA(
      Section.CLUSTERING,
      OBEYED,
      BOOLEAN,
      "false",
      "Leaves out the v3 data when a data directory of etcd is taken over."),
  ON_CONFLICT(
      Section.CLUSTERING,
      OBEYED,
      CHOICE,
      "refuse,v2,v3",
      "What an import does if a key or a user differs between etcd's v2 and v3 data: it"
          + " refuses the start, or takes that of v2 or of v3."),
  BUMP_REVISION(
      Section.CLUSTERING,
      OBEYED,
      FlagKind.BOOLEAN_OR_NUMBER,
      "false",
      "Overrides the jump in revisions after a restore, a forced start or a move from etcd. 0"
          + " turns the jump off, and a number above 1 sets its distance. With true or 1, a move"
          + " and a forced sole voter jump too."),
  AUTO_JOIN(
      Section.CLUSTERING,
      OBEYED,
      BOOLEAN,
      "false",
      "Lets a member with an empty data directory join or found the cluster by itself."),
  AUTO_JOIN_SECRET_FILE(
      Section.CLUSTERING,
      OBEYED,
      TEXT,
      "",
      "A file with a secret that all members share. With it, a member proves that"
          + " --auto-join may admit it."),
  HOLD_VERSION(
      Section.CLUSTERING,
      OBEYED,
      BOOLEAN,
      "false",
      "Writes only what the previous release can read, so that an upgrade can be rolled back."),
  STRICT_RECONFIG_CHECK(
      Section.CLUSTERING,
      OBEYED,
      BOOLEAN,
      "false",
      "Whether to refuse changes of members that would leave no running quorum."
          + " Removals are checked unless this is set to false."),
  MAX_LEARNERS(
      Section.CLUSTERING,
      OBEYED_IF_VALID,
      NUMBER,
      "1",
      "The maximum number of members that are added as learners and not yet promoted.",
      Defaults.EXPERIMENTAL),
  SET_MEMBER_LOCALADDR(
      Section.CLUSTERING,
      REFUSED,
      BOOLEAN,
      "false",
      FeatureGate.LOCAL_ADDRESS_INSTEAD,
      Defaults.EXPERIMENTAL),
  DISCOVERY_ENDPOINTS(
      Section.CLUSTERING,
      REFUSED,
      TEXT,
      "",
      "v3 discovery is not implemented; use --initial-cluster, --discovery-srv or --discovery"),

  PROXY(
      Section.PROXY,
      OBEYED,
      CHOICE,
      "off,readonly,on",
      "Forwards requests to a cluster instead of being a member."),
  PROXY_FAILURE_WAIT(
      Section.PROXY,
      NO_EFFECT,
      NUMBER,
      "5000",
      "a failed endpoint is always tried after the others"),
  PROXY_REFRESH_INTERVAL(
      Section.PROXY, OBEYED, NUMBER, "5000", "The time between updates of the endpoints, in ms."),
  PROXY_DIAL_TIMEOUT(
      Section.PROXY, OBEYED, NUMBER, "1000", "The timeout of connecting to a member, in ms."),
  PROXY_WRITE_TIMEOUT(
      Section.PROXY, OBEYED, NUMBER, "5000", "The timeout of a write to a member, in ms."),
  PROXY_READ_TIMEOUT(
      Section.PROXY, OBEYED, NUMBER, "0", "The timeout of a member's response, in ms; 0 for none."),

  ENABLE_V2(
      Section.SECURITY,
      OBEYED,
      BOOLEAN,
      "true",
      "Whether to serve the v1 and v2 APIs. The default is false if --conventions is"
          + " etcd3. False also selects etcd 3's conventions if --conventions is auto."),
  V2_DEPRECATION(
      Section.SECURITY,
      OBEYED,
      CHOICE,
      "not-yet,write-only,write-only-skip-check,write-only-drop-data,gone",
      "Any phase after not-yet closes the v1 and v2 APIs. No data is dropped."),
  HOST_WHITELIST(
      Section.SECURITY,
      OBEYED,
      TEXT,
      "",
      "The host names that requests without TLS may name, separated by commas, or * for all. By"
          + " default, a member on loopback accepts its own names and IP addresses, and any other"
          + " member accepts all."),
  AUTH_TOKEN(
      Section.SECURITY,
      OBEYED,
      TEXT,
      "simple",
      "The kind of v3 tokens: simple, or jwt with its options."),
  BCRYPT_COST(
      Section.SECURITY,
      OBEYED_IF_VALID,
      NUMBER,
      "10",
      "The bcrypt cost of new password hashes, from 4 to 31. Each step doubles the time"
          + " of a login."),
  INITIAL_ROOT_PASSWORD_FILE(
      Section.SECURITY,
      OBEYED,
      TEXT,
      "",
      "A file with the first password of root. No client is served until authentication is on."),
  CA_FILE(
      Section.SECURITY,
      OBEYED,
      TEXT,
      "",
      "The old form of --trusted-ca-file with --client-cert-auth."),
  CERT_FILE(Section.SECURITY, OBEYED, TEXT, "", "The certificate that is presented to clients."),
  KEY_FILE(Section.SECURITY, OBEYED, TEXT, "", "The key of --cert-file."),
  CLIENT_CERT_FILE(
      Section.SECURITY,
      OBEYED,
      TEXT,
      "",
      "The certificate for connections to client URLs, if it is not --cert-file."),
  CLIENT_KEY_FILE(Section.SECURITY, OBEYED, TEXT, "", "The key of --client-cert-file."),
  AUTO_TLS(
      Section.SECURITY,
      OBEYED,
      BOOLEAN,
      "false",
      "Presents a self-signed certificate to clients if --cert-file is not given."),
  CLIENT_CERT_AUTH(
      Section.SECURITY, OBEYED, BOOLEAN, "false", "Whether clients must present a certificate."),
  CLIENT_CERT_USERS(
      Section.SECURITY,
      OBEYED,
      BOOLEAN,
      "false",
      "Whether the common name of a client certificate is the name of a user. Under etcd"
          + " 3's conventions, --client-cert-auth switches this on by default."),
  CLIENT_CERT_ALLOWED_CN(
      Section.SECURITY,
      OBEYED,
      TEXT,
      "",
      "The common names that client certificates may have, separated by commas."),
  CLIENT_CERT_ALLOWED_HOSTNAME(
      Section.SECURITY,
      OBEYED,
      TEXT,
      "",
      "The host names of which a client certificate must have one, separated by commas."),
  TRUSTED_CA_FILE(
      Section.SECURITY,
      OBEYED,
      TEXT,
      "",
      "The authority that signs the clients' certificates. Clients then need one, unless"
          + " --conventions is etcd2."),
  CLIENT_CRL_FILE(Section.SECURITY, OBEYED, TEXT, "", "A list of revoked client certificates."),
  PEER_CA_FILE(
      Section.SECURITY,
      OBEYED,
      TEXT,
      "",
      "The old form of --peer-trusted-ca-file with --peer-client-cert-auth."),
  PEER_CERT_FILE(
      Section.SECURITY, OBEYED, TEXT, "", "The certificate that is presented to other members."),
  PEER_KEY_FILE(Section.SECURITY, OBEYED, TEXT, "", "The key of --peer-cert-file."),
  PEER_CLIENT_CERT_FILE(
      Section.SECURITY,
      OBEYED,
      TEXT,
      "",
      "The certificate for connections to other members, if it is not --peer-cert-file."),
  PEER_CLIENT_KEY_FILE(Section.SECURITY, OBEYED, TEXT, "", "The key of --peer-client-cert-file."),
  PEER_AUTO_TLS(
      Section.SECURITY,
      OBEYED,
      BOOLEAN,
      "false",
      "Uses a self-signed certificate between members if --peer-cert-file is not given."),
  PEER_CLIENT_CERT_AUTH(
      Section.SECURITY,
      OBEYED,
      BOOLEAN,
      "false",
      "Whether members that connect must present a certificate."),
  PEER_CERT_ALLOWED_CN(
      Section.SECURITY,
      OBEYED,
      TEXT,
      "",
      "The common names that members' certificates may have, separated by commas."),
  PEER_CERT_ALLOWED_HOSTNAME(
      Section.SECURITY,
      OBEYED,
      TEXT,
      "",
      "The host names of which a member's certificate must have one, separated by commas."),
  PEER_SKIP_CLIENT_SAN_VERIFICATION(
      Section.SECURITY,
      OBEYED_IF_VALID,
      BOOLEAN,
      "false",
      "Admits a peer whose certificate does not name the address that it connects from.",
      Defaults.EXPERIMENTAL),
  PEER_TRUSTED_CA_FILE(
      Section.SECURITY,
      OBEYED,
      TEXT,
      "",
      "The authority that signs the members' certificates. Peers then need one, unless"
          + " --conventions is etcd2."),
  PEER_CRL_FILE(Section.SECURITY, OBEYED, TEXT, "", "A list of revoked certificates of members."),
  SELF_SIGNED_CERT_VALIDITY(
      Section.SECURITY,
      OBEYED_IF_VALID,
      NUMBER,
      "1",
      "The years for which a self-signed certificate is valid."),
  CIPHER_SUITES(
      Section.SECURITY,
      OBEYED,
      TEXT,
      "",
      "The cipher suites of TLS 1.2 by their names in Go, separated by commas."),
  TLS_MIN_VERSION(
      Section.SECURITY, OBEYED, TEXT, "TLS1.2", "The oldest version of TLS: TLS1.2 or TLS1.3."),
  TLS_MAX_VERSION(
      Section.SECURITY,
      OBEYED,
      TEXT,
      "",
      "The newest version of TLS: TLS1.2, or by default TLS1.3."),

  DEBUG(Section.LOGGING, OBEYED, BOOLEAN, "false", "Logs everything from DEBUG up."),
  LOG_LEVEL(
      Section.LOGGING,
      OBEYED_IF_VALID,
      CHOICE,
      "info,debug,warn,error,dpanic,panic,fatal",
      "The lowest level that is logged."),
  LOG_OUTPUTS(
      Section.LOGGING,
      OBEYED_IF_VALID,
      TEXT,
      "default",
      "Where to log: default, stderr, stdout, systemd/journal or files, separated by commas.",
      "log-output"),
  LOGGER(
      Section.LOGGING,
      OBEYED_IF_VALID,
      CHOICE,
      "capnslog,zap",
      "The style of the log: capnslog writes the text lines of etcd 2, and zap the JSON"
          + " of etcd 3."),
  LOG_FORMAT(
      Section.LOGGING,
      OBEYED,
      CHOICE,
      "etcd,json,console",
      "The format of the log's lines. If it is not given, --logger decides."),
  LOG_PACKAGE_LEVELS(
      Section.LOGGING,
      OBEYED,
      TEXT,
      "",
      "The log levels of single packages, such as raft=DEBUG,*=INFO."),
  ENABLE_LOG_ROTATION(
      Section.LOGGING,
      OBEYED_IF_VALID,
      BOOLEAN,
      "false",
      "Whether to rotate the files of --log-outputs and --access-log."),
  LOG_ROTATION_CONFIG_JSON(
      Section.LOGGING,
      OBEYED_IF_VALID,
      TEXT,
      "",
      "The rules of the rotation, as a JSON object with maxsize (in MiB, by default 100),"
          + " maxage (in days), maxbackups, localtime and compress."),
  ACCESS_LOG(
      Section.LOGGING,
      OBEYED,
      TEXT,
      "",
      "A file that gets one line of JSON for each request of a client. It is off by default."),
  ACCESS_LOG_LEVEL(
      Section.LOGGING,
      OBEYED_IF_VALID,
      CHOICE,
      "all,writes,refusals",
      "The requests that the access log records. With writes, it also records refusals."),
  ACCESS_LOG_PREFIXES(
      Section.LOGGING,
      OBEYED,
      TEXT,
      "",
      "Limits the access log to the keys with these prefixes, separated by commas. Failed logins"
          + " and changes of users and roles are still logged."),
  WARNING_UNARY_REQUEST_DURATION(
      Section.LOGGING,
      OBEYED_IF_VALID,
      DURATION,
      "",
      "The duration from which a request is logged as slow; by default 1s.",
      Defaults.EXPERIMENTAL),
  WARNING_APPLY_DURATION(
      Section.LOGGING,
      NO_EFFECT,
      DURATION,
      "",
      "only whole requests are timed; see --warning-unary-request-duration",
      Defaults.EXPERIMENTAL),
  METRICS(
      Section.LOGGING,
      OBEYED_IF_VALID,
      CHOICE,
      "basic,extensive",
      "The detail of /metrics. The value extensive adds histograms of the duration of"
          + " gRPC calls."),
  ENABLE_PPROF(
      Section.LOGGING, NO_EFFECT, BOOLEAN, "false", "profile with the JVM's Flight Recorder"),
  ENABLE_DISTRIBUTED_TRACING(
      Section.LOGGING,
      UNSUPPORTED,
      BOOLEAN,
      "false",
      "no traces are exported",
      Defaults.EXPERIMENTAL),

  FORCE_NEW_CLUSTER(
      Section.UNSAFE,
      OBEYED,
      BOOLEAN,
      "false",
      "Removes all other members, and forms a cluster of one from this member's data. Writes that"
          + " only the others have are lost, and the revision jumps beyond them. It acts once: to"
          + " force the member again, first start it without the flag."),
  UNSAFE_NO_FSYNC(Section.UNSAFE, UNSUPPORTED, BOOLEAN, "false", "every write is synced to disk"),

  FEATURE_GATES(
      Section.EXPERIMENTAL,
      OBEYED,
      GATES,
      "",
      "The feature gates of etcd 3.7. InitialCorruptCheck and CompactHashCheck are obeyed. For"
          + " the others, the log says what applies in their place."),
  EXPERIMENTAL_V3DEMO(
      Section.EXPERIMENTAL,
      OBEYED,
      BOOLEAN,
      "false",
      "A member refuses to start if this is true, because it serves the v3 API at the"
          + " client URLs."),
  EXPERIMENTAL_GRPC_ADDR(
      Section.EXPERIMENTAL,
      NO_EFFECT,
      TEXT,
      "127.0.0.1:2378",
      "the v3 API is served at the client URLs"),
  EXPERIMENTAL_AUTO_COMPACTION_RETENTION(
      Section.EXPERIMENTAL, NO_EFFECT, NUMBER, "0", "use --auto-compaction-retention"),
  EXPERIMENTAL_ENABLE_V2V3(
      Section.EXPERIMENTAL,
      UNSUPPORTED,
      TEXT,
      "",
      "v2 and v3 always share the same keys, without a prefix"),

  BACKEND_BBOLT_FREELIST_TYPE(
      Section.INTERNALS, NO_EFFECT, TEXT, "", Defaults.NO_BBOLT, Defaults.EXPERIMENTAL),
  BACKEND_BATCH_INTERVAL(Section.INTERNALS, NO_EFFECT, DURATION, "", Defaults.NO_BBOLT),
  BACKEND_BATCH_LIMIT(Section.INTERNALS, NO_EFFECT, NUMBER, "", Defaults.NO_BBOLT),
  BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES(
      Section.INTERNALS, NO_EFFECT, NUMBER, "", Defaults.NO_BBOLT, Defaults.EXPERIMENTAL),
  MEMORY_MLOCK(Section.INTERNALS, NO_EFFECT, BOOLEAN, "", Defaults.NO_BBOLT, Defaults.EXPERIMENTAL),
  COMPACTION_BATCH_LIMIT(
      Section.INTERNALS, NO_EFFECT, NUMBER, "", Defaults.NO_BBOLT, Defaults.EXPERIMENTAL),
  COMPACTION_SLEEP_INTERVAL(
      Section.INTERNALS, NO_EFFECT, DURATION, "", Defaults.NO_BBOLT, Defaults.EXPERIMENTAL),
  EXPERIMENTAL_TXN_MODE_WRITE_WITH_SHARED_BUFFER(
      Section.INTERNALS, NO_EFFECT, BOOLEAN, "", Defaults.NO_BBOLT),
  EXPERIMENTAL_STOP_GRPC_SERVICE_ON_DEFRAG(
      Section.INTERNALS, NO_EFFECT, BOOLEAN, "", Defaults.NO_BBOLT),
  PRE_VOTE(Section.INTERNALS, NO_EFFECT, BOOLEAN, "", "elections always begin with a pre-vote"),
  INITIAL_ELECTION_TICK_ADVANCE(
      Section.INTERNALS,
      NO_EFFECT,
      BOOLEAN,
      "",
      "members decide by themselves when to hold their first election"),
  RAFT_READ_TIMEOUT(Section.INTERNALS, NO_EFFECT, DURATION, "", Defaults.PEER_TIMEOUTS),
  RAFT_WRITE_TIMEOUT(Section.INTERNALS, NO_EFFECT, DURATION, "", Defaults.PEER_TIMEOUTS),
  SNAPSHOT_CATCHUP_ENTRIES(
      Section.INTERNALS,
      NO_EFFECT,
      NUMBER,
      "",
      "the log that is kept for slow followers is limited by its size",
      Defaults.EXPERIMENTAL,
      "experimental-snapshot-catch-up-entries"),
  EXPERIMENTAL_WAIT_CLUSTER_READY_TIMEOUT(
      Section.INTERNALS,
      NO_EFFECT,
      DURATION,
      "",
      "the ports open at once, and requests wait until the member has recovered"),
  NEXT_CLUSTER_VERSION_COMPATIBLE(
      Section.INTERNALS, NO_EFFECT, BOOLEAN, "", "etcd's downgrade procedure does not apply"),
  DOWNGRADE_CHECK_TIME(
      Section.INTERNALS,
      NO_EFFECT,
      DURATION,
      "",
      "etcd's downgrade procedure does not apply",
      Defaults.EXPERIMENTAL),
  EXPERIMENTAL_INITIAL_CORRUPT_CHECK(
      Section.MEMBER,
      OBEYED_IF_VALID,
      BOOLEAN,
      "",
      "After a start, a member compares its data with the others', by default in the"
          + " background. With true, clients wait for the result. With false, the comparison is"
          + " omitted."),
  CORRUPT_CHECK_TIME(
      Section.MEMBER,
      OBEYED_IF_VALID,
      DURATION,
      "5m",
      "The time between two comparisons of the members' data; 0s for no periodic ones.",
      Defaults.EXPERIMENTAL),
  EXPERIMENTAL_COMPACT_HASH_CHECK_ENABLED(
      Section.MEMBER,
      OBEYED_IF_VALID,
      BOOLEAN,
      "false",
      "Whether the members also compare their data after compactions."),
  COMPACT_HASH_CHECK_TIME(
      Section.MEMBER,
      OBEYED_IF_VALID,
      DURATION,
      "1m",
      "The shortest time between two comparisons of the members' data that follow a compaction."
          + " It applies only with --feature-gates=CompactHashCheck=true.",
      Defaults.EXPERIMENTAL),
  EXPERIMENTAL_ENABLE_LEASE_CHECKPOINT(
      Section.INTERNALS, NO_EFFECT, BOOLEAN, "", FeatureGate.LEASES_INSTEAD),
  EXPERIMENTAL_ENABLE_LEASE_CHECKPOINT_PERSIST(
      Section.INTERNALS, NO_EFFECT, BOOLEAN, "", FeatureGate.LEASES_INSTEAD),
  DISTRIBUTED_TRACING_ADDRESS(
      Section.INTERNALS, NO_EFFECT, TEXT, "", Defaults.NO_TRACES, Defaults.EXPERIMENTAL),
  DISTRIBUTED_TRACING_SERVICE_NAME(
      Section.INTERNALS, NO_EFFECT, TEXT, "", Defaults.NO_TRACES, Defaults.EXPERIMENTAL),
  DISTRIBUTED_TRACING_INSTANCE_ID(
      Section.INTERNALS, NO_EFFECT, TEXT, "", Defaults.NO_TRACES, Defaults.EXPERIMENTAL),
  DISTRIBUTED_TRACING_SAMPLING_RATE(
      Section.INTERNALS, NO_EFFECT, NUMBER, "", Defaults.NO_TRACES, Defaults.EXPERIMENTAL),
  DISCOVERY_TOKEN(Section.INTERNALS, NO_EFFECT, TEXT, "", Defaults.V3_DISCOVERY),
  DISCOVERY_DIAL_TIMEOUT(Section.INTERNALS, NO_EFFECT, DURATION, "", Defaults.V3_DISCOVERY),
  DISCOVERY_REQUEST_TIMEOUT(Section.INTERNALS, NO_EFFECT, DURATION, "", Defaults.V3_DISCOVERY),
  DISCOVERY_KEEPALIVE_TIME(Section.INTERNALS, NO_EFFECT, DURATION, "", Defaults.V3_DISCOVERY),
  DISCOVERY_KEEPALIVE_TIMEOUT(Section.INTERNALS, NO_EFFECT, DURATION, "", Defaults.V3_DISCOVERY),
  DISCOVERY_INSECURE_TRANSPORT(Section.INTERNALS, NO_EFFECT, BOOLEAN, "", Defaults.V3_DISCOVERY),
  DISCOVERY_INSECURE_SKIP_TLS_VERIFY(
      Section.INTERNALS, NO_EFFECT, BOOLEAN, "", Defaults.V3_DISCOVERY),
  DISCOVERY_CERT(Section.INTERNALS, NO_EFFECT, TEXT, "", Defaults.V3_DISCOVERY),
  DISCOVERY_KEY(Section.INTERNALS, NO_EFFECT, TEXT, "", Defaults.V3_DISCOVERY),
  DISCOVERY_CACERT(Section.INTERNALS, NO_EFFECT, TEXT, "", Defaults.V3_DISCOVERY),
  DISCOVERY_USER(Section.INTERNALS, NO_EFFECT, TEXT, "", Defaults.V3_DISCOVERY),
  DISCOVERY_PASSWORD(Section.INTERNALS, NO_EFFECT, TEXT, "", Defaults.V3_DISCOVERY),

  ADDR(Section.OLD, OBEYED, ADDRESS, "", "The old form of --advertise-client-urls."),
  BIND_ADDR(Section.OLD, OBEYED, ADDRESS, "", "The old form of --listen-client-urls."),
  PEER_ADDR(Section.OLD, OBEYED, ADDRESS, "", "The old form of --initial-advertise-peer-urls."),
  PEER_BIND_ADDR(Section.OLD, OBEYED, ADDRESS, "", "The old form of --listen-peer-urls."),
  PEERS(Section.OLD, REFUSED, REMOVED, "", "use --initial-cluster"),
  PEERS_FILE(Section.OLD, REFUSED, REMOVED, "", "use --initial-cluster"),
  CLUSTER_ACTIVE_SIZE(Section.OLD, NO_EFFECT, IGNORED, "", Defaults.REMOVED_IN_2),
  CLUSTER_REMOVE_DELAY(Section.OLD, NO_EFFECT, IGNORED, "", Defaults.REMOVED_IN_2),
  CLUSTER_SYNC_INTERVAL(Section.OLD, NO_EFFECT, IGNORED, "", Defaults.REMOVED_IN_2),
  CONFIG(Section.OLD, NO_EFFECT, IGNORED, "", Defaults.REMOVED_IN_2),
  FORCE(Section.OLD, NO_EFFECT, IGNORED, "", Defaults.REMOVED_IN_2),
  MAX_RESULT_BUFFER(Section.OLD, NO_EFFECT, IGNORED, "", Defaults.REMOVED_IN_2),
  MAX_RETRY_ATTEMPTS(Section.OLD, NO_EFFECT, IGNORED, "", Defaults.REMOVED_IN_2),
  PEER_HEARTBEAT_INTERVAL(Section.OLD, NO_EFFECT, IGNORED, "", Defaults.REMOVED_IN_2),
  PEER_ELECTION_TIMEOUT(Section.OLD, NO_EFFECT, IGNORED, "", Defaults.REMOVED_IN_2),
  RETRY_INTERVAL(Section.OLD, NO_EFFECT, IGNORED, "", Defaults.REMOVED_IN_2),
  SNAPSHOT(Section.OLD, NO_EFFECT, IGNORED, "", Defaults.REMOVED_IN_2),
  V(Section.OLD, NO_EFFECT, IGNORED, "", Defaults.REMOVED_IN_2),
  VV(Section.OLD, NO_EFFECT, IGNORED, "", Defaults.REMOVED_IN_2),

  VERSION(Section.OTHER, OBEYED, BOOLEAN, "false", "Prints the version and exits.");

  /** Groups of the help text. */
  enum Section {
    MEMBER("Member"),
    V3("The v3 API"),
    CLUSTERING("Clustering"),
    PROXY("Proxy"),
    SECURITY("Security"),
    LOGGING("Logging and monitoring"),
    UNSAFE("Unsafe"),
    EXPERIMENTAL("Experimental"),
    OTHER("Other"),
    /** Any value is accepted for these, even a malformed one. */
    INTERNALS("Parts of etcd 3 that Conclave does not have"),
    OLD("From before etcd 2.0");

    private final String title;

    Section(String title) {
      this.title = title;
    }

    String title() {
      return title;
    }
  }

  /** Values shared by the enum constants, which can't refer to static fields of their own enum. */
  private static final class Defaults {
    static final String PEER_URLS = "http://localhost:2380,http://localhost:7001";
    static final String CLIENT_URLS = "http://localhost:2379,http://localhost:4001";

    /** As an old name, this stands for the flag's name with this prefix. */
    static final String EXPERIMENTAL = "experimental-";

    static final String NO_BBOLT = "the keys are not stored in bbolt";
    static final String NO_TRACES = "no traces are exported";
    static final String PEER_TIMEOUTS = "connections between members have their own timeouts";
    static final String V3_DISCOVERY = "it belongs to --discovery-endpoints";
    static final String REMOVED_IN_2 = "etcd 2.0 removed it";
  }

  private static final Map<String, Flag> BY_NAME = new HashMap<>();

  static {
    for (Flag flag : values()) {
      flag.names.forEach(name -> BY_NAME.put(name.toLowerCase(Locale.ROOT), flag));
    }
  }

  private final Section section;
  private final FlagOutcome outcome;
  private final FlagKind kind;
  private final String defaultText;
  private final String description;
  private final List<String> choices;
  private final List<String> names;

  /**
   * @param values the default; for a choice, all its words separated by commas, the default first
   * @param description a sentence if the flag is obeyed, and otherwise the reason why it is not
   * @param oldNames other names that etcd has had for the flag
   */
  Flag(
      Section section,
      FlagOutcome outcome,
      FlagKind kind,
      String values,
      String description,
      String... oldNames) {
    this.section = section;
    this.outcome = outcome;
    this.kind = kind;
    this.choices = kind == CHOICE ? List.of(values.split(",")) : List.of();
    this.defaultText = kind == CHOICE ? choices.getFirst() : values;
    this.description = description;
    String name =
        name().toLowerCase(Locale.ROOT).replace('_', '-').replace("grpc-addr", "gRPC-addr");
    this.names =
        Stream.concat(
                Stream.of(name),
                Stream.of(oldNames)
                    .map(old -> old.equals(Defaults.EXPERIMENTAL) ? old + name : old))
            .toList();
  }

  /** Returns the flag that has this current or old name, without dashes. */
  static Optional<Flag> named(String name) {
    return namedIgnoringCase(name).filter(flag -> flag.names.contains(name));
  }

  static Optional<Flag> namedIgnoringCase(String name) {
    return Optional.ofNullable(BY_NAME.get(name.toLowerCase(Locale.ROOT)));
  }

  /** Returns the environment variable that stands for the flag of this name. */
  static String variableOf(String name) {
    return "ETCD_" + name.toUpperCase(Locale.ROOT).replace('-', '_');
  }

  /** Returns the name as written on the command line, without the leading dashes. */
  public String flagName() {
    return names.getFirst();
  }

  /** Returns the current name, followed by the old ones. */
  List<String> names() {
    return names;
  }

  String variable() {
    return variableOf(flagName());
  }

  Section section() {
    return section;
  }

  FlagOutcome outcome() {
    return outcome;
  }

  FlagKind kind() {
    return kind;
  }

  public String defaultText() {
    return defaultText;
  }

  /** Returns the default under {@linkplain FlagValues#followsEtcd3 etcd 3's conventions}. */
  String etcd3DefaultText() {
    return switch (this) {
      case LISTEN_PEER_URLS, INITIAL_ADVERTISE_PEER_URLS -> "http://localhost:2380";
      case LISTEN_CLIENT_URLS, ADVERTISE_CLIENT_URLS -> "http://localhost:2379";
      case STRICT_RECONFIG_CHECK -> "true";
      case AUTH_TOKEN_TTL -> "300";
      case LOGGER -> "zap";
      default -> defaultText;
    };
  }

  /**
   * Whether the flag or its variable applies beside a configuration file that does not set it. etcd
   * ignores them all then, but those that restrict access or locate the data, and our own, must not
   * be ignored.
   */
  boolean appliesBesideFile() {
    return switch (this) {
      case AUTH_TOKEN_TTL,
          ENABLE_GRPC_GATEWAY,
          CONFIG_FILE,
          CONVENTIONS,
          DATA_DIR,
          WAL_DIR,
          UI,
          V3,
          REPORTED_VERSION,
          WATCH_HISTORY,
          HOLD_VERSION,
          AUTO_JOIN,
          AUTO_JOIN_SECRET_FILE,
          RESTORE_FROM,
          DROP_V2_DATA,
          DROP_V3_DATA,
          ON_CONFLICT,
          BUMP_REVISION ->
          true;
      default -> section == Section.SECURITY;
    };
  }

  /**
   * Whether any value but the default keeps some clients or peers out. Most flags whose default is
   * empty are not listed, because a file cannot set an empty value.
   */
  boolean restrictsAccess() {
    return switch (this) {
      case ENABLE_V2,
          V2_DEPRECATION,
          HOST_WHITELIST,
          CLIENT_CERT_AUTH,
          PEER_CLIENT_CERT_AUTH,
          TLS_MIN_VERSION,
          ENABLE_GRPC_GATEWAY ->
          true;
      default -> false;
    };
  }

  /** Whether {@code text} requests what happens without the flag. */
  boolean isDefault(String text) {
    return text.isEmpty()
        || text.equals(defaultText)
        || kind == BOOLEAN && GoText.bool(text).equals(GoText.bool(defaultText));
  }

  /** Returns what the flag does, or the reason why it is not obeyed. */
  String description() {
    return description;
  }

  /** The words that a {@link FlagKind#CHOICE} can be; empty for other kinds. */
  List<String> choices() {
    return choices;
  }
}
