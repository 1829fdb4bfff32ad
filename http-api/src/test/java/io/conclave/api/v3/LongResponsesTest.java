package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.base.Bytes;
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.DeleteRangeResponse;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.MalformedMessage;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.MessageJson;
import io.conclave.net.grpc.MessageType;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcResponse;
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
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Responses that are many times larger than the budget for responses, over gRPC and JSON. */
@Tag("slow")
final class LongResponsesTest {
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
      client.call(KvService.PUT, new PutRequest().key("/all/" + i).value(VALUE));
    }
  }

  private static List<Bytes> framed(Message request) {
    return List.of(GrpcClient.framed(Protobuf.encode(request)));
  }

  private HttpRequest post(String path, String body) {
    return HttpRequest.newBuilder(URI.create(server.url() + "/v3/" + path))
        .POST(BodyPublishers.ofString(body))
        .build();
  }

  private static Message parse(MessageType type, String json) throws MalformedMessage {
    return new MessageJson(false).first(type, Bytes.utf8(json));
  }

  private static void assertAllValues(List<KeyValue> keys) {
    assertEquals(KEYS, keys.size());
    assertTrue(keys.stream().allMatch(key -> key.value().equals(VALUE)));
  }

  private long count() throws Exception {
    return client
        .call(KvService.RANGE, new RangeRequest().key("/all/").rangeEnd("/all0").countOnly(true))
        .count();
  }

  @Test
  @Tag("gate")
  void tenListsOfEverythingSucceedAtOnce() throws Exception {
    List<CompletableFuture<GrpcResponse<RangeResponse>>> byGrpc = new ArrayList<>();
    List<CompletableFuture<HttpResponse<String>>> byJson = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      byGrpc.add(
          client.send(
              KvService.RANGE,
              framed(new RangeRequest().key("/all/").rangeEnd("/all0").sortOrderNumber(i % 3))));
      byJson.add(
          HTTP.sendAsync(post("kv/range", "{" + ALL_IN_JSON + "}"), BodyHandlers.ofString()));
    }
    for (int i = 0; i < 5; i++) {
      assertAllValues(byGrpc.get(i).get(2, TimeUnit.MINUTES).message().kvs());
      String json = byJson.get(i).get(2, TimeUnit.MINUTES).body();
      assertAllValues(((RangeResponse) parse(RangeResponse.TYPE, json)).kvs());
    }
  }

  @Test
  void aWatchGetsARevisionOfAnySize() throws Exception {
    var byGrpc = client.open(WatchService.WATCH);
    var create = new WatchCreateRequest().key("/all/").rangeEnd("/all0").prevKv(true);
    byGrpc.send(new WatchRequest().createRequest(create));
    byGrpc.next();
    String body = "{\"create_request\":{" + ALL_IN_JSON + ",\"prev_kv\":true}}";
    try (Stream<String> lines = HTTP.send(post("watch", body), BodyHandlers.ofLines()).body()) {
      Iterator<String> byJson = lines.iterator();
      byJson.next();

      client.call(KvService.DELETE_RANGE, new DeleteRangeRequest().key("/all/").rangeEnd("/all0"));
      client.call(KvService.PUT, new PutRequest().key("/all/next"));

      assertAllValues(previousValues(byGrpc.next()));
      assertEquals(1, byGrpc.next().events().size());
      assertAllValues(previousValues(result(byJson.next())));
      assertEquals(1, result(byJson.next()).events().size());
    }
  }

  private static WatchResponse result(String line) throws MalformedMessage {
    return (WatchResponse)
        parse(WatchResponse.TYPE, line.substring("{\"result\":".length(), line.length() - 1));
  }

  private static List<KeyValue> previousValues(WatchResponse response) {
    return response.events().stream().map(event -> event.prevKv().orElseThrow()).toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anAppliedWriteIsNeverRefusedHoweverFullTheBudgetIs(boolean byGrpc) throws Exception {
    String waiting = "conclave_responses_waiting_for_memory";
    var refused = new FutureTask<>(() -> byGrpc ? deleteByGrpc() : deleteByJson());
    try (var stalled = new GrpcClient(server.clientPort())) {
      for (int i = 0; i < 100; i++) {
        stalled.send(
            KvService.RANGE, framed(new RangeRequest().key("/all/").rangeEnd("/all0")), false);
      }
      server.await("reads wait", () -> server.metric(waiting) > 0);
      Thread.startVirtualThread(refused);
      while (count() > 0) {
        assertFalse(refused.isDone() && refused.get());
        Thread.sleep(10);
      }
    }
    assertFalse(refused.get());
  }

  /** Returns whether the request was refused. */
  private boolean deleteByGrpc() throws Exception {
    var answer =
        client.exchange(
            KvService.DELETE_RANGE,
            new DeleteRangeRequest().key("/all/").rangeEnd("/all0").prevKv(true));
    if (answer.status().equals("0")) {
      assertAllValues(answer.message().prevKvs());
    }
    return !answer.status().equals("0");
  }

  private boolean deleteByJson() throws Exception {
    String body = "{" + ALL_IN_JSON + ",\"prev_kv\":true}";
    HttpResponse<String> response =
        HTTP.send(post("kv/deleterange", body), BodyHandlers.ofString());
    if (response.statusCode() == 200) {
      assertAllValues(
          ((DeleteRangeResponse) parse(DeleteRangeResponse.TYPE, response.body())).prevKvs());
    }
    return response.statusCode() != 200;
  }
}
