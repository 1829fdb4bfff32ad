package io.conclave.testkit.faults;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcStream;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** A v3 client of one member, whose calls report only whether they succeeded. Thread-safe. */
final class Client implements AutoCloseable {
  private static final String KEY = "/written";

  /** A value needs more than one packet. */
  private static final int VALUE_BYTES = 2000;

  private final GrpcClient connection;
  private volatile long eventNanos = System.nanoTime();
  private volatile boolean hasWatchEnded;

  /** When the newest acknowledged put of the watched key began. */
  private final AtomicLong putNanos = new AtomicLong(eventNanos);

  Client(Host host) throws IOException {
    connection = new GrpcClient(host.url(Host.CLIENT_PORT), HostedCluster.TIMEOUT, 1 << 20);
  }

  /** Tries one put on a new connection. */
  static boolean writesAt(Host host) {
    try (var client = new Client(host)) {
      return client.put();
    } catch (IOException unreachable) {
      return false;
    }
  }

  boolean put() {
    long begun = System.nanoTime();
    boolean succeeded = put(KEY, VALUE_BYTES);
    if (succeeded) {
      putNanos.accumulateAndGet(begun, Math::max);
    }
    return succeeded;
  }

  boolean put(String key, int bytes) {
    return succeeds(KvService.PUT, new PutRequest().key(key).value(Bytes.adopt(new byte[bytes])));
  }

  boolean read() {
    return succeeds(KvService.RANGE, new RangeRequest().key(KEY));
  }

  private boolean succeeds(Rpc<?, ?> method, Message request) {
    try {
      GrpcStream<?> call = connection.start(method, List.of(request), true);
      try {
        return call.status().equals("0");
      } finally {
        call.close();
      }
    } catch (IOException failed) {
      return false;
    }
  }

  /** Watches the key of the puts, and requires a leader as Kubernetes does. */
  void watch() throws IOException {
    connection.setHeader("hasleader", "true");
    var watch =
        connection.start(
            WatchService.WATCH,
            List.of(new WatchRequest().createRequest(new WatchCreateRequest().key(KEY))),
            false);
    connection.setHeader("hasleader", "");
    watch.next();
    Thread.startVirtualThread(() -> follow(watch));
  }

  private void follow(GrpcStream<WatchResponse> watch) {
    while (!hasWatchEnded) {
      try {
        watch.next();
        eventNanos = System.nanoTime();
      } catch (IOException failed) {
        hasWatchEnded = !(failed instanceof SocketTimeoutException);
      }
    }
  }

  /** Whether the watch has had neither an event nor an error for the timeout of a call. */
  boolean isWatchSilent() {
    return !hasWatchEnded && System.nanoTime() - eventNanos > HostedCluster.TIMEOUT.toNanos();
  }

  /** Whether one of the writers has made a put that began after the watch's last event. */
  boolean isEventDue(Collection<Client> writers) {
    return writers.stream().anyMatch(writer -> writer.putNanos.get() > eventNanos);
  }

  boolean hasWatchEnded() {
    return hasWatchEnded;
  }

  @Override
  public void close() {
    connection.close();
  }
}
