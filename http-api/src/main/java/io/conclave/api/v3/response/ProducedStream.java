package io.conclave.api.v3.response;

import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Passes the messages of one long result from the thread that produces them to the event loop of
 * the connection, one at a time. The writer blocks while the client is behind, and the event loop
 * serves other connections between two messages. Thread-safe.
 */
public final class ProducedStream implements StreamedCall {

  private final Message emptyRequest;
  private final BiConsumer<Message, ProducedStream> start;
  private final Runnable wakeUp;
  private final Duration stallTimeout;
  private final CompletableFuture<Void> decided = new CompletableFuture<>();
  private boolean requested;

  /** Wakes the writer. Waiting on the monitor would pin a virtual thread on Java 21. */
  private final Semaphore changed = new Semaphore(0);

  private Optional<Message> message = Optional.empty();

  /** Whether the connection has {@link #message}, which it may still take back. */
  private boolean taken;

  private Optional<Status> end = Optional.empty();

  /** Thrown at the writer when the call has ended. */
  public static final class Ended extends IOException {
    private static final long serialVersionUID = 1;

    private final transient Status status;

    Ended(Status status) {
      super(status.message());
      this.status = status;
    }

    public Status status() {
      return status;
    }
  }

  /**
   * @param start runs when the request has arrived
   * @param stallTimeout the time for which the writer waits for the client to read one message
   */
  public ProducedStream(
      Message emptyRequest,
      BiConsumer<Message, ProducedStream> start,
      Runnable wakeUp,
      Duration stallTimeout) {
    this.emptyRequest = emptyRequest;
    this.start = start;
    this.wakeUp = wakeUp;
    this.stallTimeout = stallTimeout;
  }

  /** The call has one request, so further ones are ignored. */
  @Override
  public void receive(Message request) {
    if (!requested) {
      requested = true;
      start.accept(request, this);
    }
  }

  /** An empty body counts as a request without fields. */
  @Override
  public void clientEnds() {
    receive(emptyRequest);
  }

  @Override
  public CompletionStage<Void> decided() {
    return decided;
  }

  @Override
  public boolean isFinite() {
    return true;
  }

  /** Records that the client may have the result, and that it is being written. */
  public void accept() {
    decided.complete(null);
  }

  /** Blocks until the connection has encoded the previous message, and then offers {@code next}. */
  public void send(Message next) throws IOException {
    awaitConnection(false);
    synchronized (this) {
      if (end.isPresent()) {
        throw new Ended(end.get());
      }
      message = Optional.of(next);
    }
    wakeUp.run();
  }

  /** Blocks until the connection has taken the last message. */
  public void flush() throws IOException {
    awaitConnection(true);
  }

  /** Blocks until the connection has encoded the last message, including its lazy parts. */
  public void drain() throws IOException {
    awaitConnection(false);
  }

  private synchronized boolean isPassedOn(boolean takenSuffices) throws Ended {
    changed.drainPermits();
    if (takenSuffices && (message.isEmpty() || taken)) {
      return true;
    }
    if (end.isPresent()) {
      throw new Ended(end.get());
    }
    return message.isEmpty();
  }

  private void awaitConnection(boolean takenSuffices) throws IOException {
    long deadlineNanos = System.nanoTime() + stallTimeout.toNanos();
    while (!isPassedOn(takenSuffices)) {
      long nanos = deadlineNanos - System.nanoTime();
      if (nanos <= 0) {
        throw new IOException(
            "the client has stopped reading for %d s".formatted(stallTimeout.toSeconds()));
      }
      try {
        changed.tryAcquire(nanos, TimeUnit.NANOSECONDS);
      } catch (InterruptedException interrupted) {
        throw new IOException("the writer was interrupted", interrupted);
      }
    }
  }

  /** Ends the call after the message that is waiting. Only the first status counts. */
  public void finish(Status status) {
    setEnd(status);
    decided.complete(null);
    wakeUp.run();
  }

  /** Like {@link #finish}, but discards the waiting message, whose memory is no longer reserved. */
  public void abort(Status status) {
    synchronized (this) {
      setEnd(status);
      message = Optional.empty();
      taken = false;
    }
    finish(status);
  }

  private synchronized void setEnd(Status status) {
    end = end.or(() -> Optional.of(status));
    changed.release();
  }

  @Override
  public synchronized Optional<Message> next() {
    if (taken) {
      message = Optional.empty();
    }
    taken = message.isPresent();
    changed.release();
    return message;
  }

  @Override
  public synchronized void takeBack() {
    taken = false;
  }

  @Override
  public synchronized Optional<Status> end() {
    return message.isPresent() ? Optional.empty() : end;
  }

  @Override
  public void close() {
    setEnd(EtcdError.CANCELED.status());
  }
}
