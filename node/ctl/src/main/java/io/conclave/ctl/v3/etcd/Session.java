package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.grpc.LeaseRenewal;
import io.conclave.ctl.grpc.ResumingWatch;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.net.grpc.Compare;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseGrantRequest;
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
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;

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
  private final Thread renewer;
  private final List<Runnable> restoreSignals = new ArrayList<>();
  private final CountDownLatch expired = new CountDownLatch(1);
  private volatile String signal = "TERM";

  /** Whether the owner waits for its turn, so that the end of the lease must interrupt it. */
  private boolean isQueued;

  Session(Client client, long ttlSeconds, Console console) throws CallFailure {
    this.client = client;
    this.console = console;
    this.lease =
        client.call(LeaseService.LEASE_GRANT, new LeaseGrantRequest().ttl(ttlSeconds)).id();
    this.renewer = Thread.ofPlatform().daemon().start(this::renew);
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

  private void renew() {
    try (var renewal = new LeaseRenewal(client, lease)) {
      while (renewal.next().ttl() > 0) {}
    } catch (CallFailure failure) {
      if (!Thread.currentThread().isInterrupted()) {
        console.err().println("Warning: the lease could not be renewed: " + failure.text());
      }
    }
    synchronized (this) {
      expired.countDown();
      if (isQueued) {
        owner.interrupt();
      }
    }
  }

  /** Joins the queue, waits to be first, and returns the {@code RangeResponse} with the own key. */
  RangeResponse acquire(Bytes name, Bytes value) throws Failure {
    Bytes prefix = name.concat(Bytes.utf8("/"));
    Bytes key = prefix.concat(Bytes.utf8(Long.toHexString(lease)));
    setQueued(true);
    try {
      while (!hasExpired()) {
        try {
          return awaitTurn(prefix, key, enqueue(key, value));
        } catch (CallFailure failure) {
          client.recover(failure); // the key keeps its place
        }
      }
    } catch (CallFailure failure) {
      if (!hasExpired()) {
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

  private RangeResponse awaitTurn(Bytes prefix, Bytes key, long created) throws Failure {
    KeyRange range = KeyRange.prefix(prefix);
    RangeRequest predecessor =
        new RangeRequest()
            .key(range.key())
            .rangeEnd(range.end())
            .maxCreateRevision(created - 1)
            .sortTarget(RangeRequest.SortTarget.CREATE)
            .sortOrder(RangeRequest.SortOrder.DESCEND)
            .limit(1)
            .keysOnly(true);
    for (RangeResponse found = client.call(KvService.RANGE, predecessor);
        !found.kvs().isEmpty();
        found = client.call(KvService.RANGE, predecessor)) {
      awaitChange(found.kvs().getFirst().key(), found.headerOrEmpty().revision());
    }
    RangeResponse own = client.call(KvService.RANGE, new RangeRequest().key(key));
    if (own.kvs().stream().noneMatch(kv -> kv.createRevision() == created)) {
      throw sessionExpired();
    }
    return own;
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

  /** Waits for a signal, and returns false if the lease ends before. */
  boolean holdUntilSignal() {
    try {
      expired.await();
      return false;
    } catch (InterruptedException signalled) {
      return !hasExpired();
    }
  }

  boolean hasExpired() {
    return expired.getCount() == 0;
  }

  /** Returns the name of the last signal. */
  String signal() {
    return signal;
  }

  /** Revokes the lease, so that the next in the queue need not wait for its expiry. */
  @Override
  public void close() {
    Thread.interrupted();
    boolean wasAlive = !hasExpired();
    renewer.interrupt();
    try {
      if (wasAlive) {
        client.call(LeaseService.LEASE_REVOKE, new LeaseRevokeRequest().id(lease));
      }
    } catch (CallFailure failure) {
      console.err().println("Warning: the lease could not be revoked: " + failure.text());
    } finally {
      restoreSignals.forEach(Runnable::run);
    }
  }
}
