package io.conclave.etcd.v3;

import static io.conclave.etcd.format.StoredMessages.decode;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.BinaryReader;
import io.conclave.base.Bytes;
import io.conclave.etcd.format.BoltFile;
import io.conclave.etcd.format.Buckets;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.Put;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpaceImport;
import io.conclave.net.grpc.AlarmMember;
import io.conclave.net.grpc.AlarmRequest;
import io.conclave.net.grpc.AlarmRequest.AlarmAction;
import io.conclave.net.grpc.AlarmType;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.CompactionRequest;
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LoggedHeader;
import io.conclave.net.grpc.LoggedRequest;
import io.conclave.net.grpc.LoggedV3Request;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.TxnRequest;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Applies the log entries that etcd's database lacks. etcd logs a request before it checks it, so
 * the replay repeats those checks: permissions, alarms and the revisions that a transaction reads.
 * Each request gets the outcome that its client saw. If that outcome is unknown, the replay fails.
 *
 * @see "etcd 3.4 etcdserver/apply.go, apply_auth.go, etcdserverpb/raft_internal.proto"
 */
public final class V3Replay {

  /** The shortest TTL that etcd grants with its default election timeout. */
  private static final long LEASE_SECONDS_MIN = 2;

  private final KeySpaceImport store;
  private final AuthRecords records;
  private final Set<Alarm> alarms;
  private final AuthReplay auth;
  private final int minor;

  /** Whether {@link #store} has the current users and roles, for checking permissions. */
  private boolean storeHasAuth;

  /** An alarm that a member has raised. */
  record Alarm(long member, AlarmType type) {}

  /**
   * @param records the users and roles of the database; the replay changes them
   * @param alarms the alarms of the database; the replay changes them
   * @param isBefore35 whether the cluster's version is below 3.5
   * @param minor the minor version of the cluster when the entries were logged; 0 if unknown
   */
  V3Replay(
      KeySpaceImport store, AuthRecords records, Set<Alarm> alarms, boolean isBefore35, int minor) {
    this.minor = minor;
    this.store = store;
    this.records = records;
    this.alarms = alarms;
    this.auth = new AuthReplay(records, isBefore35, minor);
  }

  /** Returns the index of the last log entry that a database includes; 0 if it names none. */
  public static long consistentIndex(Buckets database) throws IOException {
    return database
        .get("meta", "consistent_index")
        .map(index -> new BinaryReader(index).readLong())
        .orElse(0L);
  }

  static Set<Alarm> readAlarms(BoltFile database) throws IOException {
    Set<Alarm> alarms = new HashSet<>();
    database.forEach(
        "alarm",
        (encoded, value) -> {
          AlarmMember alarm = decode(AlarmMember::parse, encoded);
          alarms.add(new Alarm(alarm.memberId(), alarm.alarm()));
        });
    return alarms;
  }

  /** Whether etcd had found that the stores of its members differ. */
  static boolean isCorrupt(Set<Alarm> alarms) {
    return has(alarms, AlarmType.CORRUPT);
  }

  /** Returns the members that the alarm CORRUPT names. */
  static List<Long> accused(Set<Alarm> alarms) {
    return alarms.stream()
        .filter(alarm -> alarm.type == AlarmType.CORRUPT)
        .map(Alarm::member)
        .toList();
  }

  private static boolean has(Set<Alarm> alarms, AlarmType type) {
    return alarms.stream().anyMatch(alarm -> alarm.type == type);
  }

  /** Whether the data of a log entry is a request that may change v3 keys, leases or users. */
  public static boolean isV3Request(Bytes entry) {
    return v3Request(entry)
        .request()
        .filter(request -> !(request instanceof AlarmRequest))
        .isPresent();
  }

  /** The result is empty for a v2 request, whose fields have the same numbers but other types. */
  private static LoggedV3Request v3Request(Bytes entry) {
    return decode(LoggedRequest::parse, entry).hasV2()
        ? new LoggedV3Request()
        : decode(LoggedV3Request::parse, entry);
  }

  /**
   * Applies the data of one log entry, which is not a membership change.
   *
   * @throws IOException if its effect can't be determined; the message is part of a sentence
   */
  public void apply(Bytes entry) throws IOException {
    LoggedV3Request logged = v3Request(entry);
    Optional<Message> request = logged.request();
    if (request.isEmpty()) {
      return;
    }
    long before = store.revision();
    if (request.get() instanceof AlarmRequest alarm) {
      alarm(alarm);
    } else if (request.get() instanceof AuthService.Request change) {
      changeAuth(change, logged.headerOrEmpty());
    } else if (!isCorrupt(alarms)) {
      applyToKeys(request.get(), logged.headerOrEmpty());
    }
    if (store.revision() > before) {
      auth.keysChanged();
    }
  }

  private void changeAuth(AuthService.Request change, LoggedHeader header) throws IOException {
    boolean isAllowed = auth.allows(header);
    if ((isAllowed || maySkipPermissions()) && auth.apply(change, header)) {
      storeHasAuth = false;
      requireAllowed(isAllowed);
    }
  }

  /** Before 3.6, etcd checks no permissions during an alarm, unless it has restarted since. */
  private boolean maySkipPermissions() {
    return minor < 6 && !alarms.isEmpty();
  }

  /** Fails for a change that only {@link #maySkipPermissions} has admitted. */
  private static void requireAllowed(boolean isAllowed) throws IOException {
    if (!isAllowed) {
      throw new IOException(
          "it exceeds its user's permissions, which etcd does not always check during an alarm");
    }
  }

