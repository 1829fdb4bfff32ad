package io.conclave.api.v3;

import io.conclave.api.keys.KeyGateway;
import io.conclave.api.keys.KeyLimits;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.Bounds;
import io.conclave.keyspace.command.KeyOperation.Compare;
import io.conclave.keyspace.command.KeyOperation.Order;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.Relation;
import io.conclave.keyspace.command.KeyOperation.SortTarget;
import io.conclave.keyspace.command.KeyOperation.Target;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.history.OldKeys;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.state.ClientView;
import io.conclave.keyspace.state.PastReads;
import io.conclave.keyspace.state.ReadView;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LongReply.Refused;
import io.conclave.net.grpc.Status;
import io.conclave.reading.ReadThreads;
import io.conclave.reading.ReadThreads.Pool;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;

/**
 * One client's access to the queue for a lock or an election. Each waiter puts a key with its lease
 * below the lock's name, and the key with the lowest create revision holds the lock. etcd's Go
 * client implements the same protocol itself, so both kinds of client share one queue. The methods
 * block.
 *
 * <p>A client may repeat a call with the same lease at any member, so several calls can share one
 * entry, and their writes can arrive in any order. The call that wrote the key last owns the entry,
 * and removes it if it is canceled. Two rules keep such a removal from taking a lock away:
 *
 * <ul>
 *   <li>A call that finds the key at version 1 rewrites it, so its creator no longer owns it.
 *   <li>Any other owner removes the entry only while an older one exists.
 * </ul>
 *
 * <p>A waiting call whose entry is removed fails. It must not join again, because its client may
 * have left without this member noticing.
 */
public final class LockQueue {
  static final Status REMOVED =
      EtcdError.UNAVAILABLE.status(
          "the key of this call was removed from the queue: repeat the call to wait again");

  /** TTL of the lease that is granted to a client that supplies none. */
  private static final long LEASE_SECONDS = 60;

  /**
   * How often an adoption yields to a write that came between. The limit keeps many simultaneous
   * calls with one lease from causing a quadratic number of writes.
   */
  private static final int YIELDS_MAX = 2;

  private final Reads reads;
  private final ReadThreads threads;
  private final Writes writes;
  private final WatchCalls watches;
  private final LockWaiters waiters;
  private final Credentials from;
  private final KeyRequests requests;

  /**
   * @param limits the limits on the keys that the client names
   * @param from the client's credentials
   */
  public LockQueue(
      KeyGateway keys,
      KeyLimits limits,
      WatchCalls watches,
      LockWaiters waiters,
      V3Access access,
      Credentials from) {
    this.reads = new Reads(keys, access);
    this.threads = keys.threads();
    this.requests = new KeyRequests(limits);
    this.writes = new Writes(keys, access);
    this.watches = watches;
    this.waiters = waiters;
    this.from = from;
  }

  /**
   * A client's entry in the queue.
   *
   * @param revision the create revision of its key, which determines its position
   * @param written the mod revision that its key had when this call had joined
   */
  record Entry(Bytes key, long revision, long written, long lease) {
    private boolean isAdopted() {
      return written != revision;
    }
  }

  /**
   * Joins the queue, and blocks until the client is first in it.
   *
   * @throws InterruptedException if the call was canceled
   */
  Entry acquire(Bytes name, long leaseOrNone, Bytes value) throws Refused, InterruptedException {
    Caller caller = reads.caller(from); // the token may expire during the wait
    CompletableFuture<Void> ended = waiters.begin();
    try {
      Entry entry = join(name, leaseOrNone == 0 ? grant() : leaseOrNone, value);
      awaitFirst(caller, name, entry);
      // The call may have ended just before its turn. An adopted entry may be a lock that is held.
      if (!entry.isAdopted() && Thread.interrupted()) {
        withdraw(caller, name, entry);
        throw new InterruptedException();
      }
      return entry;
    } finally {
      ended.complete(null);
    }
  }

  /** Adds an entry to the queue, or adopts the one that this lease already has. */
  private Entry join(Bytes name, long lease, Bytes value) throws Refused, InterruptedException {
    Bytes key = name.concat(Bytes.utf8("/" + Long.toString(lease, 16)));
    for (int attempts = 0; ; attempts++) {
      Outcome.Operated done = putIf(key, 0, value, lease);
      KeyResult.Decided decided = (KeyResult.Decided) done.result();
      if (decided.succeeded()) {
        return new Entry(key, done.revision(), done.revision(), lease);
      }
      // A canceled call whose write arrived late must not take the entry from its own retry.
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      KeyValue found = ((KeyResult.Found) decided.results().getFirst()).keys().getFirst();
      Optional<Entry> adopted = adopt(name, found, value, lease, attempts < YIELDS_MAX);
      if (adopted.isPresent()) {
        return adopted.get();
      }
    }
  }

