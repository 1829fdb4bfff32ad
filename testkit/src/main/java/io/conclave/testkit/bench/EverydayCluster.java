package io.conclave.testkit.bench;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.CompactionRequest;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.process.ServerUsage;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.ToDoubleFunction;

/**
 * One cluster of the everyday workload, with a client for each member. It checks every read and
 * event.
 */
final class EverydayCluster implements AutoCloseable {
  private static final int KEYS = 500;
  private static final int VALUE_BYTES = 2000;
  private static final int WINDOW_BYTES = 4 << 20;
  private static final Duration POLL = Duration.ofMillis(100);

  private final List<MemberProcess> members;
  private final List<GrpcClient> clients = new ArrayList<>();
  private final SplittableRandom random = new SplittableRandom(1);
  private Optional<GrpcStream<WatchResponse>> watch = Optional.empty();
  private int puts;
  private long nextCompaction;

  /** The CPU time of a member until all were healthy, and the latency of the first transaction. */
  record Start(double processorSeconds, long transactionNanos) {}

  EverydayCluster(List<MemberProcess> members) {
    this.members = List.copyOf(members);
  }

  Start start() throws IOException, InterruptedException {
    for (MemberProcess member : members) {
      member.start(List.of("--initial-cluster", ProcessCluster.initialCluster(members)));
    }
    for (MemberProcess member : members) {
      Servers.awaitHealth(member, POLL);
    }
    double processorSeconds = mean(ServerUsage::processorSeconds);
    for (MemberProcess member : members) {
      clients.add(new GrpcClient(member.clientUrl(), ProcessCluster.PATIENCE, WINDOW_BYTES));
    }
    var create = new WatchCreateRequest().key("/registry/").rangeEnd("/registry0");
    watch =
        Optional.of(
            clients
                .getFirst()
                .start(
                    WatchService.WATCH, List.of(new WatchRequest().createRequest(create)), false));
    watch.get().next();
    var transaction =
        new TxnRequest()
            .success(List.of(new RequestOp().requestPut(new PutRequest().key("/first"))));
    long begun = System.nanoTime();
    clients.getFirst().call(KvService.TXN, transaction);
    return new Start(processorSeconds, System.nanoTime() - begun);
  }

  /** Compacts to the revision at the previous call, as a Kubernetes API server does. */
  void compact() throws IOException {
    GrpcClient client = clients.getFirst();
    if (nextCompaction > 0) {
      client.call(KvService.COMPACT, new CompactionRequest().revision(nextCompaction));
    }
    nextCompaction =
        client.call(KvService.RANGE, new RangeRequest().key("/first")).headerOrEmpty().revision();
  }

  /**
   * Writes the next key through the next member, reads it, and returns the nanoseconds of the
   * write.
   */
  long putAndRead() throws IOException {
    GrpcClient client = clients.get(puts % clients.size());
    String key = "/registry/leases/" + puts++ % KEYS;
    byte[] bytes = new byte[VALUE_BYTES];
    random.nextBytes(bytes);
    Bytes value = Bytes.adopt(bytes);
    long begun = System.nanoTime();
    client.call(KvService.PUT, new PutRequest().key(key).value(value));
    long nanos = System.nanoTime() - begun;
    check(client.call(KvService.RANGE, new RangeRequest().key(key)).kvs(), value, key);
    WatchResponse events = watch.orElseThrow().next();
    check(events.events().stream().flatMap(event -> event.kv().stream()).toList(), value, key);
    return nanos;
  }

  private static void check(List<KeyValue> found, Bytes value, String key) throws IOException {
    if (found.size() != 1 || !found.getFirst().value().equals(value)) {
      throw new IOException("a read or an event of " + key + " lacks the value that was written");
    }
  }

  /** Returns the mean of a figure over the members. */
  double mean(ToDoubleFunction<ServerUsage> figure) throws IOException {
    double sum = 0;
    for (MemberProcess member : members) {
      sum += figure.applyAsDouble(ServerUsage.of(member.pid()));
    }
    return sum / members.size();
  }

  @Override
  public void close() {
    clients.forEach(GrpcClient::close);
    members.forEach(MemberProcess::close);
  }
}
