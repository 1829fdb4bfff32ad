package io.conclave.ctl;

import io.conclave.go.GoText;

/**
 * The command-line options of {@code conclavectl}. An option has the same meaning in every command
 * and position.
 */
enum Option {
  DEBUG("debug", Kind.SWITCH, "", "show on stderr what is asked, as curl commands"),
  NO_SYNC(
      "no-sync", Kind.SWITCH, "", "ask the given endpoints only, not those that members publish"),
  OUTPUT("output", "o", Kind.TEXT, "FORMAT", "simple, extended or json"),
  ENDPOINTS("endpoints", Kind.TEXT, "URL,...", "where members serve clients [$ETCDCTL_ENDPOINTS]"),
  ENDPOINT("endpoint", Kind.TEXT, "URL,...", "older name of --endpoints [$ETCDCTL_ENDPOINT]"),
  PEERS("peers", "C", Kind.TEXT, "URL,...", "oldest name of --endpoints [$ETCDCTL_PEERS]"),
  DISCOVERY_SRV(
      "discovery-srv",
      "D",
      Kind.TEXT,
      "DOMAIN",
      "ask the endpoints that DNS names for the domain [$ETCDCTL_DISCOVERY_SRV]"),
  CERT_FILE("cert-file", Kind.TEXT, "FILE", "certificate to show to members [$ETCDCTL_CERT_FILE]"),
  KEY_FILE("key-file", Kind.TEXT, "FILE", "its key [$ETCDCTL_KEY_FILE]"),
  CA_FILE("ca-file", Kind.TEXT, "FILE", "who signs those of members [$ETCDCTL_CA_FILE]"),
  USERNAME(
      "username", "u", Kind.TEXT, "NAME[:PASSWORD]", "who asks; a missing password is asked for"),
  TIMEOUT("timeout", Kind.DURATION, "TIME", "longest wait for one endpoint (1s)"),
  TOTAL_TIMEOUT(
      "total-timeout", Kind.DURATION, "TIME", "longest wait for all of them, not for watches (5s)"),

  SORT("sort", Kind.SWITCH, "", "in the order of the keys"),
  QUORUM("quorum", Kind.SWITCH, "", "what a majority agrees on, not what the asked member knows"),
  RECURSIVE("recursive", Kind.SWITCH, "", "with all that is below the key"),
  SLASHES("p", Kind.SWITCH, "", "add a slash to directories"),
  TTL(
      "ttl",
      Kind.NUMBER,
      "SECONDS",
      "the key expires after this time; a lock, if its holder is killed"),
  IN_ORDER(
      "in-order", Kind.SWITCH, "", "KEY is a directory; the new key in it is named by its index"),
  SWAP_WITH_VALUE("swap-with-value", Kind.TEXT, "VALUE", "only if the key has this value"),
  SWAP_WITH_INDEX(
      "swap-with-index", Kind.NUMBER, "INDEX", "only if the key was last modified at INDEX"),
  DIR("dir", Kind.SWITCH, "", "also an empty directory"),
  WITH_VALUE("with-value", Kind.TEXT, "VALUE", "only if the key has this value"),
  WITH_INDEX("with-index", Kind.NUMBER, "INDEX", "only if the key was last modified at INDEX"),
  FOREVER("forever", Kind.SWITCH, "", "go on until Ctrl-C"),
  AFTER_INDEX("after-index", Kind.NUMBER, "INDEX", "begin with what happened after INDEX"),

  ROLES("roles", Kind.TEXT, "ROLE", "the role; again for each more"),
  PATH("path", Kind.TEXT, "KEY", "the key; with a * at its end all that begin like it"),
  READ("read", Kind.SWITCH, "", "reading only"),
  WRITE("write", Kind.SWITCH, "", "writing only"),
  READWRITE("readwrite", Kind.SWITCH, "", "reading and writing"),

  SNAP("snap", Kind.TEXT, "FILE", "the snapshot, as etcd 0.4 wrote it"),
  HIDDEN("hidden", Kind.TEXT, "KEY,...", "hidden keys to import, too"),
  CLIENTS("c", Kind.NUMBER, "COUNT", "how many keys to set at a time (10)"),

  DATA_DIR("data-dir", Kind.TEXT, "DIRECTORY", "of a member or an etcd, which may be running"),
  BACKUP_DIR(
      "backup-dir", Kind.TEXT, "DIRECTORY", "the copy; conclave --restore-from begins with it"),
  WAL_DIR("wal-dir", Kind.TEXT, "DIRECTORY", "the member's own --wal-dir"),
  BACKUP_WAL_DIR("backup-wal-dir", Kind.TEXT, "DIRECTORY", "no effect: a backup has no journal"),
  DROP_V3_DATA(
      "drop-v3-data", Kind.SWITCH, "", "save an etcd without its v3 keys, users and roles"),
  FOR_ETCD(
      "for-etcd",
      Kind.TEXT,
      "VERSION",
      "2.3 or 3: --backup-dir becomes a data directory on which that etcd starts"),
  EVERY("every", Kind.DURATION, "TIME", "again and again; FILE is a directory for the backups"),
  KEEP("keep", Kind.NUMBER, "COUNT", "with --every: delete the oldest if there are more"),

  SIZE("size", Kind.NUMBER, "MEMBERS", "how many members the new cluster begins with (3)"),

  COUNT("count", Kind.NUMBER, "LOOKS", "end after so many"),

  HELP("help", "h", Kind.SWITCH, "", "show this"),
  VERSION("version", "v", Kind.SWITCH, "", "show the version of etcdctl whose output this is");

  /** The type of an option's value. */
  enum Kind {
    SWITCH("true or false"),
    TEXT("a text"),
    NUMBER("a whole number"),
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
          case DURATION -> GoText.duration(value);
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

  boolean isNamed(String name) {
    return name.equals(word) || !letter.isEmpty() && name.equals(letter);
  }

  boolean isSwitch() {
    return kind == Kind.SWITCH;
  }

  /** Returns the name with its dashes, such as {@code --ttl}. */
  String dashed() {
    return (word.length() == 1 ? "-" : "--") + word;
  }

  /** Returns the long and the short spelling, with dashes. */
  String spellings() {
    return dashed() + (letter.isEmpty() ? "" : " -" + letter);
  }

  /** Returns the form shown in help, such as {@code --output FORMAT, -o}. */
  String usage() {
    return dashed()
        + (placeholder.isEmpty() ? "" : " " + placeholder)
        + (letter.isEmpty() ? "" : ", -" + letter);
  }

  String help() {
    return help;
  }

  /** Fails with a usage error if the value is not valid for this option. */
  void check(String value) throws Failure {
    if (!kind.accepts(value)) {
      throw Failure.usage(dashed() + " takes " + kind.meaning + ", not '" + value + "'");
    }
  }
}