  /**
   * Rewrites an entry, which keeps its position. The first entry is rewritten only if that changes
   * its value or takes it from its creator, because observers see these writes.
   *
   * @param yields whether to fail if the key was written after it was {@code found}
   * @return empty if the key has changed or is gone
   */
  private Optional<Entry> adopt(Bytes name, KeyValue found, Bytes value, long lease, boolean yields)
      throws Refused {
    Bytes key = found.key();
    Revisions seen = found.revisions();
    Compare unchanged = yields ? modified(key, seen.modified()) : created(key, seen.created());
    KeyOperation put = validated(() -> requests.put(key, value, lease));
    Txn rewrite = new Txn(List.of(unchanged), List.of(put), List.of());
    boolean mayStay = seen.version() > 1 && hasValue(found.content(), value);
    List<Compare> isFirst = List.of(unchanged, noneOlder(name, seen.created()));
    Outcome.Operated done =
        operate(mayStay ? new Txn(isFirst, List.of(), List.of(rewrite)) : rewrite);
    KeyResult.Decided decided = (KeyResult.Decided) done.result();
    if (mayStay) {
      if (decided.succeeded()) {
        return Optional.of(new Entry(key, seen.created(), seen.modified(), lease));
      }
      decided = (KeyResult.Decided) decided.results().getFirst();
    }
    return decided.succeeded()
        ? Optional.of(new Entry(key, seen.created(), done.revision(), lease))
        : Optional.empty();
  }

  private boolean hasValue(Value stored, Bytes value) {
    Bytes cached = stored.cachedOrNull();
    return cached != null
        ? cached.equals(value)
        : CompletableFuture.supplyAsync(() -> stored.equals(value), threads.pool(Pool.VALUES))
            .join();
  }

  private long grant() throws Refused {
    long lease = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    write(from, new Command.Grant(lease, LEASE_SECONDS));
    from.sender().countLeaseGrant();
    return lease;
  }

  /**
   * Puts the key if its create revision is {@code created} (0 for a missing key), and reads it
   * otherwise.
   */
  Outcome.Operated putIf(Bytes key, long created, Bytes value, long lease) throws Refused {
    KeyOperation put = validated(() -> requests.put(key, value, lease));
    return operate(new Txn(List.of(created(key, created)), List.of(put), List.of(get(key))));
  }

  /** Removes an entry, if its key still has the create revision {@code created}. */
  Outcome.Operated leave(Bytes key, long created) throws Refused {
    Txn removal = new Txn(List.of(created(key, created)), List.of(deletion(key)), List.of());
    return (Outcome.Operated) write(from.evenIfGone(), new Command.Operate(removal));
  }

  /**
   * Tries to remove the entry of a call that gives up, if that call still owns it. The call reports
   * why it gave up, so a failure of this write is not thrown.
   *
   * @return false if the entry stays because it is adopted and has become the first
   */
  private boolean withdraw(Caller caller, Bytes name, Entry entry) throws Refused {
    Compare isOwner = modified(entry.key, entry.written);
    Txn removal = new Txn(List.of(isOwner), List.of(deletion(entry.key)), List.of());
    Txn unlessFirst =
        new Txn(List.of(noneOlder(name, entry.revision)), List.of(), List.of(removal));
    Command command = new Command.Operate(entry.isAdopted() ? unlessFirst : removal);
    Written written =
        writes
            .writeAs(caller, from.patient(), command, Written::done, Written::failed)
            .toCompletableFuture()
            .join();
    return !entry.isAdopted() || written.outcome().filter(LockQueue::hasSucceeded).isEmpty();
  }

  private static boolean hasSucceeded(Outcome txn) {
    return ((KeyResult.Decided) ((Outcome.Operated) txn).result()).succeeded();
  }

  KeyOperation deletion(Bytes key) throws Refused {
    return validated(() -> requests.delete(key));
  }

  @FunctionalInterface
  private interface Validation {
    KeyOperation run() throws Refused;
  }

  /** Builds an operation within the limits of the KV service. */
  private static KeyOperation validated(Validation validation) throws Refused {
    try {
      return validation.run();
    } catch (Refused why) {
      throw refused(why.status().message());
    }
  }

  private static Compare created(Bytes key, long revision) {
    return new Compare(KeyRange.of(key), Target.CREATE, Relation.EQUAL, revision, Bytes.EMPTY);
  }

  private static Compare modified(Bytes key, long revision) {
    return new Compare(KeyRange.of(key), Target.MOD, Relation.EQUAL, revision, Bytes.EMPTY);
  }

