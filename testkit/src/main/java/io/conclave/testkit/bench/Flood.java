package io.conclave.testkit.bench;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.testkit.wire.GrpcClient;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/** The loads of the noisy tenant. Each connection keeps a fixed number of calls in progress. */
enum Flood {
  NONE("no flood", 0),
  SMALL_WRITES("small writes", 1000),
  LARGE_WRITES("large writes", 16),
  LISTS("lists", 8);

  static final String TENANT = "noisy";
  static final int CONNECTIONS = 4;

  private static final String PREFIX = "/" + TENANT + "/";

  private static final int LISTED_KEYS = 5000;
  private static final Bytes SMALL = Bytes.adopt(new byte[100]);
  private static final Bytes LISTED = Bytes.adopt(new byte[1000]);
  private static final Bytes LARGE = Bytes.adopt(new byte[1_000_000]);

  final String label;
  private final int callsInProgress;

  Flood(String label, int callsInProgress) {
    this.label = label;
    this.callsInProgress = callsInProgress;
  }

  /** Writes the keys that {@link #LISTS} reads. */
  static void prepare(GrpcClient client) throws IOException {
    for (int first = 0; first < LISTED_KEYS; first += 100) {
      List<RequestOp> puts =
          IntStream.range(first, first + 100)
              .mapToObj(key -> new PutRequest().key(PREFIX + "listed/" + key).value(LISTED))
              .map(put -> new RequestOp().requestPut(put))
              .toList();
      client.call(KvService.TXN, new TxnRequest().success(puts));
    }
  }

  /** Floods one connection until the deadline, and waits for its last call. */
  void send(FloodConnection connection, long deadlineNanos)
      throws IOException, InterruptedException {
    List<Bytes> requests =
        IntStream.range(0, this == SMALL_WRITES ? callsInProgress : 1)
            .mapToObj(number -> GrpcClient.framed(Protobuf.encode(request(number))))
            .toList();
    connection.flood(
        this == LISTS ? KvService.RANGE : KvService.PUT, requests, callsInProgress, deadlineNanos);
  }

  private Message request(int number) {
    return this == LISTS
        ? new RangeRequest().key(PREFIX + "listed/").rangeEnd(PREFIX + "listed0")
        : new PutRequest()
            .key(PREFIX + "written/" + number)
            .value(this == LARGE_WRITES ? LARGE : SMALL);
  }
}
