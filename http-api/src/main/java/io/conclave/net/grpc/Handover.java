package io.conclave.net.grpc;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Passes the parts of one long response from the thread that writes them to the event loop of the
 * connection, one at a time. The writer blocks while the client is behind, and gets an {@link
 * IOException} once the response has ended or stalled. Thread-safe.
 */
public class Handover<T> {
  /** Lets the writer wait without a timer, which would wake another thread for every part. */
  static final Duration NO_TIMEOUT = Duration.ofNanos(Long.MAX_VALUE);

  private final Runnable wakeUp;
  private final Duration stallTimeout;

  /** Wakes the writer. */
  private final Semaphore changed = new Semaphore(0);

  private Optional<T> part = Optional.empty();
  private Optional<Status> end = Optional.empty();

  /** Whether the connection has {@link #part}, which it may still take back. */
  private boolean taken;

  /** Creates a handover whose writer waits at most {@code stallTimeout} for each part. */
  protected Handover(Runnable wakeUp, Duration stallTimeout) {
    this.wakeUp = wakeUp;
    this.stallTimeout = stallTimeout;
  }

  /** Blocks until the connection is done with the previous part, and then offers {@code next}. */
  public void send(T next) throws IOException {
    drain();
    synchronized (this) {
      requireOpen();
      part = Optional.of(next);
    }
    wakeUp.run();
  }

  /** Blocks until the connection has taken the last part. */
  public void flush() throws IOException {
    awaitConnection(true);
  }

  /** Blocks until the connection is done with the last part. */
  public void drain() throws IOException {
    awaitConnection(false);
  }

  private void awaitConnection(boolean takenSuffices) throws IOException {
    long deadlineNanos = System.nanoTime() + stallTimeout.toNanos();
    try {
      while (!isPassedOn(takenSuffices)) {
        long nanos = deadlineNanos - System.nanoTime();
        if (stallTimeout.equals(NO_TIMEOUT)) {
          changed.acquire();
        } else if (nanos <= 0 || !changed.tryAcquire(nanos, TimeUnit.NANOSECONDS)) {
          throw new IOException(
              "the client has stopped reading for %d s".formatted(stallTimeout.toSeconds()));
        }
      }
    } catch (InterruptedException interrupted) {
      throw new IOException("the writer was interrupted", interrupted);
    }
  }

  private synchronized boolean isPassedOn(boolean takenSuffices) throws IOException {
    changed.drainPermits();
    if (takenSuffices && (part.isEmpty() || taken)) {
      return true;
    }
    requireOpen();
    return part.isEmpty();
  }

  private void requireOpen() throws IOException {
    if (end.isPresent()) {
      throw new IOException(end.get().message());
    }
  }

  /** Ends the response after the part that is waiting. Only the first status counts. */
  public void finish(Status status) {
    setEnd(status);
    wakeUp.run();
  }

  /** Discards the waiting part and fails the response, even if its writer has succeeded. */
  public void abort(Status status) {
    synchronized (this) {
      end = Optional.of(failure().orElse(status));
      remove();
    }
    finish(status);
  }

  private synchronized void setEnd(Status status) {
    end = Optional.of(end.orElse(status));
    changed.release();
  }

  /** Lends the waiting part to the connection, which is done with it when it calls again. */
  public synchronized Optional<T> next() {
    if (taken) {
      part = Optional.empty();
    }
    taken = part.isPresent();
    changed.release();
    return part;
  }

  /** Takes the waiting part for good, so that the writer can offer another one at once. */
  synchronized Optional<T> remove() {
    Optional<T> removed = part;
    part = Optional.empty();
    taken = false;
    changed.release();
    return removed;
  }

  public synchronized void takeBack() {
    taken = false;
  }

  /** Returns the final status once no part is waiting. */
  public synchronized Optional<Status> end() {
    return part.isPresent() ? Optional.empty() : end;
  }

  public synchronized Optional<Status> failure() {
    return end.filter(status -> status.code() != Status.Code.OK);
  }

  public void close() {
    setEnd(EtcdError.CANCELED.status());
  }
}
