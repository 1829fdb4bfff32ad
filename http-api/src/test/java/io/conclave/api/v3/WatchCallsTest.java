package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.CompactionRequest;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.WatchCancelRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcStream;
import io.conclave.testkit.wire.WireConnection;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Watches of v3 over gRPC and in JSON, and what they need of old revisions. */
final class WatchCallsTest {

  @RegisterExtension static final V3Server V3 = new V3Server();

  private static long put(String key, Bytes value) throws Exception {
    var put = new PutRequest().key(key).value(value);
    return V3.client().call(KvService.PUT, put).header().orElseThrow().revision();
  }

  private static WatchRequest create(String key, String end, long from) {
    return new WatchRequest()
        .createRequest(new WatchCreateRequest().key(key).rangeEnd(end).startRevision(from));
  }

  private static GrpcStream<WatchResponse> watch(String key, String end, long from)
      throws Exception {
    var stream = V3.client().open(WatchService.WATCH);
    stream.send(create(key, end, from));
    assertTrue(stream.next().created());
    return stream;
  }

  private static List<String> keys(WatchResponse response) {
    return response.events().stream().map(event -> event.kv().orElseThrow().key().utf8()).toList();
  }

  @Test
  void oneStreamHasManyWatches() throws Exception {
    var stream = watch("/many/a", "", 0);
    stream.send(create("/many/", "/many0", 0));
    assertEquals(1, stream.next().watchId());
    long revision = put("/many/a", Bytes.utf8("1"));
    List<Long> ids = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      var told = stream.next();
      ids.add(told.watchId());
      assertEquals(List.of("/many/a"), keys(told));
      assertEquals(revision, told.header().orElseThrow().revision());
    }
    assertEquals(List.of(0L, 1L), ids.stream().sorted().toList());
    stream.send(new WatchRequest().cancelRequest(new WatchCancelRequest()));
    assertTrue(stream.next().canceled());
    put("/many/a", Bytes.utf8("2"));
    assertEquals(1, stream.next().watchId());
    stream.close();
  }

  /** More than all that could wait for it. */
  @Test
  void aClientThatDoesNotReadGoesOnLater() throws Exception {
    var stream = watch("/slow", "", 0);
    stream.read(false);
    Bytes value = Bytes.adopt(new byte[100 << 10]);
    try (var writer = new GrpcClient(V3.server().clientPort())) {
      for (int i = 0; i < 100; i++) {
        var put = new PutRequest().key("/slow").value(value);
        assertEquals("0", writer.exchange(KvService.PUT, put).status());
      }
    }
    stream.read(true);
    long version = 0;
    while (version < 100) {
      for (var event : stream.next().events()) {
        assertEquals(++version, event.kv().orElseThrow().version());
      }
    }
    stream.close();
  }

  @Test
  void theGatewayWritesALineForEachAnswer() throws Exception {
    String request = "{\"create_request\":{\"key\":\"L2pzb24=\",\"prev_kv\":true}}";
    var http =
        HttpClient.newHttpClient()
            .send(
                HttpRequest.newBuilder(URI.create(V3.server().url() + "/v3/watch"))
                    .POST(BodyPublishers.ofString(request))
                    .build(),
                BodyHandlers.ofInputStream());
    try (var lines = new BufferedReader(new InputStreamReader(http.body()))) {
      assertTrue(lines.readLine().matches("\\{\"result\":\\{\"header\":.*,\"created\":true}}"));
      put("/json", Bytes.utf8("1"));
      String told = lines.readLine();
      assertTrue(told.contains("\"events\":[{\"kv\":{\"key\":\"L2pzb24=\""), told);
    }
  }

  /** Older clients of APISIX decode each chunk, and don't put them together. */
  @Test
  void theGatewaySendsEachAnswerAsOneChunk() throws Exception {
    String request = "{\"create_request\":{\"key\":\"L2NodW5r\"}}";
    try (WireConnection wire = WireConnection.to(V3.server().clientPort())) {
      wire.request("POST", "/v3/watch", "Content-Length: " + request.length())
          .send(request)
          .readHead();
      assertTrue(wire.readChunk().endsWith("\"created\":true}}\n"));
      for (int bytes : new int[] {1, 3_000, 30_000}) {
        put("/chunk", Bytes.adopt(new byte[bytes]));
        put("/chunk", Bytes.EMPTY);
        for (int version = 0; version < 2; ) {
          String chunk = wire.readChunk();
          assertTrue(chunk.startsWith("{\"result\":{") && chunk.endsWith("}}\n"));
          version += chunk.split("\"version\"", -1).length - 1;
        }
      }
    }
  }

  @Test
  void olderRevisionsAreReadUntilTheyAreCompacted() throws Exception {
    long first = put("/old", Bytes.utf8("1"));
    long second = put("/old", Bytes.utf8("2"));
    put("/old", Bytes.utf8("3"));
    var get = new RangeRequest().key("/old").revision(first);
    assertEquals("1", V3.client().call(KvService.RANGE, get).kvs().getFirst().value().utf8());
    var write = new PutRequest().key("/old").value("4");
    var txn =
        new TxnRequest()
            .success(List.of(new RequestOp().requestRange(get), new RequestOp().requestPut(write)));
    var read = V3.client().call(KvService.TXN, txn).responses().getFirst();
    assertEquals("1", read.responseRange().orElseThrow().kvs().getFirst().value().utf8());
    var compact = new CompactionRequest().revision(second);
    assertEquals("0", V3.client().exchange(KvService.COMPACT, compact).status());
    var late = V3.client().exchange(KvService.RANGE, get);
    assertEquals("etcdserver: mvcc: required revision has been compacted", late.text());
    var stream = watch("/old", "", first);
    assertEquals(second, stream.next().compactRevision());
    stream.close();
  }
}
