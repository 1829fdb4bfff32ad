package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.grpc.LeaseRenewal;
import io.conclave.ctl.grpc.LockQueue;
import io.conclave.ctl.grpc.LockQueue.Contenders;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.LockState;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseGrantResponse;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.signal.Signals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A place in the {@link LockQueue} of a lock or an election, with a lease that is kept alive. While
 * a session is open, SIGINT and SIGTERM interrupt the thread that opened it. A session that is as
 * in v2 replaces v2's {@code lock}, so it also obeys SIGHUP, and has that command's exit codes.
 */
final class Session implements AutoCloseable {

  private final Client client;
  private final Console console;
  private final boolean isAsInV2;
  private final Thread owner = Thread.currentThread();
  private final long lease;
  private final LockQueue queue;
  private final LockState state;
  private final List<Thread> threads = new ArrayList<>();
  private final List<Runnable> restoreSignals = new ArrayList<>();
  private volatile boolean hasExpired;
  private volatile String signal = "TERM";

  /** Whether the owner waits for its turn, so that the end of the lease must interrupt it. */
  private boolean isQueued;

  Session(Client client, Bytes name, boolean isAsInV2, long ttlSeconds, Console console)
      throws CallFailure {
    this.client = client;
    this.console = console;
    this.isAsInV2 = isAsInV2;
    long sentNanos = System.nanoTime();
    LeaseGrantResponse granted =
        client.call(LeaseService.LEASE_GRANT, new LeaseGrantRequest().ttl(ttlSeconds));
    Duration ttl = Duration.ofSeconds(Math.clamp(granted.ttl(), 1, Integer.MAX_VALUE));
    this.lease = granted.id();
    Contenders contenders = isAsInV2 ? Contenders.LOCK_KEYS : Contenders.ALL_KEYS;
    this.queue =
        new LockQueue(
            client, client::call, name, Long.toHexString(lease), contenders, Client.NO_TIMEOUT);
    this.state = new LockState(ttl, sentNanos);
    threads.add(Thread.ofPlatform().daemon().start(() -> renew(ttl)));
    for (String caught : isAsInV2 ? Signals.TERMINATING.keySet() : List.of("INT", "TERM")) {
      restoreSignals.add(
          Signals.on(
              caught,
              () -> {
                signal = caught;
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
  RangeResponse acquire(Bytes value) throws Failure {
    boolean hasWarned = false;
    setQueued(true);
    try {
      while (!hasExpired) {
        try {
          if (queue.created() == 0) { // A full etcd would refuse to repeat the transaction.
            queue.join(value, lease);
          }
          while (queue.awaitPredecessor()) {
            hasWarned = false;
          }
          RangeResponse own = queue.readOwn().orElseThrow(this::sessionExpired);
          threads.add(Thread.ofPlatform().daemon().start(this::watchForLoss));
          return own;
        } catch (CallFailure failure) {
          client.recover(failure); // the key keeps its place
          if (!hasWarned && !failure.detail().isEmpty()) {
            console.err().println(failure.detail() + "; still trying");
            hasWarned = true;
          }
        }
      }
    } catch (CallFailure failure) {
      if (!hasExpired) {
        throw owner.isInterrupted() ? canceled() : failure;
      }
    } finally {
      setQueued(false);
    }
    throw sessionExpired();
  }

  private Failure canceled() {
    return isAsInV2
        ? new Failure(
            Signals.EXIT_STATUS_BASE + Signals.TERMINATING.getOrDefault(signal, 0),
            "Error: interrupted before the command was started")
        : Exit.ERROR.because("context canceled");
  }

  private Failure sessionExpired() {
    state.lose(LockState.KEY_GONE);
    return isAsInV2
        ? state.failure("the command was not started")
        : Exit.ERROR.because("mutex: session is expired");
  }

  private synchronized void setQueued(boolean queued) {
    isQueued = queued;
  }

  /** Returns whether the key that {@link #acquire} has returned still exists. */
  boolean isHeld() throws CallFailure {
    return queue.readOwn().isPresent();
  }

  /** Waits for the deletion of the own key, which the renewals of the lease would not notice. */
  private void watchForLoss() {
    while (!state.isLost() && !Thread.currentThread().isInterrupted()) {
      try {
        if (!queue.awaitOwnChange()) {
          state.lose(LockState.KEY_GONE);
        }
      } catch (CallFailure notNow) {
        Console.pause(LockState.PAUSE); // the renewals decide when to give up
      }
    }
  }

  /**
   * Waits for a signal, and returns whether the key was held until then.
   *
   * @throws CallFailure if that is unknown
   */
  boolean holdUntilSignal() throws CallFailure {
    while (!state.isLost() && !Thread.interrupted()) {
      Console.pause(LockState.PAUSE);
    }
    return !state.isLost() && isHeld();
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
        client.callUnless(
            EtcdError.LEASE_NOT_FOUND,
            LeaseService.LEASE_REVOKE,
            new LeaseRevokeRequest().id(lease));
      }
    } catch (CallFailure failure) {
      console.err().println("Warning: the lease could not be revoked: " + failure.text());
    } finally {
      restoreSignals.forEach(Runnable::run);
    }
  }
}