  private static Compare noneOlder(Bytes name, long created) {
    return new Compare(all(name), Target.CREATE, Relation.GREATER, created - 1, Bytes.EMPTY);
  }

  private static Range get(Bytes key) {
    return Range.of(KeyRange.of(key));
  }

  Outcome.Operated operate(KeyOperation operation) throws Refused {
    return (Outcome.Operated) write(from, new Command.Operate(operation));
  }

  /**
   * Performs a write and waits for it uninterruptibly, because the caller must know the outcome.
   */
  private Outcome write(Credentials client, Command command) throws Refused {
    Written written =
        writes.write(client, command, Written::done, Written::failed).toCompletableFuture().join();
    return written.outcome().orElseThrow(() -> refused(written.error()));
  }

  /** The outcome of a write, or the message of its failure. */
  private record Written(Optional<Outcome> outcome, String error) {
    private static Written done(Outcome outcome) {
      return new Written(Optional.of(outcome), "");
    }

    private static Written failed(Status why) {
      return new Written(Optional.empty(), why.message());
    }
  }

  /**
   * Returns an error with the code UNKNOWN. etcd implements these services as a client of itself,
   * which loses the original code.
   */
  static Refused refused(String why) {
    // A call may be repeated at any of its steps, so its client must see this code.
    return new Refused(
        why.equals(EtcdError.HANDED_BACK.message())
            ? EtcdError.HANDED_BACK.status()
            : EtcdError.LOCK_FAILED.status(why));
  }

  /**
   * Blocks until {@code entry} is first in the queue. A call withdraws if it is canceled meanwhile,
   * or if the member stops.
   */
  private void awaitFirst(Caller caller, Bytes name, Entry entry)
      throws Refused, InterruptedException {
    boolean isShared = entry.isAdopted();
    while (true) {
      // The newest tree holds all keys that were created before this client's.
      ClientView tree = reads.newest(caller, Reads.Permission.toRead(all(name)));
      Optional<KeyValue> own = find(tree, get(entry.key), entry.revision);
      Optional<KeyValue> before = find(tree, last(name, entry.revision - 1), 0);
      if (own.isEmpty()) {
        // Without an older entry, the client may have held and released the lock by another call.
        boolean mayRepeat = isShared && before.isPresent() && tree.lease(entry.lease).isPresent();
        throw mayRepeat ? new Refused(REMOVED) : refused(EtcdError.LEASE_NOT_FOUND.message());
      }
      if (before.isEmpty()) {
        return;
      }
      isShared = own.get().revisions().version() > 1;
      NextChange change =
          new NextChange(
              watches,
              caller,
              from.sender(),
              List.of(before.get().key(), entry.key),
              tree.revision() + 1);
      waiters.failAtStop(change);
      try {
        Optional<Status> failure = change.get();
        if (failure.isPresent() && withdraw(caller, name, entry)) {
          throw new Refused(failure.get());
        }
      } catch (InterruptedException gone) {
        change.cancel(false);
        withdraw(caller, name, entry);
        throw gone;
      } catch (ExecutionException never) {
        throw new IllegalStateException(never);
      }
    }
  }

  /** Returns the key of the current lock holder or leader, if there is one. */
  static Optional<KeyValue> first(ReadView tree, Bytes name) {
    return find(tree, one(name, Order.ASCEND, Bounds.NONE, 0), 0);
  }

  /**
   * Like {@link #first(ReadView, Bytes)}, at an older revision.
   *
   * @param old the keys of the queue at {@code revision}
   */
  static Optional<KeyValue> first(OldKeys old, long revision, Bytes name) {
    Range first = one(name, Order.ASCEND, Bounds.NONE, revision);
    KeyResult placeholder = new KeyResult.Found(List.of(), false, 0);
    KeyResult found = PastReads.read(first, Map.of(revision, old)).apply(placeholder);
    return ((KeyResult.Found) found).keys().stream().findFirst();
  }

  private static Range last(Bytes name, long createdMax) {
    return one(name, Order.DESCEND, new Bounds(0, createdMax), 0);
  }

  private static Range one(Bytes name, Order order, Bounds created, long revision) {
    return new Range(
        all(name), 1, order, SortTarget.CREATE, false, false, Bounds.NONE, created, revision);
  }

  static KeyRange all(Bytes name) {
    return new KeyRange(name.concat(Bytes.utf8("/")), name.concat(Bytes.utf8("0")));
  }

  /**
   * @param created the required create revision, or 0 for any
   */
  private static Optional<KeyValue> find(ReadView tree, Range range, long created) {
    KeyResult found = ((Outcome.Operated) tree.read(range)).result();
    return ((KeyResult.Found) found)
        .keys().stream()
            .filter(one -> created == 0 || one.revisions().created() == created)
            .findFirst();
  }
}
