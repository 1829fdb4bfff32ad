package io.conclave.ctl.syntax;

import io.conclave.ctl.connection.CallOptions;
import io.conclave.ctl.process.Failure;
import io.conclave.go.GoText;
import io.conclave.go.TypedDuration;

/**
 * The command-line options of {@code conclavectl}. An option has the same meaning in every command
 * and position.
 */
public enum Option {
  DEBUG("debug", Kind.SWITCH, "", "print each request to stderr as a curl command"),
  NO_SYNC(
      "no-sync", Kind.SWITCH, "", "use only the given endpoints, not those that members publish"),
  OUTPUT("output", "o", Kind.TEXT, "FORMAT", "simple, extended or json"),
  WRITE_OUT(
      "write-out",
      "w",
      Kind.TEXT,
      "FORMAT",
      "like --output, but refuses a format that the command lacks"),
  ENDPOINTS("endpoints", Kind.TEXT, "URL,...", "client URLs of the members [$ETCDCTL_ENDPOINTS]"),
  ENDPOINT("endpoint", Kind.TEXT, "URL,...", "older name of --endpoints [$ETCDCTL_ENDPOINT]"),
  PEERS("peers", "C", Kind.TEXT, "URL,...", "oldest name of --endpoints [$ETCDCTL_PEERS]"),
  DISCOVERY_SRV(
      "discovery-srv",
      "D",
      Kind.TEXT,
      "DOMAIN",
      "find the endpoints in the domain's SRV records [$ETCDCTL_DISCOVERY_SRV]"),
  CERT_FILE("cert-file", Kind.TEXT, "FILE", "client certificate for TLS [$ETCDCTL_CERT_FILE]"),
  KEY_FILE(
      "key-file", Kind.TEXT, "FILE", "private key of the client certificate [$ETCDCTL_KEY_FILE]"),
  CA_FILE(
      "ca-file", Kind.TEXT, "FILE", "CA that signs the members' certificates [$ETCDCTL_CA_FILE]"),
  USERNAME(
      "username",
      "u",
      Kind.TEXT,
      "NAME[:PASSWORD]",
      "user to authenticate as; prompts for a missing password"),
  TIMEOUT("timeout", Kind.DURATION, "TIME", "timeout for one endpoint (1s)"),
  TOTAL_TIMEOUT(
      "total-timeout",
      Kind.DURATION,
      "TIME",
      "timeout for all endpoints together, except for watches (5s)"),
  PASSWORD("password", Kind.TEXT, "PASSWORD", "the password of --username"),
  AUTH_JWT_TOKEN(
      "auth-jwt-token", Kind.TEXT, "TOKEN", "token to authenticate with; overrides --username"),
  INSECURE_SKIP_TLS_VERIFY(
      "insecure-skip-tls-verify", Kind.SWITCH, "", "accept any server certificate; for tests only"),
  INSECURE_TRANSPORT(
      "insecure-transport",
      Kind.SWITCH,
      "",
      "use no TLS for host:port unless a certificate is given (true)"),
  INSECURE_DISCOVERY(
      "insecure-discovery", Kind.SWITCH, "", "accept SRV records of endpoints without TLS (true)"),
  DISCOVERY_SRV_NAME(
      "discovery-srv-name", Kind.TEXT, "NAME", "suffix of the service name in the SRV records"),
  MAX_REQUEST_BYTES(
      "max-request-bytes", Kind.SIZE, "BYTES", "largest request to send; 0 for any size (0)"),
  MAX_RECV_BYTES(
      "max-recv-bytes",
      Kind.SIZE,
      "BYTES",
      "largest response to receive, except for streams; 0 for any size (0)"),
  KEEPALIVE_TIME(
      "keepalive-time",
      Kind.DURATION,
      "TIME",
      "silence after which a gRPC connection is pinged (10s)"),
  KEEPALIVE_TIMEOUT(
      "keepalive-timeout", Kind.DURATION, "TIME", "timeout for the response to a ping (10s)"),

