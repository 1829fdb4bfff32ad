package io.conclave.testkit.bench;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcStream;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/** Many v3 clients of one server, which are spread over a few connections. Thread-safe. */
final class Crowd implements AutoCloseable {
  static final int CONNECTIONS = 12;

  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final int WINDOW_BYTES = 4 << 20;
  private static final int PUTS_PER_TRANSACTION = 50;
  private static final Bytes VALUE = Bytes.utf8("v".repeat(300));

  private final List<GrpcClient> connections = new ArrayList<>();

  /** The work of one client. */
  interface Step {
    void run(int client) throws IOException, InterruptedException;
  }

  Crowd(URI server) throws IOException {
    while (connections.size() < CONNECTIONS) {
      connections.add(new GrpcClient(server, TIMEOUT, WINDOW_BYTES));
    }
  }

  /** Runs the steps of {@code clients}, of which {@code atOnce} run at a time. */
  static void each(int clients, int atOnce, Step step) throws IOException, InterruptedException {
    var next = new AtomicInteger();
    Tasks.Task worker =
        () -> {
          for (int client; (client = next.getAndIncrement()) < clients; ) {
            step.run(client);
          }
        };
    Tasks.runAll(Collections.nCopies(atOnce, worker));
  }

  static String key(String prefix, int number) {
    return prefix + (10_000_000 + number);
  }

  /** Returns the end of the range of a prefix that ends with a slash. */
  static String end(String prefix) {
    return prefix.substring(0, prefix.length() - 1) + "0";
  }

  static RangeRequest range(String prefix) {
    return new RangeRequest().key(prefix).rangeEnd(end(prefix));
  }

  static WatchCreateRequest below(String prefix) {
    return new WatchCreateRequest().key(prefix).rangeEnd(end(prefix));
  }

  <Q extends Message, R extends Message> R call(int client, Rpc<Q, R> method, Q request)
      throws IOException {
    return connections.get(client % CONNECTIONS).call(method, request);
  }

  <R extends Message> GrpcStream<R> open(int client, Rpc<?, R> method) throws IOException {
    return connections.get(client % CONNECTIONS).open(method);
  }

  /** Returns the revision of the write. */
  long put(int client, String key, long lease) throws IOException {
    return call(client, KvService.PUT, new PutRequest().key(key).value(VALUE).lease(lease))
        .headerOrEmpty()
        .revision();
  }

  long grant(int client, long seconds) throws IOException {
    return call(client, LeaseService.LEASE_GRANT, new LeaseGrantRequest().ttl(seconds)).id();
  }

  /** Writes the first {@code count} keys of a prefix, and returns the revision after that. */
  long fill(String prefix, int count, long lease) throws IOException, InterruptedException {
    each(
        Math.ceilDiv(count, PUTS_PER_TRANSACTION),
        8,
        batch -> {
          int first = batch * PUTS_PER_TRANSACTION;
          List<RequestOp> puts =
              IntStream.range(first, Math.min(count, first + PUTS_PER_TRANSACTION))
                  .mapToObj(n -> new PutRequest().key(key(prefix, n)).value(VALUE).lease(lease))
                  .map(put -> new RequestOp().requestPut(put))
                  .toList();
          call(batch, KvService.TXN, new TxnRequest().success(puts));
        });
    return call(0, KvService.RANGE, new RangeRequest().key(prefix)).headerOrEmpty().revision();
  }

  /** Opens a stream and requests its watches. */
  GrpcStream<WatchResponse> watch(int client, List<WatchCreateRequest> watches) throws IOException {
    GrpcStream<WatchResponse> stream = open(client, WatchService.WATCH);
    watches.forEach(watch -> stream.send(new WatchRequest().createRequest(watch)));
    return stream;
  }

  /** Like {@link #watch}, and waits until the watches exist. None may have an event meanwhile. */
  GrpcStream<WatchResponse> created(int client, List<WatchCreateRequest> watches)
      throws IOException {
    GrpcStream<WatchResponse> stream = watch(client, watches);
    for (int left = watches.size(); left > 0; ) {
      left -= requireOpen(stream.next()).created() ? 1 : 0;
    }
    return stream;
  }

  static void await(GrpcStream<WatchResponse> stream, long events) throws IOException {
    for (long left = events; left > 0; ) {
      left -= requireOpen(stream.next()).events().size();
    }
  }

  private static WatchResponse requireOpen(WatchResponse response) throws IOException {
    if (response.canceled()) {
      throw new IOException("a watch was canceled: " + response.cancelReason());
    }
    return response;
  }

  @Override
  public void close() {
    connections.forEach(GrpcClient::close);
  }
}
