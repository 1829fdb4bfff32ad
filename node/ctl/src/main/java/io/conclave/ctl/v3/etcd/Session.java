package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.grpc.LeaseRenewal;
import io.conclave.ctl.grpc.LockKeys;
import io.conclave.ctl.grpc.ResumingWatch;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.LockState;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.net.grpc.Compare;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseGrantResponse;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.signal.Signals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A place in the queue of a lock or an election: a key below {@code NAME/} with a lease that is
 * kept alive. The oldest key holds the lock. The queue is the one that etcd's clients use. While a
 * session is open, SIGINT and SIGTERM interrupt the thread that opened it.
 */
final class Session implements AutoCloseable {

  private final Client client;
  private final Console console;
  private final Thread owner = Thread.currentThread();
  private final long lease;
  private final LockState state;
  private final List<Thread> threads = new ArrayList<>();
  private final List<Runnable> restoreSignals = new ArrayList<>();
  private volatile boolean hasExpired;
  private volatile String signal = "TERM";

  /** Whether the owner waits for its turn, so that the end of the lease must interrupt it. */
  private boolean isQueued;

  /** The keys below the name of the queue that count as contenders. */
  enum Contenders {
    /** All keys count, as for etcd's clients. */
    ALL_KEYS,
    /** Other data, and locks with longer names, do not count, as for the {@code lock} of v2. */
    LOCK_KEYS
  }

  Session(Client client, long ttlSeconds, Console console) throws CallFailure {
    this.client = client;
    this.console = console;
    long sentNanos = System.nanoTime();
    LeaseGrantResponse granted =
        client.call(LeaseService.LEASE_GRANT, new LeaseGrantRequest().ttl(ttlSeconds));
    Duration ttl = Duration.ofSeconds(Math.clamp(granted.ttl(), 1, Integer.MAX_VALUE));
    this.lease = granted.id();
    this.state = new LockState(ttl, sentNanos);
    threads.add(Thread.ofPlatform().daemon().start(() -> renew(ttl)));
    for (String name : List.of("INT", "TERM")) {
      restoreSignals.add(
          Signals.on(
              name,
              () -> {
                signal = name;
                owner.interrupt();
              }));
    }
  }

  private void renew(Duration ttl) {
    try (var renewal = new LeaseRenewal(client, lease, ttl, LockState.RENEWALS)) {
      while (renewal.next().ttl() > 0) {
        state.renewed(renewal.sentNanos());
      }
      state.lose("its lease has expired or was revoked");
    } catch (CallFailure failure) {
      if (!Thread.currentThread().isInterrupted()) {
        console.err().println("Warning: the lease could not be renewed: " + failure.text());
      }
      state.lose("its lease could not be renewed");
    }
    synchronized (this) {
      hasExpired = true;
      if (isQueued) {
        owner.interrupt();
      }
    }
  }

  /**
   * Joins the queue, waits to be first, and returns the {@code RangeResponse} with the own key. The
   * loss of that key is then recorded in {@link #state}.
   */
  RangeResponse acquire(Bytes name, Bytes value, Contenders contenders) throws Failure {
    Bytes prefix = name.concat(Bytes.utf8("/"));
    Bytes key = prefix.concat(Bytes.utf8(Long.toHexString(lease)));
    setQueued(true);
    try {
      while (!hasExpired) {
        try {
          // The transaction is guarded by its comparison and its lease, so it may be repeated.
          RangeResponse own = awaitTurn(prefix, key, enqueue(key, value), contenders);
          threads.add(Thread.ofPlatform().daemon().start(() -> watchForLoss(own)));
          return own;
        } catch (CallFailure failure) {
          client.recover(failure); // the key keeps its place
        }
      }
    } catch (CallFailure failure) {
      if (!hasExpired) {
        throw owner.isInterrupted() ? Exit.ERROR.because("context canceled") : failure;
      }
    } finally {
      setQueued(false);
    }
    throw sessionExpired();
  }

  private static Failure sessionExpired() {
    return Exit.ERROR.because("mutex: session is expired");
  }

  private synchronized void setQueued(boolean queued) {
    isQueued = queued;
  }

  /** Creates the key unless it exists, and returns the revision of its creation. */
  private long enqueue(Bytes key, Bytes value) throws CallFailure {
    Compare isNew = new Compare().key(key).target(Compare.CompareTarget.CREATE).createRevision(0);
    RequestOp put = new RequestOp().requestPut(new PutRequest().key(key).value(value).lease(lease));
    RequestOp get = new RequestOp().requestRange(new RangeRequest().key(key));
    TxnRequest txn =
        new TxnRequest().compare(List.of(isNew)).success(List.of(put, get)).failure(List.of(get));
    RangeResponse found =
        client.call(KvService.TXN, txn).responses().getLast().responseRange().orElseThrow();
    return found.kvs().getFirst().createRevision();
  }