  SORT("sort", Kind.SWITCH, "", "sort by key"),
  QUORUM("quorum", Kind.SWITCH, "", "read through a quorum, not from one member's local state"),
  RECURSIVE("recursive", Kind.SWITCH, "", "include all keys below KEY"),
  SLASHES("p", Kind.SWITCH, "", "add a slash to directories"),
  TTL(
      "ttl",
      Kind.NUMBER,
      "SECONDS",
      "time until the key expires, or until the lock of a killed holder expires"),
  IN_ORDER(
      "in-order", Kind.SWITCH, "", "KEY is a directory; the new key in it is named by its index"),
  SWAP_WITH_VALUE("swap-with-value", Kind.TEXT, "VALUE", "only if the key has this value"),
  SWAP_WITH_INDEX(
      "swap-with-index", Kind.NUMBER, "INDEX", "only if the key was last modified at INDEX"),
  DIR("dir", Kind.SWITCH, "", "also remove an empty directory"),
  WITH_VALUE("with-value", Kind.TEXT, "VALUE", "only if the key has this value"),
  WITH_INDEX("with-index", Kind.NUMBER, "INDEX", "only if the key was last modified at INDEX"),
  FOREVER("forever", Kind.SWITCH, "", "keep running until Ctrl-C"),
  AFTER_INDEX("after-index", Kind.NUMBER, "INDEX", "start with the first change after INDEX"),

  ROLES("roles", Kind.TEXT, "ROLE", "the role; repeat the option for several roles"),
  PATH("path", Kind.TEXT, "KEY", "the key, or a key prefix followed by *"),
  READ("read", Kind.SWITCH, "", "read permission"),
  WRITE("write", Kind.SWITCH, "", "write permission"),
  READWRITE("readwrite", Kind.SWITCH, "", "read and write permission"),

  SNAP("snap", Kind.TEXT, "FILE", "the snapshot, as etcd 0.4 wrote it"),
  HIDDEN("hidden", Kind.TEXT, "KEY,...", "hidden keys to import, too"),
  CLIENTS("c", Kind.NUMBER, "COUNT", "how many keys to set at a time (10)"),

  DATA_DIR(
      "data-dir",
      Kind.TEXT,
      "DIRECTORY",
      "data directory of a member or an etcd; for a backup it may be running"),
  BACKUP_DIR(
      "backup-dir",
      Kind.TEXT,
      "DIRECTORY",
      "where to write the backup, for conclave --restore-from"),
  WAL_DIR("wal-dir", Kind.TEXT, "DIRECTORY", "the member's own --wal-dir"),
  BACKUP_WAL_DIR("backup-wal-dir", Kind.TEXT, "DIRECTORY", "no effect: a backup has no journal"),
  DROP_V2_DATA(
      "drop-v2-data", Kind.SWITCH, "", "save an etcd without its v2 keys, users and roles"),
  DROP_V3_DATA(
      "drop-v3-data", Kind.SWITCH, "", "save an etcd without its v3 keys, users and roles"),
  ON_CONFLICT(
      "on-conflict", Kind.TEXT, "STORE", "v2 or v3: which store of an etcd wins where they differ"),
  BUMP_REVISION(
      "bump-revision", Kind.SWITCH, "", "save an etcd so that revisions jump at the restore"),
  FOR_ETCD(
      "for-etcd",
      Kind.TEXT,
      "VERSION",
      "2.3, 3, 3.6 or 3.7: --backup-dir becomes a data directory for that etcd"),
  EVERY(
      "every",
      Kind.DURATION,
      "TIME",
      "repeat at this interval; FILE is a directory for the backups"),
  KEEP(
      "keep",
      Kind.NUMBER,
      "COUNT",
      "with --every: number of backups to keep; older ones are deleted"),

  SIZE("size", Kind.NUMBER, "MEMBERS", "how many members the new cluster begins with (3)"),

  COUNT("count", Kind.NUMBER, "COUNT", "exit after this many updates"),

