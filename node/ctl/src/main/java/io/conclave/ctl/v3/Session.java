package io.conclave.ctl.v3;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.grpc.LeaseRenewal;
import io.conclave.ctl.grpc.ResumingWatch;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.Message;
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
  private static final long DESCEND = 2;
  private static final long SORT_BY_CREATE = 2;
  private static final long COMPARE_CREATE = 1;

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
        client
            .call("Lease/LeaseGrant", Message.of("LeaseGrantRequest").set("TTL", ttlSeconds))
            .number("ID");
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
      while (renewal.next().number("TTL") > 0) {}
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
  Message acquire(Bytes name, Bytes value) throws Failure {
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
    Message isNew =
        Message.of("Compare")
            .set("key", key)
            .set("target", COMPARE_CREATE)
            .set("create_revision", 0);
    Message put =
        Message.of("RequestOp")
            .set(
                "request_put",
                Message.of("PutRequest").set("key", key).set("value", value).set("lease", lease));
    Message get =
        Message.of("RequestOp").set("request_range", Message.of("RangeRequest").set("key", key));
    Message txn =
        Message.of("TxnRequest")
            .setAll("compare", List.of(isNew))
            .setAll("success", List.of(put, get))
            .setAll("failure", List.of(get));
    Message found =
        client
            .call("KV/Txn", txn)
            .messages("responses")
            .getLast()
            .message("response_range")
            .orElseThrow();
    return found.messages("kvs").getFirst().number("create_revision");
  }

  private Message awaitTurn(Bytes prefix, Bytes key, long created) throws Failure {
    Message predecessor =
        KeyRange.prefix(prefix)
            .request("RangeRequest")
            .set("max_create_revision", created - 1)
            .set("sort_target", SORT_BY_CREATE)
            .set("sort_order", DESCEND)
            .set("limit", 1)
            .set("keys_only", true);
    for (Message found = client.call("KV/Range", predecessor);
        !found.messages("kvs").isEmpty();
        found = client.call("KV/Range", predecessor)) {
      awaitChange(found.messages("kvs").getFirst().bytes("key"), revision(found));
    }
    Message own = client.call("KV/Range", Message.of("RangeRequest").set("key", key));
    if (own.messages("kvs").stream().noneMatch(kv -> kv.number("create_revision") == created)) {
      throw sessionExpired();
    }
    return own;
  }

  private void awaitChange(Bytes key, long after) throws Failure {
    Message create =
        Message.of("WatchCreateRequest").set("key", key).set("start_revision", after + 1);
    try (var watch = new ResumingWatch(client, create, console.err())) {
      Message response;
      do {
        response = watch.next();
      } while (response.messages("events").isEmpty() && !response.flag("canceled"));
      if (response.flag("canceled") && !response.flag("compact_revision")) {
        throw Exit.ERROR.because(response.bytes("cancel_reason").utf8());
      }
    }
  }

  static long revision(Message response) {
    return response.message("header").orElseThrow().number("revision");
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
        client.call("Lease/LeaseRevoke", Message.of("LeaseRevokeRequest").set("ID", lease));
      }
    } catch (CallFailure failure) {
      console.err().println("Warning: the lease could not be revoked: " + failure.text());
    } finally {
      restoreSignals.forEach(Runnable::run);
    }
  }
}
