package io.conclave.ctl.syntax;

import static io.conclave.ctl.syntax.Option.AFTER_INDEX;
import static io.conclave.ctl.syntax.Option.AUTH_JWT_TOKEN;
import static io.conclave.ctl.syntax.Option.BACKUP_DIR;
import static io.conclave.ctl.syntax.Option.BACKUP_WAL_DIR;
import static io.conclave.ctl.syntax.Option.BUMP_REVISION;
import static io.conclave.ctl.syntax.Option.CA_FILE;
import static io.conclave.ctl.syntax.Option.CERT_FILE;
import static io.conclave.ctl.syntax.Option.CLIENTS;
import static io.conclave.ctl.syntax.Option.COUNT;
import static io.conclave.ctl.syntax.Option.DATA_DIR;
import static io.conclave.ctl.syntax.Option.DEBUG;
import static io.conclave.ctl.syntax.Option.DIR;
import static io.conclave.ctl.syntax.Option.DISCOVERY_SRV;
import static io.conclave.ctl.syntax.Option.DISCOVERY_SRV_NAME;
import static io.conclave.ctl.syntax.Option.DROP_V2_DATA;
import static io.conclave.ctl.syntax.Option.DROP_V3_DATA;
import static io.conclave.ctl.syntax.Option.ENDPOINT;
import static io.conclave.ctl.syntax.Option.ENDPOINTS;
import static io.conclave.ctl.syntax.Option.EVERY;
import static io.conclave.ctl.syntax.Option.FOREVER;
import static io.conclave.ctl.syntax.Option.FOR_ETCD;
import static io.conclave.ctl.syntax.Option.HELP;
import static io.conclave.ctl.syntax.Option.HIDDEN;
import static io.conclave.ctl.syntax.Option.INSECURE_DISCOVERY;
import static io.conclave.ctl.syntax.Option.INSECURE_SKIP_TLS_VERIFY;
import static io.conclave.ctl.syntax.Option.INSECURE_TRANSPORT;
import static io.conclave.ctl.syntax.Option.IN_ORDER;
import static io.conclave.ctl.syntax.Option.KEEP;
import static io.conclave.ctl.syntax.Option.KEEPALIVE_TIME;
import static io.conclave.ctl.syntax.Option.KEEPALIVE_TIMEOUT;
import static io.conclave.ctl.syntax.Option.KEY_FILE;
import static io.conclave.ctl.syntax.Option.MAX_RECV_BYTES;
import static io.conclave.ctl.syntax.Option.MAX_REQUEST_BYTES;
import static io.conclave.ctl.syntax.Option.NO_SYNC;
import static io.conclave.ctl.syntax.Option.ON_CONFLICT;
import static io.conclave.ctl.syntax.Option.OUTPUT;
import static io.conclave.ctl.syntax.Option.PASSWORD;
import static io.conclave.ctl.syntax.Option.PATH;
import static io.conclave.ctl.syntax.Option.PEERS;
import static io.conclave.ctl.syntax.Option.QUORUM;
import static io.conclave.ctl.syntax.Option.READ;
import static io.conclave.ctl.syntax.Option.READWRITE;
import static io.conclave.ctl.syntax.Option.RECURSIVE;
import static io.conclave.ctl.syntax.Option.ROLES;
import static io.conclave.ctl.syntax.Option.SIZE;
import static io.conclave.ctl.syntax.Option.SLASHES;
import static io.conclave.ctl.syntax.Option.SNAP;
import static io.conclave.ctl.syntax.Option.SORT;
import static io.conclave.ctl.syntax.Option.SWAP_WITH_INDEX;
import static io.conclave.ctl.syntax.Option.SWAP_WITH_VALUE;
import static io.conclave.ctl.syntax.Option.TIMEOUT;
import static io.conclave.ctl.syntax.Option.TOTAL_TIMEOUT;
import static io.conclave.ctl.syntax.Option.TTL;
import static io.conclave.ctl.syntax.Option.USERNAME;
import static io.conclave.ctl.syntax.Option.WAL_DIR;
import static io.conclave.ctl.syntax.Option.WITH_INDEX;
import static io.conclave.ctl.syntax.Option.WITH_VALUE;
import static io.conclave.ctl.syntax.Option.WRITE;
import static io.conclave.ctl.syntax.Option.WRITE_OUT;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The table of {@code conclavectl} commands, from which help, usage errors and shell completion are
 * generated. A two-word command belongs to a group: {@code member add} is in {@code member}.
 */
