package io.conclave.etcd.v3;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.BinaryReader;
import io.conclave.base.Bytes;
import io.conclave.etcd.format.BoltFile;
import io.conclave.etcd.format.Message;
import io.conclave.etcd.v3.AuthReplay.Header;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.Put;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpaceImport;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Applies the log entries that etcd's database lacks. etcd logs a request before it checks it, so
 * the replay repeats those checks: permissions, alarms and the revisions that a transaction reads.
 * Each request gets the outcome that its client saw.
 *
 * @see "etcd 3.4 etcdserver/apply.go, apply_auth.go, etcdserverpb/raft_internal.proto"
 */
public final class V3Replay {
  // Fields of InternalRaftRequest. Lease checkpoints are ignored: leases get their whole TTL.
  private static final int V2 = 2;
  private static final int PUT = 4;
  private static final int DELETE_RANGE = 5;
  private static final int TXN = 6;
  private static final int COMPACTION = 7;
  private static final int LEASE_GRANT = 8;
  private static final int LEASE_REVOKE = 9;
  private static final int ALARM = 10;
  private static final int HEADER = 100;

  private static final long ACTIVATE = 1;
  private static final long DEACTIVATE = 2;
  private static final long NOSPACE = 1;
  private static final long CORRUPT = 2;

  /** The shortest TTL that etcd grants with its default election timeout. */
  private static final long LEASE_SECONDS_MIN = 2;

  private final KeySpaceImport store;
  private final AuthRecords records;
  private final Set<Alarm> alarms;
  private final AuthReplay auth;
  private final Consumer<String> warnings;
  private boolean hasWarned;

  /** Whether {@link #store} has the current users and roles, for checking permissions. */
  private boolean storeHasAuth;

  /** An alarm that a member has raised. */
  record Alarm(long member, long type) {}

  /**
   * @param records the users and roles of the database; the replay changes them
   * @param alarms the alarms of the database; the replay changes them
   * @param isBefore35 whether the cluster's version is below 3.5
   * @param warnings receives a sentence if the outcome of an entry is uncertain
   */
  V3Replay(
      KeySpaceImport store,
      AuthRecords records,
      Set<Alarm> alarms,
      boolean isBefore35,
      Consumer<String> warnings) {
    this.warnings = warnings;
    this.store = store;
    this.records = records;
    this.alarms = alarms;
    this.auth = new AuthReplay(records, isBefore35);
  }

