package io.conclave.api.v3;

import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LeaseKeepAliveRequest;
import io.conclave.net.grpc.LeaseKeepAliveResponse;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * One {@code LeaseKeepAlive} stream. Each request renews a lease through {@link Renewals}, and the
 * responses are sent in request order. A renewal that the client may not make ends the stream,
 * after the responses to the earlier ones.
 */
final class KeepAlive implements StreamedCall {
  private final Renewals renewals;
  private final ReplyHeader header;
  private final Runnable wakeUp;
  private final Reads reads;
  private final Credentials from;

  /** The client as of its last request. */
  private volatile Caller caller;

  /** The responses waiting to be sent. This field and all below are guarded by {@code this}. */
  private final Deque<Renewed> responses = new ArrayDeque<>();

  private Renewed last;

  /** Number of requested renewals whose responses have not been sent yet. */
  private int outstanding;

  private boolean woken;
  private boolean closed;
  private Optional<Status> failure = Optional.empty();

  /** The status that follows the outstanding responses; empty while requests are accepted. */
  private Optional<Status> ending = Optional.empty();

  private record Renewed(long lease, long seconds, long revision) {}

  KeepAlive(Renewals renewals, ReplyHeader header, Reads reads, Credentials from, Runnable wakeUp) {
    this.renewals = renewals;
    this.header = header;
    this.reads = reads;
    this.from = from;
    this.caller = reads.caller(from);
    this.wakeUp = wakeUp;
  }

  @Override
  public void receive(Message request) {
    int before;
    synchronized (this) {
      if (failure.isPresent() || ending.isPresent()) {
        return;
      }
      before = outstanding;
    }
    // Checking the token counts as a use of it. The stream keeps its user if it expires anyway.
    Caller current = reads.caller(from);
    if (current instanceof Caller.Known || !(caller instanceof Caller.Known)) {
      caller = current;
    }
    long lease = ((LeaseKeepAliveRequest) request).id();
    if (!reads.mayRenew(caller, lease)) {
      endAfterResponses(V3Access.refusal(current));
      wake();
    } else if (renewals.renew(lease, before, this)) {
      synchronized (this) {
        outstanding++;
      }
    } else {
      failed(EtcdError.TOO_MANY_REQUESTS.status());
    }
  }

  @Override
  public synchronized Optional<Status> refusal() {
    return failure.or(() -> ending);
  }

  /** Queues the response for a completed renewal. May be called from any thread. */
  void renewed(long lease, long seconds, long revision) {
    synchronized (this) {
      if (closed) {
        renewals.release(1);
        return;
      }
      responses.add(new Renewed(lease, seconds, revision));
    }
    wake();
  }

  /**
   * Fails the stream, so that the client retries at another member. May be called from any thread.
   */
  void failed(Status why) {
    synchronized (this) {
      failure = Optional.of(why);
    }
    wake();
  }

  private void wake() {
    synchronized (this) {
      if (woken) {
        return;
      }
      woken = true;
    }
    wakeUp.run();
  }

  @Override
  public void clientEnds() {
    endAfterResponses(Status.OK);
  }

  private synchronized void endAfterResponses(Status status) {
    if (ending.isEmpty()) {
      ending = Optional.of(status);
    }
  }

  @Override
  public synchronized Optional<Message> next() {
    woken = false;
    Renewed next = responses.poll();
    if (next == null) {
      return Optional.empty();
    }
    last = next;
    outstanding--;
    renewals.release(1);
    return Optional.of(
        new LeaseKeepAliveResponse()
            .header(header.at(next.revision))
            .id(next.lease)
            .ttl(next.seconds));
  }

  @Override
  public synchronized void takeBack() {
    responses.addFirst(last);
    outstanding++;
    renewals.release(-1);
  }

  @Override
  public synchronized Optional<Status> end() {
    return failure.isEmpty() && outstanding == 0 ? ending : failure;
  }

  @Override
  public synchronized void close() {
    closed = true;
    renewals.release(responses.size());
    responses.clear();
  }
}
