package io.conclave.http.wire;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** The open connections of one server, and what they share; any thread. */
public final class Connections {
  private final Set<HttpConnection> open = ConcurrentHashMap.newKeySet();
  private final AtomicInteger count = new AtomicInteger();
  private final CompletableFuture<Void> drained = new CompletableFuture<>();
  private final TransferRoom heads;
  private final int headerBytesMax;
  private final boolean passesOn;
  private volatile boolean draining;

  /**
   * @param heads for large heads of requests
   * @param headerBytesMax of a header that means something
   * @param passesOn whether whoever answers wants all headers
   */
  public Connections(TransferRoom heads, int headerBytesMax, boolean passesOn) {
    this.heads = heads;
    this.headerBytesMax = headerBytesMax;
    this.passesOn = passesOn;
  }

  HeadReader reader() {
    return new HeadReader(headerBytesMax, passesOn);
  }

  /** The clock that measures how long a connection is idle. */
  long nanoTime() {
    return heads.nanoTime();
  }

  TransferRoom heads() {
    return heads;
  }

  /** What large heads hold now. */
  public long headBytes() {
    return heads.taken();
  }

  public int count() {
    return count.get();
  }

  void opened(HttpConnection connection) {
    open.add(connection);
    count.incrementAndGet();
    if (draining) {
      connection.finish();
    }
  }

  void ended(HttpConnection connection) {
    if (open.remove(connection)) {
      count.decrementAndGet();
    }
    if (draining) {
      completeIfEmpty();
    }
  }

  /**
   * Closes connections that have had no request for {@code idleTimeout}, and cuts those whose
   * client has sent or taken nothing of what it should for as long.
   */
  public void sweep(Duration idleTimeout) {
    long before = nanoTime() - idleTimeout.toNanos();
    open.forEach(connection -> connection.giveUpIfIdleSince(before));
  }

  /** Lets requests in progress end and closes every connection; done when none is left. */
  public CompletionStage<Void> drain() {
    draining = true;
    open.forEach(HttpConnection::finish);
    completeIfEmpty();
    return drained;
  }

  /** Cuts what is still open. */
  public void abort() {
    open.forEach(HttpConnection::cut);
  }

  private void completeIfEmpty() {
    if (count.get() == 0) {
      drained.complete(null);
    }
  }
}