  /** Returns the index of the last log entry that a database includes; 0 if it names none. */
  public static long consistentIndex(BoltFile database) throws IOException {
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
          Message alarm = Message.of(encoded);
          alarms.add(new Alarm(alarm.number(1), alarm.number(2)));
        });
    return alarms;
  }

  /** Whether etcd had found that the stores of its members differ. */
  static boolean isCorrupt(Set<Alarm> alarms) {
    return has(alarms, CORRUPT);
  }

  /** Returns the members that the alarm CORRUPT names. */
  static List<Long> accused(Set<Alarm> alarms) {
    return alarms.stream().filter(alarm -> alarm.type == CORRUPT).map(Alarm::member).toList();
  }

  private static boolean has(Set<Alarm> alarms, long type) {
    return alarms.stream().anyMatch(alarm -> alarm.type == type);
  }

  /** Whether the data of a log entry is a request that may change v3 keys, leases or users. */
  public static boolean isV3Request(Bytes entry) {
    Message request = Message.of(entry);
    return !request.has(V2)
        && request.fields().stream()
            .mapToInt(Message.Field::number)
            .anyMatch(field -> field >= PUT && field < ALARM || AuthReplay.isAuthField(field));
  }

  /**
   * Applies the data of one log entry, which is not a membership change.
   *
   * @throws IOException if its effect can't be determined; the message is part of a sentence
   */
  public void apply(Bytes entry) throws IOException {
    Message request = Message.of(entry);
    if (request.has(V2)) {
      return; // A bare v2 request has its method in this field.
    }
    Message given = request.message(HEADER);
    Header header = new Header(given.number(1), given.bytes(2), given.number(3));
    long before = store.revision();
    for (Message.Field field : request.fields()) {
      if (field.number() == ALARM) {
        alarm(Message.of(field.bytes()));
      } else if (AuthReplay.isAuthField(field.number())) {
        storeHasAuth &= !auth.apply(field.number(), Message.of(field.bytes()), header);
      } else if (!isCorrupt(alarms)) {
        applyToKeys(field.number(), field.bytes(), header);
      }
    }
    if (store.revision() > before) {
      auth.keysChanged();
    }
  }

  private void applyToKeys(int field, Bytes request, Header header) throws IOException {
    switch (field) {
      case PUT -> operate(LoggedOperations.put(Message.of(request)), header);
      case DELETE_RANGE -> operate(LoggedOperations.delete(Message.of(request)), header);
      case TXN -> operate(LoggedOperations.txn(Message.of(request)), header);
      case COMPACTION -> store.apply(new Command.Compact(Message.of(request).number(1)));
      case LEASE_GRANT -> grant(Message.of(request));
      case LEASE_REVOKE -> revoke(Message.of(request).number(1), header);
      default -> {} // Reads, logins and changes of the cluster leave the store unchanged.
    }
  }

  private void alarm(Message request) {
    Alarm alarm = new Alarm(request.number(2), request.number(3));
    if (request.number(1) == ACTIVATE) {
      alarms.add(alarm);
    } else if (request.number(1) == DEACTIVATE) {
      alarms.remove(alarm);
    }
  }

  private void grant(Message request) {
    long seconds = Math.max(LEASE_SECONDS_MIN, request.number(1));
    if (request.number(2) != 0
        && seconds <= EtcdDatabase.LEASE_SECONDS_MAX
        && !has(alarms, NOSPACE)) {
      store.apply(new Command.Grant(request.number(2), seconds));
    }
  }

  /** etcd checks only the keys of the lease, so anyone may revoke a lease without keys. */
  private void revoke(long id, Header header) {
    Command revoke = new Command.Revoke(id);
    if (store.current().lease(id).filter(lease -> !lease.lazyKeys().isEmpty()).isEmpty()
        || allows(header, revoke)) {
      store.apply(revoke);
    }
  }

  private void operate(KeyOperation operation, Header header) throws IOException {
    boolean isRejected =
        has(alarms, NOSPACE) && outermost(operation).anyMatch(Put.class::isInstance)
            || !allows(header, operation)
            || readsMissingRevision(operation);
    if (isRejected) {
      return;
    }
    boolean isDoubtful =
        operation instanceof Txn && !allows(header, new Command.Operate(operation));
    long before = store.revision();
    requireDecided(store.apply(new Command.Operate(withoutReads(operation))));
    if (isDoubtful && store.revision() > before && !hasWarned) {
      hasWarned = true;
      warnings.accept(
          ("revision %d is a transaction from etcd's log that exceeds its user's permissions, which"
               + " only etcd's newer patch releases reject: if yours does, start etcd and move with"
               + " etcdctl snapshot save")
              .formatted(store.revision()));
    }
  }

  /** Returns the operation itself, or both branches of a transaction. */
  private static Stream<KeyOperation> outermost(KeyOperation operation) {
    return operation instanceof Txn txn
        ? Stream.concat(txn.success().stream(), txn.failure().stream())
        : Stream.of(operation);
  }

  /**
   * Unlike us, etcd does not check nested transactions, nor the lease and the previous value of a
   * put within a transaction. Its newer patch releases do, but the log does not name the release.
   */
  private boolean allows(Header header, KeyOperation operation) {
    if (!(operation instanceof Txn txn)) {
      return allows(header, new Command.Operate(operation));
    }
    List<KeyOperation> checked =
        outermost(txn)
            .filter(each -> !(each instanceof Txn))
            .map(
                each ->
                    each instanceof Put put
                        ? new Put(put.key(), Bytes.EMPTY, false, false, false)
                        : each)
            .toList();
    return checked.isEmpty() && txn.compares().isEmpty()
        || allows(header, new Command.Operate(new Txn(txn.compares(), checked, List.of())));
  }

  private boolean allows(Header header, Command command) {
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