  HELP("help", "h", Kind.SWITCH, "", "show this help"),
  VERSION(
      "version", "v", Kind.SWITCH, "", "show the version of etcdctl whose output is reproduced");

  /** The type of an option's value. */
  enum Kind {
    SWITCH("true or false"),
    TEXT("a text"),
    NUMBER("a whole number"),
    SIZE("a whole number, or a size such as 2MiB"),
    DURATION("a time such as 500ms, 3s or 1m");

    private final String meaning;

    Kind(String meaning) {
      this.meaning = meaning;
    }

    private boolean accepts(String value) {
      try {
        switch (this) {
          case SWITCH -> GoText.bool(value).orElseThrow(IllegalArgumentException::new);
          case TEXT -> {}
          case NUMBER -> GoText.number(value);
          case SIZE -> CallOptions.parseSize(value);
          case DURATION -> TypedDuration.parse(value);
        }
        return true;
      } catch (IllegalArgumentException notOne) {
        return false;
      }
    }
  }

  private final String word;
  private final String letter;
  private final Kind kind;
  private final String placeholder;
  private final String help;

  Option(String word, Kind kind, String placeholder, String help) {
    this(word, "", kind, placeholder, help);
  }

  Option(String word, String letter, Kind kind, String placeholder, String help) {
    this.word = word;
    this.letter = letter;
    this.kind = kind;
    this.placeholder = placeholder;
    this.help = help;
  }

  public boolean isNamed(String name) {
    return isNamedInV2(name)
        || !name.isEmpty() && (name.equals(v3Word()) || name.equals(v3Letter()));
  }

  /** Whether etcdctl 2 has the option under this name, or it is one of Conclave's own. */
  boolean isNamedInV2(String name) {
    return !isOnlyOfV3() && (name.equals(word) || !letter.isEmpty() && name.equals(letter));
  }

  private boolean isOnlyOfV3() {
    return this == WRITE_OUT || compareTo(PASSWORD) >= 0 && compareTo(KEEPALIVE_TIMEOUT) <= 0;
  }

  /** Returns the long name of a global option in etcdctl 3, or an empty string. */
  private String v3Word() {
    return switch (this) {
      case CA_FILE -> "cacert";
      case CERT_FILE -> "cert";
      case KEY_FILE -> "key";
      case USERNAME -> "user";
      case TIMEOUT -> "dial-timeout";
      case TOTAL_TIMEOUT -> "command-timeout";
      default -> isOnlyOfV3() ? word : "";
    };
  }

  private String v3Letter() {
    return this == DISCOVERY_SRV ? "d" : isOnlyOfV3() ? letter : "";
  }

  /** Returns the name of a global option in etcdctl 3 with its dashes, or else its only name. */
  public String v3Flag() {
    return v3Word().isEmpty() ? dashed() : "--" + v3Word();
  }

  public boolean isSwitch() {
    return kind == Kind.SWITCH;
  }

  /** Returns the name with its dashes, such as {@code --ttl}. */
  public String dashed() {
    return (word.length() == 1 ? "-" : "--") + word;
  }

  /** Returns the long and the short spelling, with dashes. */
  public String spellings() {
    return dashed() + (letter.isEmpty() ? "" : " -" + letter);
  }

  /** Returns the form shown in help, such as {@code --output FORMAT, -o}. */
  String usage() {
    return dashed()
        + (placeholder.isEmpty() ? "" : " " + placeholder)
        + (letter.isEmpty() ? "" : ", -" + letter)
        + (v3Word().isEmpty() || isOnlyOfV3() ? "" : ", --" + v3Word());
  }

  String placeholder() {
    return placeholder;
  }

  String help() {
    return help;
  }

  /**
   * Fails with a usage error if the value is not valid for this option.
   *
   * @param name the option or variable that has the value
   */
  public void check(String name, String value) throws Failure {
    if (!kind.accepts(value)) {
      throw Failure.usage(name + " takes " + kind.meaning + ", not '" + value + "'");
    }
  }
}
