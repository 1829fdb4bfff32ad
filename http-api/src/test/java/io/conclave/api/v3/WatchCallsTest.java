package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.Wire;
import io.conclave.base.Bytes;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.GrpcClient;
import io.conclave.net.grpc.GrpcStream;
import io.conclave.net.grpc.Message;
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
  private static final EtcdApi.Call WATCH = EtcdApi.ofGrpc("etcdserverpb.Watch/Watch").get();

  @RegisterExtension static final V3Server V3 = new V3Server();

  private static Message call(String name, Message request) throws Exception {
    return V3.call("/etcdserverpb.KV/" + name, request);
  }

  private static long put(String key, Bytes value) throws Exception {
    Message put = Message.of("PutRequest").set("key", key).set("value", value);
    return revision(call("Put", put));
  }

  private static long revision(Message response) {
    return response.message("header").orElseThrow().number("revision");
  }

  private static Message create(String key, String end, long from) {
    return Message.of("WatchRequest")
        .set(
            "create_request",
            Message.of("WatchCreateRequest")
                .set("key", key)
                .set("range_end", end)
                .set("start_revision", from));
  }

  private static GrpcStream watch(String key, String end, long from) throws Exception {
    GrpcStream stream = V3.client().open(WATCH);
    stream.send(create(key, end, from));
    assertTrue(stream.next().flag("created"));
    return stream;
  }

  private static List<String> keys(Message response) {
    return response.messages("events").stream()
        .map(event -> event.message("kv").orElseThrow().bytes("key").utf8())
        .toList();
  }

  @Test
  void oneStreamHasManyWatches() throws Exception {
    GrpcStream stream = watch("/many/a", "", 0);
    stream.send(create("/many/", "/many0", 0));
    assertEquals(1, stream.next().number("watch_id"));
    long revision = put("/many/a", Bytes.utf8("1"));
    List<Long> ids = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      Message told = stream.next();
      ids.add(told.number("watch_id"));
      assertEquals(List.of("/many/a"), keys(told));
      assertEquals(revision, revision(told));
    }
    assertEquals(List.of(0L, 1L), ids.stream().sorted().toList());
    stream.send(Message.of("WatchRequest").set("cancel_request", Message.of("WatchCancelRequest")));
    assertTrue(stream.next().flag("canceled"));
    put("/many/a", Bytes.utf8("2"));
    assertEquals(1, stream.next().number("watch_id"));
    stream.close();
  }

  /** More than all that could wait for it. */
  @Test
  void aClientThatDoesNotReadGoesOnLater() throws Exception {
    GrpcStream stream = watch("/slow", "", 0);
    stream.read(false);
    Bytes value = Bytes.adopt(new byte[100 << 10]);
    try (var writer = new GrpcClient(V3.server().clientPort())) {
      for (int i = 0; i < 100; i++) {
        Message put = Message.of("PutRequest").set("key", "/slow").set("value", value);
        assertEquals("0", writer.call("/etcdserverpb.KV/Put", put).status());
      }
    }
    stream.read(true);
    long version = 0;
    while (version < 100) {
      for (Message event : stream.next().messages("events")) {
        assertEquals(++version, event.message("kv").orElseThrow().number("version"));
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
    try (Wire wire = Wire.to(V3.server().clientPort())) {
      wire.request("POST", "/v3/watch", "Content-Length: " + request.length()).send(request).head();
      assertTrue(wire.chunk().endsWith("\"created\":true}}\n"));
      for (int bytes : new int[] {1, 3_000, 30_000}) {
        put("/chunk", Bytes.adopt(new byte[bytes]));
        put("/chunk", Bytes.EMPTY);
        for (int version = 0; version < 2; ) {
          String chunk = wire.chunk();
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
    Message get = Message.of("RangeRequest").set("key", "/old").set("revision", first);
    assertEquals("1", call("Range", get).messages("kvs").getFirst().bytes("value").utf8());
    Message write = Message.of("PutRequest").set("key", "/old").set("value", "4");
    Message txn =
        Message.of("TxnRequest")
            .setAll(
                "success",
                List.of(
                    Message.of("RequestOp").set("request_range", get),
                    Message.of("RequestOp").set("request_put", write)));
    Message read = call("Txn", txn).messages("responses").getFirst();
    assertEquals(
        "1",
        read.message("response_range")
            .orElseThrow()
            .messages("kvs")
            .getFirst()
            .bytes("value")
            .utf8());
    Message compact = Message.of("CompactionRequest").set("revision", second);
    assertEquals("0", V3.client().call("/etcdserverpb.KV/Compact", compact).status());
    GrpcClient.ReceivedResponse late = V3.client().call("/etcdserverpb.KV/Range", get);
    assertEquals("etcdserver: mvcc: required revision has been compacted", late.text());
    GrpcStream stream = watch("/old", "", first);
    assertEquals(second, stream.next().number("compact_revision"));
    stream.close();
  }
}
