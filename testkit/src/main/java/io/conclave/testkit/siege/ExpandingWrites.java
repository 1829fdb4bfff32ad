package io.conclave.testkit.siege;

import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcResponse;
import io.conclave.testkit.wire.WireConnection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** The kinds of {@link Mischief} whose requests take many times their length in the heap. */
final class ExpandingWrites {
  /** Three levels of transactions with this many operations stay within the default limit. */
  private static final int BRANCH_OPERATIONS = 40;

  private ExpandingWrites() {}

  static void deepTransactions(SiegeClient visit) throws IOException, InterruptedException {
    String top = top(visit);
    String path = "/d".repeat(visit.number(1, 990));
    boolean sharesPath = visit.any(List.of(false, true));
    // Puts below one path are permitted in any number, and a small PUT waits while they are
    // applied.
    int puts = visit.number(1, sharesPath ? 250 : 5_000);
    int readPeriod = visit.number(5, 5_000);
    IntFunction<RequestOp> shape =
        i ->
            i % readPeriod == 1
                ? new RequestOp().requestRange(range(top).countOnly(true))
                : operation(put(sharesPath ? top + "shared" + path + "/" + i : top + i + path));
    try (GrpcClient client = visit.connectWithGrpc()) {
      sendAtOnce(
          visit,
          client,
          visit.number(1, Math.max(2, 500 / puts)),
          call -> transaction(puts, i -> shape.apply(call * puts + i)));
      delete(visit, client, top);
    }
  }

  static void deepHistory(SiegeClient visit) throws IOException, InterruptedException {
    String top = top(visit);
    String path = "/d".repeat(visit.number(100, 990));
    int keys = visit.number(10, 60);
    TxnRequest rewrite = transaction(keys, i -> operation(put(top + i + path)));
    try (GrpcClient client = visit.connectWithGrpc()) {
      for (int i = visit.number(1, 20); i > 0; i--) {
        visit.count(client.exchange(KvService.TXN, rewrite));
        visit.send(
            visit.connectWithSmallBuffer(),
            Http2Text.BEGIN + Http2Text.call(0, KvService.RANGE, range("/siege/")));
      }
      long deleted = delete(visit, client, top);
      for (int i = visit.number(1, 20); i > 0 && deleted > i; i--) {
        visit.count(client.exchange(KvService.RANGE, range(top).revision(deleted - i).limit(1)));
      }
    }
  }

  static void copiedTransactions(SiegeClient visit) throws IOException, InterruptedException {
    String top = top(visit);
    int lease = visit.number(1, 1_000_000_000);
    String name = "n".repeat(visit.number(1, 32_000));
    String value = "v".repeat(1_000);
    int keys = visit.number(1, 10_000);
    try (GrpcClient client = visit.connectWithGrpc()) {
      visit.count(
          client.exchange(LeaseService.LEASE_GRANT, new LeaseGrantRequest().id(lease).ttl(10)));
      TxnRequest leased =
          transaction(visit.number(1, 300), i -> operation(put(top + i + name).lease(lease)));
      sendAtOnce(visit, client, visit.number(1, 3), call -> leased);
      sendAtOnce(
          visit,
          client,
          Math.ceilDiv(keys, 500),
          call -> transaction(500, i -> operation(put(top + (call * 500 + i)).value(value))));
      TxnRequest keeping = transaction(keys, i -> operation(put(top + i).ignoreValue(true)));
      sendAtOnce(visit, client, visit.number(1, 12), call -> keeping);
      delete(visit, client, top);
    }
  }

  static void deepDeletes(SiegeClient visit) throws IOException, InterruptedException {
    String top = top(visit);
    String path = "/d".repeat(visit.number(10, 100));
    visit.flood(
        visit.connect(), visit.number(100, 1_500), i -> Mischief.set(top + i + path, "value=1"));
    try (GrpcClient client = visit.connectWithGrpc()) {
      delete(visit, client, top);
    }
    visit.exchange(visit.connect(), Mischief.delete(top));
  }

  static void largeJson(SiegeClient visit) throws IOException, InterruptedException {
    String value = "dnZ2".repeat(visit.number(1, 3_400_000));
    String body = "{\"key\":\"L3NpZWdlL2pzb24=\",\"prev_kv\":true,\"value\":\"" + value + "\"}";
    String request = Mischief.request("POST", "/v3/kv/put", Mischief.lengthOf(body)) + body;
    WireConnection client = visit.connect();
    visit.flood(client, visit.number(1, 3), i -> request);
  }

  private static void sendAtOnce(
      SiegeClient visit, GrpcClient client, int calls, IntFunction<TxnRequest> request)
      throws IOException, InterruptedException {
    List<CompletableFuture<? extends GrpcResponse<?>>> responses = new ArrayList<>();
    for (int call = 0; call < calls; call++) {
      var message = GrpcClient.framed(Protobuf.encode(request.apply(call)));
      responses.add(client.send(KvService.TXN, List.of(message)));
    }
    try {
      for (CompletableFuture<? extends GrpcResponse<?>> response : responses) {
        visit.count(response.get());
      }
    } catch (ExecutionException broken) {
      throw new IOException(broken);
    }
  }

  /** Returns the revision of the delete, or 0 if it has failed. */
  private static long delete(SiegeClient visit, GrpcClient client, String top) throws IOException {
    var request = new DeleteRangeRequest().key(top).rangeEnd(range(top).rangeEnd());
    var response = visit.count(client.exchange(KvService.DELETE_RANGE, request));
    return response.status().equals("0") ? response.message().headerOrEmpty().revision() : 0;
  }

  private static TxnRequest transaction(int operations, IntFunction<RequestOp> operation) {
    List<RequestOp> all = IntStream.range(0, operations).mapToObj(operation).toList();
    if (operations <= BRANCH_OPERATIONS) {
      return new TxnRequest().success(all);
    }
    return transaction(
        Math.ceilDiv(operations, BRANCH_OPERATIONS),
        part -> {
          int from = part * BRANCH_OPERATIONS;
          List<RequestOp> some = all.subList(from, Math.min(operations, from + BRANCH_OPERATIONS));
          return new RequestOp().requestTxn(new TxnRequest().success(some));
        });
  }

  private static String top(SiegeClient visit) {
    return "/siege/expanding/" + visit.number(1, 9) + "/";
  }

  private static RequestOp operation(PutRequest put) {
    return new RequestOp().requestPut(put);
  }

  private static PutRequest put(String key) {
    return new PutRequest().key(key);
  }

  /** Returns the read of a prefix that ends with a slash. */
  private static RangeRequest range(String prefix) {
    return new RangeRequest().key(prefix).rangeEnd(prefix.substring(0, prefix.length() - 1) + "0");
  }
}