  private void applyToKeys(Message request, LoggedHeader header) throws IOException {
    switch (request) {
      case PutRequest put -> operate(LoggedOperations.put(put), header);
      case DeleteRangeRequest delete -> operate(LoggedOperations.delete(delete), header);
      case TxnRequest txn -> operate(LoggedOperations.txn(txn), header);
      case CompactionRequest compaction -> store.apply(new Command.Compact(compaction.revision()));
      case LeaseGrantRequest grant -> grant(grant);
      case LeaseRevokeRequest revoke -> revoke(revoke.id(), header);
      default -> throw new IllegalArgumentException(request.type().name() + " has no replay");
    }
  }

  private void alarm(AlarmRequest request) {
    Alarm alarm = new Alarm(request.memberId(), request.alarm());
    if (request.action() == AlarmAction.ACTIVATE) {
      alarms.add(alarm);
    } else if (request.action() == AlarmAction.DEACTIVATE) {
      alarms.remove(alarm);
    }
  }

  private void grant(LeaseGrantRequest request) {
    long seconds = Math.max(LEASE_SECONDS_MIN, request.ttl());
    if (request.id() != 0
        && seconds <= EtcdDatabase.LEASE_SECONDS_MAX
        && !has(alarms, AlarmType.NOSPACE)) {
      store.apply(new Command.Grant(request.id(), seconds));
    }
  }

  /** etcd checks only the keys of the lease, so anyone may revoke a lease without keys. */
  private void revoke(long id, LoggedHeader header) throws IOException {
    Command revoke = new Command.Revoke(id);
    boolean isAllowed =
        store.current().lease(id).filter(lease -> !lease.lazyKeys().isEmpty()).isEmpty()
            || allows(header, revoke);
    if (isAllowed || maySkipPermissions()) {
      requireAllowed(isAllowed);
      store.apply(revoke);
    }
  }

  private void operate(KeyOperation operation, LoggedHeader header) throws IOException {
    boolean isAllowed = allows(header, operation);
    boolean isRejected =
        has(alarms, AlarmType.NOSPACE) && outermost(operation).anyMatch(Put.class::isInstance)
            || !(isAllowed || maySkipPermissions())
            || readsMissingRevision(operation);
    if (isRejected) {
      return;
    }
    boolean exceedsPermissions =
        operation instanceof Txn && !allows(header, new Command.Operate(operation));
    if (exceedsPermissions && AddedCheck.TRANSACTION_PERMISSIONS.isCertainIn(minor)) {
      return;
    }
    long before = store.revision();
    requireDecided(store.apply(new Command.Operate(withoutReads(operation))));
    if (store.revision() == before) {
      return;
    }
    requireAllowed(isAllowed);
    if (exceedsPermissions) {
      AddedCheck.TRANSACTION_PERMISSIONS.requireAbsentIn(minor);
    }
  }

  /** Returns the operation itself, or both branches of a transaction. */
  private static Stream<KeyOperation> outermost(KeyOperation operation) {
    return operation instanceof Txn txn
        ? Stream.concat(txn.success().stream(), txn.failure().stream())
        : Stream.of(operation);
  }

  /**
   * Makes the checks that all releases of etcd have, without {@link
   * AddedCheck#TRANSACTION_PERMISSIONS}.
   */
  private boolean allows(LoggedHeader header, KeyOperation operation) {
    if (!(operation instanceof Txn txn)) {
      return allows(header, new Command.Operate(operation));
    }
    List<KeyOperation> checked =
        outermost(txn)
            .filter(each -> !(each instanceof Txn))
            .map(each ->
                each instanceof Put put
                    ? new Put(put.key(), Bytes.EMPTY, false, false, false)
                    : each)
            .toList();
    return checked.isEmpty() && txn.compares().isEmpty()
        || allows(header, new Command.Operate(new Txn(txn.compares(), checked, List.of())));
  }

  private boolean allows(LoggedHeader header, Command command) {
    if (!records.isEnabled) {
      return true;
    }
    if (!storeHasAuth) {
      store.setAuth(V3Auth.state(records, warning -> {}));
      storeHasAuth = true;
    }
    return header.authRevision() >= records.revision
        && store.current().allows(new Caller.Known(header.user(), Bytes.EMPTY), command);
  }

  /** Whether the branches that are taken read a future or a compacted revision. */
  private boolean readsMissingRevision(KeyOperation operation) throws IOException {
    if (operation instanceof Range range) {
      long compacted = store.current().changes().compacted();
      long oldest = compacted == 0 ? -1 : compacted; // etcd's value before the first compaction
      return range.revision() > store.revision()
          || range.revision() != 0 && range.revision() < oldest;
    }
    if (operation instanceof Txn txn && namesRevision(txn)) {
      Outcome compared = store.current().read(new Txn(txn.compares(), List.of(), List.of()));
      requireDecided(compared);
      boolean holds =
          compared
                  instanceof
                  Outcome.Operated(KeyResult.Decided decided, long revision, long revisionBefore)
              && decided.succeeded();
      for (KeyOperation each : holds ? txn.success() : txn.failure()) {
        if (readsMissingRevision(each)) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean namesRevision(KeyOperation operation) {
    return operation instanceof Range range && range.revision() != 0
        || operation instanceof Txn && outermost(operation).anyMatch(V3Replay::namesRevision);
  }

  private static void requireDecided(Outcome outcome) throws IOException {
    if (outcome == Outcome.Rejected.TOO_LARGE) {
      throw new IOException("its comparisons visit too many keys");
    }
  }

  private static KeyOperation withoutReads(KeyOperation operation) {
    return operation instanceof Txn txn
        ? new Txn(txn.compares(), withoutReads(txn.success()), withoutReads(txn.failure()))
        : operation;
  }

  private static List<KeyOperation> withoutReads(List<KeyOperation> branch) {
    return branch.stream()
        .filter(each -> !(each instanceof Range))
        .map(V3Replay::withoutReads)
        .toList();
  }
}
