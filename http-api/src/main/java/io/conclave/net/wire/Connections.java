package io.conclave.net.wire;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Tracks the open connections of one server, for idle timeouts and shutdown, and holds the limits
 * that they share. Thread-safe.
 */
public final class Connections {
  private final Set<HttpConnection> open = ConcurrentHashMap.newKeySet();
  private final AtomicInteger count = new AtomicInteger();
  private final CompletableFuture<Void> drained = new CompletableFuture<>();
  private final TransferBudget heads;
  private final int headerBytesMax;
  private final boolean keepsAllHeaders;
  private volatile boolean draining;

  /**
   * @param heads the memory budget for large request heads
   * @param headerBytesMax the maximum length of the value of a {@link Header} that is kept
   * @param keepsAllHeaders whether to keep all header lines, for a server that forwards requests
   */
  public Connections(TransferBudget heads, int headerBytesMax, boolean keepsAllHeaders) {
    this.heads = heads;
    this.headerBytesMax = headerBytesMax;
    this.keepsAllHeaders = keepsAllHeaders;
  }

  HeadReader reader() {
    return new HeadReader(headerBytesMax, keepsAllHeaders);
  }

  /** The clock that measures how long a connection is idle. */
  long nanoTime() {
    return heads.nanoTime();
  }

  TransferBudget heads() {
    return heads;
  }

  /** Returns the bytes that large request heads have currently reserved. */
  public long headBytes() {
    return heads.reserved();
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
   * Closes connections that have had no request for {@code idleTimeout}, and ends those whose
   * client has made no progress in sending a request or reading a response for that long.
   */
  public void sweep(Duration idleTimeout) {
    long before = nanoTime() - idleTimeout.toNanos();
    open.forEach(connection -> connection.giveUpIfIdleSince(before));
  }

  /** Closes each connection after its current request. The result completes when none is left. */
  public CompletionStage<Void> drain() {
    draining = true;
    open.forEach(HttpConnection::finish);
    completeIfEmpty();
    return drained;
  }

  /** Resets all connections that are still open. */
  public void abort() {
    open.forEach(HttpConnection::cut);
  }

  private void completeIfEmpty() {
    if (count.get() == 0) {
      drained.complete(null);
    }
  }
}
