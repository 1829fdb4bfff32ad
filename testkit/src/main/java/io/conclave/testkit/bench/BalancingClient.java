package io.conclave.testkit.bench;

import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Rpc;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcStream;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Spreads calls over the members as gRPC's policy {@code round_robin} does. A connection gets calls
 * from the server's first frame until its GOAWAY. Several threads may use the client.
 */
final class BalancingClient implements AutoCloseable {
  // These are the parameters of gRPC's connection backoff.
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(20);
  private static final double BACKOFF_MILLIS_MIN = 1000;
  private static final double BACKOFF_MILLIS_MAX = 120_000;
  private static final double BACKOFF_FACTOR = 1.6;
  private static final double JITTER = 0.2;

  /** The pause before a retry doubles up to this, so that waiting calls do not take the cores. */
  private static final long RETRY_MILLIS_MAX = 100;

  private static final int WINDOW_BYTES = 4 << 20;

  private final ExecutorService threads = Executors.newCachedThreadPool();

  /** The connections that take calls, with the next one first. */
  private final Deque<Connection> ready = new ArrayDeque<>();

  interface Reader<R extends Message, T> {
    T read(GrpcStream<R> stream) throws IOException;
  }

  /** A connection closes once it has left {@link #ready} and its last call has ended. */
  private static final class Connection extends Phaser {
    final GrpcClient client;

    Connection(GrpcClient client) {
      super(1);
      this.client = client;
    }

    @Override
    protected boolean onAdvance(int phase, int parties) {
      client.close();
      return true;
    }
  }

  BalancingClient(List<URI> members) {
    members.forEach(member -> threads.execute(() -> stayConnected(member)));
  }

  /** Makes a call that has one response, and fails at the {@link System#nanoTime} {@code end}. */
  <Q extends Message, R extends Message> R call(Rpc<Q, R> method, Q request, long end)
      throws IOException, InterruptedException {
    return send(
        method,
        request,
        true,
        end,
        stream -> stream.awaitEnd(Duration.ofNanos(end - System.nanoTime())).message());
  }

  /**
   * Starts a call before the time {@code end}, and lets the reader take its responses. The call is
   * repeated only if the server has provably not processed it.
   *
   * @param last whether the client closes its side of the stream after the request
   */
  <Q extends Message, R extends Message, T> T send(
      Rpc<Q, R> method, Q request, boolean last, long end, Reader<R, T> reader)
      throws IOException, InterruptedException {
    for (long pause = 1;
        end - System.nanoTime() > 0;
        pause = Math.min(2 * pause, RETRY_MILLIS_MAX)) {
      Optional<Connection> connection = next();
      if (connection.isPresent()) {
        Optional<GrpcStream<R>> stream = Optional.empty();
        try {
          stream = Optional.of(connection.get().client.start(method, List.of(request), last));
          return reader.read(stream.get());
        } catch (IOException e) {
          if (stream.isPresent() && !stream.get().isUnprocessed()) {
            throw e;
          }
        } finally {
          stream.ifPresent(GrpcStream::close);
          connection.get().arriveAndDeregister();
        }
      }
      Thread.sleep(pause);
    }
    throw new SocketTimeoutException("no member took " + method.name() + " in time");
  }

  private synchronized Optional<Connection> next() {
    Optional<Connection> next = Optional.ofNullable(ready.poll());
    next.ifPresent(connection -> {
      connection.register();
      ready.add(connection);
    });
    return next;
  }

  private void stayConnected(URI member) {
    try {
      double backoff = BACKOFF_MILLIS_MIN;
      while (true) {
        if (useConnection(member)) {
          backoff = BACKOFF_MILLIS_MIN;
        } else {
          Thread.sleep(
              (long) (backoff * ThreadLocalRandom.current().nextDouble(1 - JITTER, 1 + JITTER)));
          backoff = Math.min(backoff * BACKOFF_FACTOR, BACKOFF_MILLIS_MAX);
        }
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  /** Offers a new connection to calls until the server ends it. Returns false if there was none. */
  private boolean useConnection(URI member) throws InterruptedException {
    Connection connection;
    try {
      connection = new Connection(new GrpcClient(member, CONNECT_TIMEOUT, WINDOW_BYTES));
    } catch (IOException unreachable) {
      return false;
    }
    try {
      if (!connection.client.awaitFirstFrame()) {
        return false;
      }
      synchronized (this) {
        ready.add(connection);
      }
      connection.client.awaitGoAway();
      return true;
    } finally {
      synchronized (this) {
        ready.remove(connection);
      }
      connection.arriveAndDeregister();
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
    threads.close();
  }
}
