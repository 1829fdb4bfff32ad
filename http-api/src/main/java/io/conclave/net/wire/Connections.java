package io.conclave.net.wire;

import io.netty.channel.Channel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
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
  private final ChannelGroup http2 = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
  private final Set<Http2Exchange> streams = ConcurrentHashMap.newKeySet();
  private final AtomicInteger count = new AtomicInteger();
  private final CompletableFuture<Void> drained = new CompletableFuture<>();
  private final TransferBudget heads;
  private final StreamWindows windows;
  private final int headerBytesMax;
  private final boolean keepsAllHeaders;
  private volatile boolean draining;

  /** Creates the connections of a server without a queue for bodies. */
  public Connections(TransferBudget heads, int headerBytesMax, boolean keepsAllHeaders) {
    this(heads, headerBytesMax, keepsAllHeaders, 0);
  }

  /**
   * @param heads the memory budget for large request heads
   * @param headerBytesMax the maximum length of the value of a {@link Header} that is kept
   * @param keepsAllHeaders whether to keep all header lines, for a server that forwards requests
   * @param waitingBodiesBytesMax the memory that the requests in the queue for bodies may take
   */
  public Connections(
      TransferBudget heads,
      int headerBytesMax,
      boolean keepsAllHeaders,
      long waitingBodiesBytesMax) {
    this.windows = new StreamWindows(waitingBodiesBytesMax, heads::nanoTime);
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

  StreamWindows windows() {
    return windows;
  }

  TransferBudget heads() {
    return heads;
  }

  /** Returns the bytes that large request heads have currently reserved. */
  public long headBytes() {
    return heads.reserved();
  }

  /** Returns the number of open connections, of both HTTP versions. */
  public int count() {
    return count.get() + http2.size();
  }

  /** Returns the number of HTTP/2 requests in progress, without gRPC calls. */
  public int streams() {
    return streams.size();
  }

  /** Tracks a connection that has turned out to use HTTP/2, until it closes. */
  public void addHttp2(Channel connection) {
    http2.add(connection);
  }

  void opened(Http2Exchange stream) {
    streams.add(stream);
  }

  void ended(Http2Exchange stream) {
    streams.remove(stream);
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
    streams.forEach(stream -> stream.giveUpIfIdleSince(before));
    for (Channel channel : http2) {
      if (channel.pipeline().get(Http2ServerConnection.class)
              instanceof Http2ServerConnection connection
          && connection.isIdleSince(before)) {
        channel.close();
      }
    }
  }

  /** Completes when each client of HTTP/2 has seen that it should open no more streams. */
  public CompletableFuture<Void> announceStop() {
    return CompletableFuture.allOf(
        http2.stream()
            .map(Http2ServerConnection::announceStop)
            .toArray(CompletableFuture<?>[]::new));
  }

  /** Closes each connection after its current requests. The result completes when none is left. */
  public CompletionStage<Void> drain() {
    draining = true;
    open.forEach(HttpConnection::finish);
    completeIfEmpty();
    CompletableFuture<Void> closed = new CompletableFuture<>();
    http2.close().addListener(all -> closed.complete(null)); // sends GOAWAY, then waits for streams
    return CompletableFuture.allOf(drained, closed);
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
