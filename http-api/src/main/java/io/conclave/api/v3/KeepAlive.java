package io.conclave.api.v3;

import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.Status.Code;
import io.conclave.net.grpc.StreamedCall;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * One {@code LeaseKeepAlive} stream. Each request renews a lease through {@link Renewals}, and the
 * responses are sent in request order.
 */
final class KeepAlive implements StreamedCall {
  private final Renewals renewals;
  private final ReplyHeader header;
  private final Runnable wakeUp;

  /** The responses waiting to be sent. This field and all below are guarded by {@code this}. */
  private final Deque<Renewed> responses = new ArrayDeque<>();

  private Renewed last;

  /** Number of requested renewals whose responses have not been sent yet. */
  private int outstanding;

  private boolean woken;
  private boolean clientHasEnded;
  private boolean closed;
  private Optional<Status> failure = Optional.empty();

  private record Renewed(long lease, long seconds, long revision) {}

  KeepAlive(Renewals renewals, ReplyHeader header, Runnable wakeUp) {
    this.renewals = renewals;
    this.header = header;
    this.wakeUp = wakeUp;
  }

  @Override
  public void receive(Message request) {
    int before;
    synchronized (this) {
      if (failure.isPresent()) {
        return;
      }
      before = outstanding;
    }
    if (renewals.renew(request.number("ID"), before, this)) {
      synchronized (this) {
        outstanding++;
      }
    } else {
      failed(Status.TOO_MANY_REQUESTS);
    }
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
  public synchronized void clientEnds() {
    clientHasEnded = true;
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
        Message.of("LeaseKeepAliveResponse")
            .set("header", header.at(next.revision))
            .set("ID", next.lease)
            .set("TTL", next.seconds));
  }

  @Override
  public synchronized void takeBack() {
    responses.addFirst(last);
    outstanding++;
    renewals.release(-1);
  }

  @Override
  public synchronized Optional<Status> end() {
    return failure.isEmpty() && clientHasEnded && outstanding == 0
        ? Optional.of(new Status(Code.OK, ""))
        : failure;
  }

  @Override
  public synchronized void close() {
    closed = true;
    renewals.release(responses.size());
    responses.clear();
  }
}