public enum Command {
  GET("get", "KEY", "print the value of a key", SORT, QUORUM),
  LS("ls", "[KEY]", "print the keys in a directory", SORT, RECURSIVE, SLASHES, QUORUM),
  SET("set", "KEY [VALUE]", "set the value of a key", TTL, SWAP_WITH_VALUE, SWAP_WITH_INDEX),
  MK("mk", "KEY [VALUE]", "create a key that does not exist yet", IN_ORDER, TTL),
  UPDATE("update", "KEY [VALUE]", "change the value of an existing key", TTL),
  RM("rm", "KEY", "remove a key", DIR, RECURSIVE, WITH_VALUE, WITH_INDEX),
  MKDIR("mkdir", "KEY", "create a directory that does not exist yet", TTL),
  SETDIR("setdir", "KEY", "create a directory, replacing a key of that name", TTL),
  UPDATEDIR("updatedir", "KEY", "change or remove the TTL of an existing directory", TTL),
  RMDIR("rmdir", "KEY", "remove an empty directory or a key"),
  WATCH("watch", "KEY", "print the next change of a key", FOREVER, AFTER_INDEX, RECURSIVE),
  EXEC_WATCH(
      "exec-watch",
      "KEY -- COMMAND [ARGUMENT...]",
      "run a command for each change of a key; the change is passed in $ETCD_WATCH_ACTION, _KEY,"
          + " _VALUE and _MODIFIED_INDEX",
      AFTER_INDEX,
      RECURSIVE),
  LOCK(
      "lock",
      "NAME COMMAND [ARGUMENT...]",
      "run a command while holding the lock NAME; $CONCLAVE_LOCK_INDEX is its fencing token",
      TTL),
  CLUSTER_HEALTH("cluster-health", "", "check the health of all members", FOREVER),
  DISCOVERY_NEW("discovery new", "", "create and print a discovery URL for a new cluster", SIZE),
  TOP("top", "", "show the activity of all members, updated continuously", COUNT),
  CLIENT_LIST("clients", "", "list the clients of all members, and what each uses"),
  DOCTOR("doctor", "", "diagnose problems of the cluster and suggest remedies"),
  OVERRULED_LIST(
      "overruled list", "", "list the members that may have writes which the cluster lacks"),
  OVERRULED_GIVE_UP(
      "overruled give-up", "", "continue without those writes, and end the reports about them"),
  MEMBER_LIST("member list", "", "print all members"),
  MEMBER_ADD("member add", "NAME URL", "add a member, and print the settings to start it with"),
  MEMBER_REMOVE("member remove", "ID", "remove a member permanently"),
  MEMBER_UPDATE("member update", "ID URL[,URL...]", "change the peer URLs of a member"),
  USER_ADD("user add", "NAME[:PASSWORD]", "create a user"),
  USER_GET("user get", "NAME", "print the roles of a user"),
  USER_LIST("user list", "", "print all users"),
  USER_REMOVE("user remove", "NAME", "remove a user"),
  USER_GRANT("user grant", "NAME", "grant roles to a user", ROLES),
  USER_REVOKE("user revoke", "NAME", "revoke roles from a user", ROLES),
  USER_PASSWD("user passwd", "NAME", "change the password of a user"),
  ROLE_ADD("role add", "NAME", "create a role without permissions"),
  ROLE_GET("role get", "NAME", "print the permissions of a role"),
  ROLE_LIST("role list", "", "print all roles"),
  ROLE_REMOVE("role remove", "NAME", "remove a role"),
  ROLE_GRANT("role grant", "NAME", "grant permissions to a role", PATH, READ, WRITE, READWRITE),
  ROLE_REVOKE(
      "role revoke", "NAME", "revoke permissions from a role", PATH, READ, WRITE, READWRITE),
  AUTH_ENABLE("auth enable", "", "enable authentication; the user root must exist"),
  AUTH_DISABLE("auth disable", "", "disable authentication: every client gets full access"),
  BACKUP(
      "backup",
      "[FILE]",
      "back up a running cluster to FILE, or back up a member's data directory",
      DATA_DIR,
      BACKUP_DIR,
      WAL_DIR,
      BACKUP_WAL_DIR,
      DROP_V2_DATA,
      DROP_V3_DATA,
      ON_CONFLICT,
      BUMP_REVISION,
      FOR_ETCD,
      EVERY,
      KEEP),
  REVERT_MOVE(
      "revert-move",
      "",
      "put etcd's files from before a move in place back, without the later writes",
      DATA_DIR,
      WAL_DIR),
  COMPARE("compare", "URL URL", "check whether two clusters hold the same keys and users"),
  IMPORT("import", "", "import the keys of an etcd 0.4 snapshot", SNAP, HIDDEN, CLIENTS),
  DEBUG_REPORT(
      "debug", "FILE.zip", "collect diagnostics for a bug report, without keys and values"),
  COMPLETION("completion", "bash|zsh|fish", "print a shell completion script");

