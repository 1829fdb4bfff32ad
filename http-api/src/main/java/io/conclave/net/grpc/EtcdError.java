package io.conclave.net.grpc;

import static java.util.Objects.requireNonNull;

import io.conclave.base.UnreadableValue;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.PrefixQuotas;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.grpc.Status.Code;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.Refusal;

/**
 * Lists the errors of the v3 API. etcd's clients recognize an error by its exact text, so the texts
 * must not change. A text may have placeholders for details.
 */
public enum EtcdError {
  // Keys and their history.
  EMPTY_KEY(Code.INVALID_ARGUMENT, "etcdserver: key is not provided"),
  KEY_NOT_FOUND(Code.INVALID_ARGUMENT, "etcdserver: key not found"),
  VALUE_PROVIDED(Code.INVALID_ARGUMENT, "etcdserver: value is provided"),
  LEASE_PROVIDED(Code.INVALID_ARGUMENT, "etcdserver: lease is provided"),
  TOO_MANY_OPERATIONS(Code.INVALID_ARGUMENT, "etcdserver: too many operations in txn request"),
  DUPLICATE_KEY(Code.INVALID_ARGUMENT, "etcdserver: duplicate key given in txn request"),
  INVALID_SORT_OPTION(Code.INVALID_ARGUMENT, "etcdserver: invalid sort option"),
  KEY_TOO_LONG(Code.INVALID_ARGUMENT, "the key has %d bytes, the limit is %d"),
  KEY_TOO_DEEP(Code.INVALID_ARGUMENT, "the key has %d components, the limit is %d"),
  EXPANDS_TOO_MUCH(
      Code.INVALID_ARGUMENT,
      "etcdserver: request is too large: its keys with their directories and small values take %d"
          + " bytes of memory, the limit is %d; split the transaction, or give the members more"
          + " memory"),
  DELETE_TOO_LARGE(
      Code.INVALID_ARGUMENT,
      "etcdserver: request is too large: the range has too many directories of v2 for this member's"
          + " memory; delete it in parts, or delete its directory through v2"),
  TXN_TOO_DEEP(Code.INVALID_ARGUMENT, "the transaction is nested deeper than %d levels"),
  TOO_MANY_RANGES(
      Code.INVALID_ARGUMENT,
      "the transaction and those nested in it have more than %d ranges; split it"),
  UNKNOWN_ENUM_VALUE(Code.INVALID_ARGUMENT, "unknown value %d for %s of %s"),
  TOO_MANY_VISITS(
      Code.INVALID_ARGUMENT,
      "etcdserver: request is too large: it visits too many keys; compare fewer or narrower ranges,"
          + " or finish upgrading all members"),
  LEASE_FULL(
      Code.INVALID_ARGUMENT,
      "etcdserver: request is too large: the lease has too many keys; the limit ends when all"
          + " members are upgraded"),
  REQUEST_TOO_LARGE(Code.INVALID_ARGUMENT, "etcdserver: request is too large"),
  COMPACTED(Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision has been compacted"),
  FUTURE_REVISION(Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision is a future revision"),
  NO_SPACE(Code.RESOURCE_EXHAUSTED, "etcdserver: mvcc: database space exceeded"),
  OLD_KEYS_TOO_LARGE(
      Code.RESOURCE_EXHAUSTED,
      "etcdserver: too many keys have changed since the requested revision to read them in this"
          + " member's memory; read a smaller range or a newer revision"),
  STREAM_SORTED(Code.UNIMPLEMENTED, "RangeStream does not support custom sort orders"),
  STREAM_FILTERED(Code.UNIMPLEMENTED, "RangeStream does not support revision filters"),
  UNKNOWN_TIME(
      Code.OUT_OF_RANGE,
      "etcdserver: the history has no change that is known to be as old as %s; name a revision"),
  AFTER_WITHOUT_BY_NAME(Code.INVALID_ARGUMENT, "etcdserver: after requires by_name"),
  UNKNOWN_ACTION(Code.INVALID_ARGUMENT, "etcdserver: the action must be one of %s"),
  NO_SUCH_CHANGE(Code.NOT_FOUND, "etcdserver: the key did not change at revision %s"),

  // Quotas of prefixes.
  OVER_QUOTA(Code.RESOURCE_EXHAUSTED, "etcdserver: quota exceeded: %s"),
  QUOTA_NOT_POSITIVE(
      Code.INVALID_ARGUMENT, "etcdserver: the size of a quota must be at least 1 byte"),
  QUOTA_NOT_FOUND(
      Code.NOT_FOUND, "etcdserver: the prefix has no quota; see 'conclavectl quota list'"),
  TOO_MANY_QUOTAS(
      Code.FAILED_PRECONDITION,
      "etcdserver: a store has at most " + PrefixQuotas.COUNT_MAX + " quotas; remove one first"),

  // Leases and elections.
  LEASE_NOT_FOUND(Code.NOT_FOUND, "etcdserver: requested lease not found"),
  LEASE_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: lease already exists"),
  LEASE_TTL_TOO_LARGE(Code.OUT_OF_RANGE, "etcdserver: too large lease TTL"),
  LEASE_MAY_BE_EXPIRING(
      Code.UNAVAILABLE,
      "the lease may be expiring, and the cluster cannot write to its log now; try again"),
  LEADER_KEY_MISSING(Code.UNKNOWN, "\"leader\" field must be provided"),
  ELECTION_NOT_LEADER(Code.UNKNOWN, "election: not leader"),
  ELECTION_NO_LEADER(Code.UNKNOWN, "election: no leader"),

  // Users and roles. Only etcd sends OLD_AUTH_REVISION and ROOT_ROLE_MISSING.
  AUTH_NOT_ENABLED(Code.FAILED_PRECONDITION, "etcdserver: authentication is not enabled"),
  AUTH_FAILED(
      Code.INVALID_ARGUMENT, "etcdserver: authentication failed, invalid user ID or password"),
  INVALID_TOKEN(Code.UNAUTHENTICATED, "etcdserver: invalid auth token"),
  OLD_AUTH_REVISION(Code.INVALID_ARGUMENT, "etcdserver: revision of auth store is old"),
  CANNOT_SIGN_TOKENS(
      Code.FAILED_PRECONDITION,
      "etcdserver: this member only verifies tokens: its --auth-token has no priv-key"),
  PERMISSION_DENIED(Code.PERMISSION_DENIED, "etcdserver: permission denied"),
  INVALID_AUTH_MANAGEMENT(Code.INVALID_ARGUMENT, "etcdserver: invalid auth management"),
  USER_EMPTY(Code.INVALID_ARGUMENT, "etcdserver: user name is empty"),
  USER_NOT_FOUND(Code.FAILED_PRECONDITION, "etcdserver: user name not found"),
  USER_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: user name already exists"),
  ROOT_USER_MISSING(Code.FAILED_PRECONDITION, "etcdserver: root user does not exist"),
  ROOT_ROLE_MISSING(Code.FAILED_PRECONDITION, "etcdserver: root user does not have root role"),
  ROLE_EMPTY(Code.INVALID_ARGUMENT, "etcdserver: role name is empty"),
  ROLE_NOT_FOUND(Code.FAILED_PRECONDITION, "etcdserver: role name not found"),
  ROLE_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: role name already exists"),
  ROLE_NOT_GRANTED(Code.FAILED_PRECONDITION, "etcdserver: role is not granted to the user"),
  PERMISSION_NOT_GIVEN(Code.INVALID_ARGUMENT, "etcdserver: permission not given"),
  PERMISSION_NOT_GRANTED(
      Code.FAILED_PRECONDITION, "etcdserver: permission is not granted to the role"),

  // Members and maintenance. Only etcd sends NOT_FOR_LEARNER.
  MEMBER_NOT_FOUND(Code.NOT_FOUND, "etcdserver: member not found"),
  MEMBER_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: member ID already exist"),
  PEER_URL_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: Peer URLs already exists"),
  BAD_MEMBER_URLS(Code.INVALID_ARGUMENT, "etcdserver: given member URLs are invalid"),
  TOO_MANY_MEMBERS(Code.FAILED_PRECONDITION, "etcdserver: a cluster has at most %d members"),
  UNHEALTHY(Code.UNAVAILABLE, "etcdserver: unhealthy cluster"),
  NO_LEADER(Code.UNAVAILABLE, "etcdserver: no leader"),
  NOT_LEADER(Code.FAILED_PRECONDITION, "etcdserver: not leader"),
  BAD_TRANSFEREE(Code.FAILED_PRECONDITION, "etcdserver: bad leader transferee"),
  /** This is etcd's code. After {@code UNAVAILABLE}, Go's client would repeat the transfer. */
  TRANSFER_TIMED_OUT(Code.UNKNOWN, "etcdserver: request timed out, leader transfer took too long"),
  STARTING(Code.UNAVAILABLE, "etcdserver: the member is starting"),
  NOT_STARTED(Code.UNAVAILABLE, Failure.NOT_STARTED),
  /** The call was not carried out, and its client is to repeat it at another member. */
  HANDED_BACK(Code.UNAVAILABLE, new Failure.HandedBack().cause()),
  STOPPED(Code.UNAVAILABLE, "etcdserver: server stopped"),
  NOT_UPGRADED(Code.UNAVAILABLE, KeySpace.NOT_UPGRADED + "%s"),
  NOT_FOR_LEARNER(Code.FAILED_PRECONDITION, "etcdserver: rpc not supported for learner"),
  NO_ALARM_ACTIVATION(
      Code.UNIMPLEMENTED,
      "etcdserver: alarms cannot be activated: they follow the space and the data of a member"),
  ALARM_REMAINS(Code.FAILED_PRECONDITION, "etcdserver: %s; the alarm then clears by itself"),
  NO_DOWNGRADE(
      Code.UNIMPLEMENTED,
      "etcdserver: Conclave has no downgrade: to go back to etcd, use 'conclavectl backup"
          + " --for-etcd'"),
  TOO_MANY_SNAPSHOTS(
      Code.RESOURCE_EXHAUSTED,
      "etcdserver: this member is already sending %d snapshots; wait, or use another member"),
  SNAPSHOT_OVERTAKEN(
      Code.RESOURCE_EXHAUSTED,
      "etcdserver: the keys were rewritten while the snapshot was read, and their old versions no"
          + " longer fit in memory; read it faster, or give the member a larger heap"),
  SNAPSHOT_CRASHED(Code.INTERNAL, "etcdserver: the snapshot failed; see the log"),
  SNAPSHOT_FAILED(Code.UNAVAILABLE, "etcdserver: the snapshot failed: %s"),

  // The transport.
  /** Go's client would repeat a snapshot after {@code Unavailable}, and never report it. */
  SNAPSHOT_AT_FULL_DISK(
      Code.RESOURCE_EXHAUSTED,
      "etcdserver: the disk of this member is full, so it lacks the newest writes:"
          + " use another member, or free space"),
  TOO_MANY_REQUESTS(Code.RESOURCE_EXHAUSTED, "etcdserver: too many requests"),
  SLOW_CLIENTS(Code.UNAVAILABLE, "etcdserver: too many responses are waiting for slow clients"),
  READ_TOO_SLOWLY(Code.INTERNAL, "etcdserver: the response was read too slowly"),
  RESPONSE_TOO_LARGE(
      Code.OUT_OF_RANGE,
      "etcdserver: the request was carried out, but its response exceeds the 2 GiB of a gRPC"
          + " message; read the keys in pages"),
  RESPONSE_COMPACTED(
      Code.UNKNOWN,
      "etcdserver: the transaction was carried out, but a value that it read was compacted before"
          + " the response was sent; read the keys again"),
  DEADLINE_EXCEEDED(Code.DEADLINE_EXCEEDED, "context deadline exceeded"),
  WRITE_TIMED_OUT(Code.UNAVAILABLE, new Failure.Unknown(false, false).cause()),
  CANCELED(Code.CANCELED, "the call was canceled"),
  DISCONNECTED(Code.UNAVAILABLE, "the client has disconnected"),
  UNKNOWN_METHOD(Code.UNIMPLEMENTED, "unknown method %s for service %s"),
  UNKNOWN_SERVICE(Code.UNIMPLEMENTED, "unknown service %s"),
  UNKNOWN_HEALTH_SERVICE(Code.NOT_FOUND, "unknown service"),
  MALFORMED_TIMEOUT(Code.INTERNAL, "malformed grpc-timeout"),
  MALFORMED_MESSAGE(Code.INTERNAL, "grpc: failed to unmarshal the received message %s"),
  INCOMPLETE_MESSAGE(Code.INTERNAL, "the request ended before its message was complete"),
  COMPRESSED(Code.UNIMPLEMENTED, "grpc: the only supported compression is gzip"),
  DAMAGED_GZIP(Code.INTERNAL, "grpc: failed to decompress the received message"),
  HEADERS_TOO_LARGE(Code.INVALID_ARGUMENT, "the token and the path of a call are limited to 8 KiB"),

  // Errors whose cause and remedy another component describes.
  DATA_LOSS(Code.DATA_LOSS, "etcdserver: %s"),
  EXHAUSTED(Code.RESOURCE_EXHAUSTED, "etcdserver: %s"),
  EXHAUSTED_PLAIN(Code.RESOURCE_EXHAUSTED, "%s"),
  INTERNAL(Code.INTERNAL, "etcdserver: %s"),
  INVALID(Code.INVALID_ARGUMENT, "etcdserver: %s"),
  INVALID_PLAIN(Code.INVALID_ARGUMENT, "%s"),
  LOCK_FAILED(Code.UNKNOWN, "%s"),
  REFUSED(Code.FAILED_PRECONDITION, "etcdserver: %s"),
  REFUSED_PLAIN(Code.FAILED_PRECONDITION, "%s"),
  UNAVAILABLE(Code.UNAVAILABLE, "etcdserver: %s"),
  UNAVAILABLE_PLAIN(Code.UNAVAILABLE, "%s");

  private static final String PREFIX = "etcdserver: ";

  private final Code code;
  private final String text;

  EtcdError(Code code, String text) {
    this.code = code;
    this.text = text;
  }

  public String message(Object... details) {
    return details.length == 0 ? text : text.formatted(details);
  }

  public Status status(Object... details) {
    return new Status(code, message(details));
  }

  public Reply reply(Object... details) {
    return new Reply.Failed(status(details));
  }

  /**
   * Whether a server's message reports this error. The protocol has no other sign than the text,
   * which etcd wraps in some responses. An error without a text of its own never matches.
   */
  public boolean isIn(String received) {
    String fixed = text.contains("%") ? text.substring(0, text.indexOf('%')) : text;
    return !fixed.isEmpty() && !fixed.equals(PREFIX) && received.contains(fixed);
  }

  /** Whether a message comes from the store, and not from gRPC or a proxy. */
  public static boolean isOfStore(String received) {
    return received.startsWith(PREFIX);
  }

  /** Translates a refusal of the key space. */
  public static Status of(Outcome.Rejected why) {
    EtcdError error =
        switch (why) {
          case TOO_LARGE -> TOO_MANY_VISITS;
          case KEY_NOT_FOUND -> KEY_NOT_FOUND;
          case COMPACTED -> COMPACTED;
          case FUTURE_REVISION -> FUTURE_REVISION;
          case LEASE_NOT_FOUND -> LEASE_NOT_FOUND;
          case LEASE_EXISTS -> LEASE_EXISTS;
          case LEASE_FULL -> LEASE_FULL;
          case QUOTA_NOT_FOUND -> QUOTA_NOT_FOUND;
          case TOO_MANY_QUOTAS -> TOO_MANY_QUOTAS;
        };
    return error.status();
  }

  /** Translates the reason why this member cannot serve a request now. */
  public static Status of(Failure why) {
    if (why instanceof Failure.NoRoom || why.equals(new Failure.Refused(Refusal.NO_SPACE))) {
      return NO_SPACE.status();
    }
    boolean isOverloaded =
        why instanceof Failure.Busy || why.equals(new Failure.Refused(Refusal.OVERLOADED));
    return isOverloaded ? TOO_MANY_REQUESTS.status() : UNAVAILABLE_PLAIN.status(why.cause());
  }

  /**
   * Translates a value that cannot be read. If the cluster has other members, the status makes
   * clients try one of them while the value is repaired.
   */
  public static Status of(UnreadableValue value, KeySpace newest) {
    if (value.reason() == UnreadableValue.Reason.RELEASED) {
      return COMPACTED.status();
    }
    return (newest.membership().members().size() > 1 ? UNAVAILABLE : DATA_LOSS)
        .status(requireNonNull(value.getMessage()));
  }
}
