package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.base.Bytes;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.GrpcClient;
import io.conclave.net.grpc.GrpcClient.ReceivedResponse;
import io.conclave.net.grpc.GrpcStream;
import io.conclave.net.grpc.MalformedMessage;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.MessageJson;
import io.conclave.net.grpc.Protobuf;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Responses that are many times larger than the budget for responses, over gRPC and JSON. */
@Tag("slow")
final class LongResponsesTest {
  private static final String KV = "/etcdserverpb.KV/";
  private static final int KEYS = 4;
  private static final Bytes VALUE = randomValue();
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  /** The range from "/all/" to "/all0". */
  private static final String ALL_IN_JSON = "\"key\":\"L2FsbC8=\",\"range_end\":\"L2FsbDA=\"";

  private TestServer server;
  private GrpcClient client;

  private static Bytes randomValue() {
    byte[] value = new byte[500_001];
    new Random(1).nextBytes(value);
    return Bytes.adopt(value);
  }

  /** Stalled clients are not evicted for the sake of other responses in these tests. */
  @BeforeEach
  void start() throws Exception {
    server =
        TestServer.start(
            "conclave.http { v3 = on, answers-bytes-max = 400 KiB, idle-timeout = 10 h }");
    client = new GrpcClient(server.clientPort());
    putAll();
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  private void putAll() throws Exception {
    for (int i = 0; i < KEYS; i++) {
      call("Put", Message.of("PutRequest").set("key", "/all/" + i).set("value", VALUE));
    }
  }

  private Message call(String method, Message request) throws Exception {
    ReceivedResponse answer = client.call(KV + method, request);
    assertEquals("0", answer.status(), answer.text());
    return answer.as(method + "Response");
  }

  private static Message all(String type) {
    return Message.of(type).set("key", "/all/").set("range_end", "/all0");
  }

  private static List<Bytes> framed(Message request) {
    return List.of(GrpcClient.framed(Protobuf.encode(request)));
  }

  private HttpRequest post(String path, String body) {
    return HttpRequest.newBuilder(URI.create(server.url() + "/v3/" + path))
        .POST(BodyPublishers.ofString(body))
        .build();
  }

  private static Message parse(String type, String json) throws MalformedMessage {
    return MessageJson.read(EtcdApi.type(type), Bytes.utf8(json));
  }

  private static void assertAllValues(List<Message> keys) {
    assertEquals(KEYS, keys.size());
    assertTrue(keys.stream().allMatch(key -> key.bytes("value").equals(VALUE)));
  }

  private long count() throws Exception {
    return call("Range", all("RangeRequest").set("count_only", true)).number("count");
  }

  @Test
  void tenListsOfEverythingSucceedAtOnce() throws Exception {
    List<CompletableFuture<ReceivedResponse>> byGrpc = new ArrayList<>();
    List<CompletableFuture<HttpResponse<String>>> byJson = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      byGrpc.add(client.send(KV + "Range", framed(all("RangeRequest").set("sort_order", i % 3))));
      byJson.add(
          HTTP.sendAsync(post("kv/range", "{" + ALL_IN_JSON + "}"), BodyHandlers.ofString()));
    }
    for (int i = 0; i < 5; i++) {
      assertAllValues(byGrpc.get(i).get(2, TimeUnit.MINUTES).as("RangeResponse").messages("kvs"));
      String json = byJson.get(i).get(2, TimeUnit.MINUTES).body();
      assertAllValues(parse("RangeResponse", json).messages("kvs"));
    }
  }

  @Test
  void aWatchGetsARevisionOfAnySize() throws Exception {
    GrpcStream byGrpc = client.open(EtcdApi.ofGrpc("etcdserverpb.Watch/Watch").orElseThrow());
    Message create = all("WatchCreateRequest").set("prev_kv", true);
    byGrpc.send(Message.of("WatchRequest").set("create_request", create));
    byGrpc.next();
    String body = "{\"create_request\":{" + ALL_IN_JSON + ",\"prev_kv\":true}}";
    try (Stream<String> lines = HTTP.send(post("watch", body), BodyHandlers.ofLines()).body()) {
      Iterator<String> byJson = lines.iterator();
      byJson.next();

      call("DeleteRange", all("DeleteRangeRequest"));
      call("Put", Message.of("PutRequest").set("key", "/all/next"));

      assertAllValues(previousValues(byGrpc.next()));
      assertEquals(1, byGrpc.next().messages("events").size());
      assertAllValues(previousValues(result(byJson.next())));
      assertEquals(1, result(byJson.next()).messages("events").size());
    }
  }

  private static Message result(String line) throws MalformedMessage {
    return parse("WatchResponse", line.substring("{\"result\":".length(), line.length() - 1));
  }

  private static List<Message> previousValues(Message response) {
    return response.messages("events").stream()
        .map(event -> event.message("prev_kv").orElseThrow())
        .toList();
  }

  /** Each deleting request either returns the old values, or has deleted nothing. */
  @Test
  void anAppliedWriteIsNeverRefusedHoweverFullTheBudgetIs() throws Exception {
    boolean refused = false;
    try (var stalled = new GrpcClient(server.clientPort())) {
      for (int round = 0; round < 100 && !refused; round++) {
        for (int i = 0; i < 8; i++) {
          stalled.send(KV + "Range", "application/grpc", framed(all("RangeRequest")), false);
        }
        refused = round % 2 == 0 ? deleteByGrpc() : deleteByJson();
        assertEquals(refused ? KEYS : 0, count());
        putAll();
      }
      assertTrue(refused, "the budget was never full");
      assertEquals(deleteByGrpc() ? KEYS : 0, count());
      putAll();
      assertEquals(deleteByJson() ? KEYS : 0, count());
    }
  }

  /** Returns whether the request was refused. */
  private boolean deleteByGrpc() throws Exception {
    ReceivedResponse answer =
        client.call(KV + "DeleteRange", all("DeleteRangeRequest").set("prev_kv", true));
    if (answer.status().equals("0")) {
      assertAllValues(answer.as("DeleteRangeResponse").messages("prev_kvs"));
    }
    return !answer.status().equals("0");
  }

  private boolean deleteByJson() throws Exception {
    String body = "{" + ALL_IN_JSON + ",\"prev_kv\":true}";
    HttpResponse<String> response =
        HTTP.send(post("kv/deleterange", body), BodyHandlers.ofString());
    if (response.statusCode() == 200) {
      assertAllValues(parse("DeleteRangeResponse", response.body()).messages("prev_kvs"));
    }
    return response.statusCode() != 200;
  }
}