  /** The options that every command accepts. */
  public static final List<Option> GLOBAL =
      List.of(
          ENDPOINTS,
          ENDPOINT,
          PEERS,
          DISCOVERY_SRV,
          NO_SYNC,
          OUTPUT,
          WRITE_OUT,
          CERT_FILE,
          KEY_FILE,
          CA_FILE,
          USERNAME,
          TIMEOUT,
          TOTAL_TIMEOUT,
          PASSWORD,
          AUTH_JWT_TOKEN,
          INSECURE_SKIP_TLS_VERIFY,
          INSECURE_TRANSPORT,
          INSECURE_DISCOVERY,
          DISCOVERY_SRV_NAME,
          MAX_REQUEST_BYTES,
          MAX_RECV_BYTES,
          KEEPALIVE_TIME,
          KEEPALIVE_TIMEOUT,
          DEBUG,
          HELP);

  private final String words;
  private final String arguments;
  private final String help;
  private final List<Option> options;

  Command(String words, String arguments, String help, Option... options) {
    this.words = words;
    this.arguments = arguments;
    this.help = help;
    this.options = List.of(options);
  }

  /** Returns the command's name as it is typed. */
  public String words() {
    return words;
  }

  String arguments() {
    return arguments;
  }

  public String help() {
    return help;
  }

  /** Returns the command's own options, which it accepts in addition to {@link #GLOBAL}. */
  public List<Option> options() {
    return options;
  }

  /** Returns the formats in which the command prints. */
  List<String> formats() {
    return switch (this) {
      case GET, SET, MK, UPDATE, RM, WATCH -> List.of("simple", "extended", "json");
      case CLIENT_LIST -> List.of("simple", "table", "json");
      case DOCTOR, OVERRULED_LIST, OVERRULED_GIVE_UP -> List.of("simple", "json");
      default -> List.of("simple");
    };
  }

  /** Returns each of the {@link #firstWords} with the purpose of its first command. */
  public static Map<String, String> purposes() {
    Map<String, String> purposes = new LinkedHashMap<>();
    for (Command command : values()) {
      purposes.putIfAbsent(
          command.group().isEmpty() ? command.words : command.group(), command.help);
    }
    return purposes;
  }

  /** Whether this is one of Conclave's own commands for the operators of a cluster. */
  public boolean isForOperators() {
    return switch (this) {
      case DOCTOR,
          TOP,
          CLIENT_LIST,
          OVERRULED_LIST,
          OVERRULED_GIVE_UP,
          DEBUG_REPORT,
          COMPARE,
          BACKUP,
          REVERT_MOVE ->
          true;
      default -> false;
    };
  }

  /** Returns the first word of a two-word command, or an empty string for a one-word command. */
  public String group() {
    int blank = words.indexOf(' ');
    return blank < 0 ? "" : words.substring(0, blank);
  }

  public static Optional<Command> named(String words) {
    for (Command command : values()) {
      if (command.words.equals(words)) {
        return Optional.of(command);
      }
    }
    return Optional.empty();
  }

  /** Returns the commands of a group, or the one-word commands if {@code group} is empty. */
  static List<Command> of(String group) {
    List<Command> members = new ArrayList<>();
    for (Command command : values()) {
      if (command.group().equals(group)) {
        members.add(command);
      }
    }
    return members;
  }

  /** Returns the words that can start a command: the one-word commands and the groups. */
  public static List<String> firstWords() {
    return List.copyOf(purposes().keySet());
  }
}