  private RangeResponse awaitTurn(Bytes prefix, Bytes key, long created, Contenders contenders)
      throws Failure {
    KeyRange range = KeyRange.prefix(prefix);
    RangeRequest older =
        new RangeRequest()
            .key(range.key())
            .rangeEnd(range.end())
            .maxCreateRevision(created - 1)
            .keysOnly(true)
            .sortTarget(RangeRequest.SortTarget.CREATE)
            .sortOrder(RangeRequest.SortOrder.DESCEND);
    if (contenders == Contenders.ALL_KEYS) {
      older.limit(1);
    }
    while (true) {
      RangeResponse found = client.call(KvService.RANGE, older);
      Optional<KeyValue> predecessor =
          contenders == Contenders.ALL_KEYS
              ? found.kvs().stream().findFirst()
              : firstLockKey(found.kvs(), prefix);
      if (predecessor.isEmpty()) {
        return read(key, created).orElseThrow(Session::sessionExpired);
      }
      awaitChange(predecessor.get().key(), found.headerOrEmpty().revision());
    }
  }

  /** A server may omit the leases from a listing without values, so a candidate is read alone. */
  private Optional<KeyValue> firstLockKey(List<KeyValue> listed, Bytes prefix) throws CallFailure {
    for (KeyValue kv : listed) {
      String name = kv.key().slice(prefix.length(), kv.key().length()).utf8();
      if (LockKeys.isEntry(name, true)
          && read(kv.key(), kv.createRevision())
              .filter(whole -> LockKeys.isEntry(name, whole.kvs().getFirst().lease() != 0))
              .isPresent()) {
        return Optional.of(kv);
      }
    }
    return Optional.empty();
  }

  /** Reads a key from a quorum. Returns empty if it has been deleted since its creation. */
  private Optional<RangeResponse> read(Bytes key, long created) throws CallFailure {
    return Optional.of(client.call(KvService.RANGE, new RangeRequest().key(key)))
        .filter(own -> own.kvs().stream().anyMatch(kv -> kv.createRevision() == created));
  }

  /** Returns whether the key that {@link #acquire} has returned still exists. */
  boolean isHeld(RangeResponse own) throws CallFailure {
    KeyValue kv = own.kvs().getFirst();
    return read(kv.key(), kv.createRevision()).isPresent();
  }

  /** Waits for the deletion of the own key, which the renewals of the lease would not notice. */
  private void watchForLoss(RangeResponse own) {
    KeyValue kv = own.kvs().getFirst();
    while (!state.isLost() && !Thread.currentThread().isInterrupted()) {
      try {
        Optional<RangeResponse> current = read(kv.key(), kv.createRevision());
        if (current.isPresent()) {
          awaitChange(kv.key(), current.get().headerOrEmpty().revision());
        } else {
          state.lose(LockState.KEY_GONE);
        }
      } catch (Failure notNow) {
        Console.pause(LockState.PAUSE); // the renewals decide when to give up
      }
    }
  }

  private void awaitChange(Bytes key, long after) throws Failure {
    WatchCreateRequest create = new WatchCreateRequest().key(key).startRevision(after + 1);
    try (var watch = new ResumingWatch(client, create, console.err())) {
      WatchResponse response;
      do {
        response = watch.next();
      } while (response.events().isEmpty() && !response.canceled());
      if (response.canceled() && response.compactRevision() == 0) {
        throw Exit.ERROR.because(response.cancelReason());
      }
    }
  }

  /**
   * Waits for a signal, and returns whether the key was held until then.
   *
   * @param own the result of {@link #acquire}
   * @throws CallFailure if that is unknown
   */
  boolean holdUntilSignal(RangeResponse own) throws CallFailure {
    while (!state.isLost() && !Thread.interrupted()) {
      Console.pause(LockState.PAUSE);
    }
    return !state.isLost() && isHeld(own);
  }

  LockState state() {
    return state;
  }

  /** Returns the name of the last signal. */
  String signal() {
    return signal;
  }

  /** Revokes the lease, so that the next in the queue need not wait for its expiry. */
  @Override
  public void close() {
    Thread.interrupted();
    boolean wasAlive = !hasExpired;
    threads.forEach(Thread::interrupt);
    try {
      if (wasAlive) {
        client.call(LeaseService.LEASE_REVOKE, new LeaseRevokeRequest().id(lease));
      }
    } catch (CallFailure failure) {
      if (!failure.is(EtcdError.LEASE_NOT_FOUND)) {
        console.err().println("Warning: the lease could not be revoked: " + failure.text());
      }
    } finally {
      restoreSignals.forEach(Runnable::run);
    }
  }
}
