package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.GrpcClient;
import io.conclave.net.grpc.GrpcStream;
import io.conclave.net.grpc.Message;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Every API serves values that are on disk without blocking, and never serves a damaged one. */
@Execution(ExecutionMode.SAME_THREAD)
final class ValuesOnDiskTest {
  private static final String KV = "/etcdserverpb.KV/";
  private static final String DATA_LOSS = "15";
  private static final int VALUE_TARGET = 3;
  private static final int SORT_BY_VALUE = 4;
  private static final UncachedValues VALUES = new UncachedValues();

  private static TestServer server;
  private static GrpcClient client;

  @BeforeAll
  static void start() throws Exception {
    server = TestServer.startWith(VALUES, "conclave.http { v3 = on, answers-bytes-max = 4 MiB }");
    client = new GrpcClient(server.clientPort());
  }

  @AfterAll
  static void stop() {
    client.close();
    server.close();
  }

  @AfterEach
  void noReadHasBlockedAndNoMemoryIsLeftReserved() {
    VALUES.damaged.clear();
    VALUES.released = false;
    Throwable forbidden = VALUES.forbiddenReads.poll();
    VALUES.forbiddenReads.clear();
    if (forbidden != null) {
      throw new AssertionError(forbidden);
    }
    server.await("the budget is free", () -> server.metric("etcd_http_answer_bytes") == 0);
  }

  @Test
  void v3ReadsAndWritesReturnTheValues() throws Exception {
    put("/a/1", value("b"));
    put("/a/2", "a".repeat(1_100));
    assertEquals(List.of(value("b")), values(call("Range", key("RangeRequest", "/a/1")), "kvs"));
    assertEquals(
        List.of("a".repeat(1_100)), values(call("Range", key("RangeRequest", "/a/2")), "kvs"));
    Message sorted =
        prefix("RangeRequest", "/a").set("sort_target", SORT_BY_VALUE).set("sort_order", 1);
    assertEquals(List.of("a".repeat(1_100), value("b")), values(call("Range", sorted), "kvs"));

    Message replace = key("PutRequest", "/a/2").set("value", value("c")).set("prev_kv", true);
    List<Message> parts =
        call(
                "Txn",
                txn(
                    compare("/a/1", 0, value("b")),
                    op("request_put", replace),
                    op("request_range", sorted)))
            .messages("responses");
    assertEquals(
        "a".repeat(1_100), text(parts.get(0).message("response_put").orElseThrow(), "prev_kv"));
    assertEquals(
        List.of(value("b"), value("c")),
        values(parts.get(1).message("response_range").orElseThrow(), "kvs"));
    assertTrue(call("Txn", txn(compare("/a/1", 1, value("a")))).flag("succeeded"));
    assertTrue(gateway("kv/range", "/a/1").body().contains(base64(value("b"))));
    assertEquals("0", hash().status());
    Message delete = prefix("DeleteRangeRequest", "/a").set("prev_kv", true);
    assertEquals(List.of(value("b"), value("c")), values(call("DeleteRange", delete), "prev_kvs"));
  }

  @Test
  void listsAboveTheBudgetStreamAndReadEachValueOnce() throws Exception {
    List<String> all = new ArrayList<>();
    StringBuilder nodes = new StringBuilder();
    for (int i = 100; i < 400; i++) {
      all.add(i % 7 == 0 ? "small" : (i + "\"é").repeat(3_000));
      put("/long/" + i, all.getLast());
      nodes.append(all.getLast().replace("\"", "\\\"").replace("é", "Ã©"));
    }
    int large = (int) all.stream().filter(value -> !value.equals("small")).count();
    VALUES.reads.set(0);
    assertEquals(all, values(call("Range", prefix("RangeRequest", "/long")), "kvs"));
    assertEquals(large, VALUES.reads.getAndSet(0));
    for (String target : List.of("/v2/keys/long?recursive=true", "/v1/keys/long")) {
      String[] parts = get(target).body().split("\"value\":\"");
      StringBuilder found = new StringBuilder();
      for (int i = 1; i < parts.length; i++) {
        found.append(parts[i], 0, parts[i].indexOf("\",\""));
      }
      assertEquals(nodes.toString(), found.toString());
      assertEquals(large, VALUES.reads.getAndSet(0));
    }
    assertEquals(200, Wire.ask(server.clientPort(), "HEAD", "/v2/keys/long").status());

    VALUES.damaged.add(Bytes.utf8(all.getFirst()));
    assertDamaged("/long/100", client.call(KV + "Range", prefix("RangeRequest", "/long")));
    VALUES.damaged.clear();
    VALUES.damaged.add(Bytes.utf8(all.remove(200)));
    assertThrows(Exception.class, () -> get("/v2/keys/long"));
    assertDamaged("/long/300", client.call(KV + "Range", prefix("RangeRequest", "/long")));
    Message delete = prefix("DeleteRangeRequest", "/long").set("prev_kv", true);
    assertEquals(all, values(call("DeleteRange", delete), "prev_kvs"));
  }

  @Test
  void aLongListIsSortedByValueWithFewReads() throws Exception {
    List<String> all = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      all.add("common".repeat(200) + (i + 150) * 7 % 290);
      put("/sorted/" + "k".repeat(500) + i, all.getLast());
    }
    VALUES.reads.set(0);
    Message sorted =
        prefix("RangeRequest", "/sorted").set("sort_target", SORT_BY_VALUE).set("sort_order", 1);
    assertEquals(all.stream().sorted().toList(), values(call("Range", sorted), "kvs"));
    assertTrue(VALUES.reads.get() < 5 * all.size(), VALUES.reads + " reads");
  }

  @Test
  void v3NamesADamagedKeyAndLetsItBeOverwritten() throws Exception {
    putDamaged("/d/1", "d1");
    put("/d/2", value("d2"));
    assertDamaged("/d/1", client.call(KV + "Range", key("RangeRequest", "/d/1")));
    assertDamaged("/d/1", client.call(KV + "Range", prefix("RangeRequest", "/d")));
    assertEquals(DATA_LOSS, hash().status());
    assertTrue(gateway("kv/range", "/d/1").body().endsWith("\"code\":15}"));
    Message write = op("request_put", key("PutRequest", "/d/3"));
    assertDamaged("/d/1", client.call(KV + "Txn", txn(compare("/d/1", 1, "a"), write)));
    assertEquals(
        2, call("Range", prefix("RangeRequest", "/d").set("keys_only", true)).number("count"));

    Message replace = key("PutRequest", "/d/1").set("value", value("new")).set("prev_kv", true);
    Message part =
        call("Txn", txn(compare("/d/1", 3, "other"), op("request_put", replace)))
            .messages("responses")
            .getFirst();
    assertTrue(part.message("response_put").orElseThrow().message("prev_kv").isEmpty());
    assertEquals(List.of(value("new")), values(call("Range", key("RangeRequest", "/d/1")), "kvs"));
  }

  @Test
  void aReleasedValueIsReportedAsCompacted() throws Exception {
    put("/r", value("r"));
    VALUES.released = true;
    assertTrue(
        client.call(KV + "Range", key("RangeRequest", "/r")).text().endsWith("has been compacted"));
  }

  @Test
  void aV3WatchKeepsItsOrderAndEndsAtADamagedValue() throws Exception {
    long first = put("/w/k", value("0"));
    GrpcStream live = watch("/w", first + 1);
    for (int i = 1; i <= 40; i++) {
      put("/w/k", i % 3 == 0 ? "small" : value("" + i));
    }
    for (GrpcStream stream : List.of(live, watch("/w", first + 1))) {
      String before = value("0");
      for (int i = 1; i <= 40; ) {
        for (Message event : stream.next().messages("events")) {
          assertEquals(before, text(event, "prev_kv"));
          before = text(event, "kv");
          assertEquals(i % 3 == 0 ? "small" : value("" + i), before);
          i++;
        }
      }
    }
    putDamaged("/w/bad", "bad");
    assertTrue(
        live.status().startsWith(DATA_LOSS + " etcdserver: the value of the key \"/w/bad\""));
    assertFalse(live.hasNext());
  }

  @Test
  void aV3WatchFromThePastLoadsThePagesOfTheHistory() throws Exception {
    long first = put("/p/0", "0");
    int count = 1;
    while (server.gateways().published().tree().get().changes().isRecent(first + 300)
        || count < 400) {
      put("/p/" + count, (count++ + " ").repeat(200) + "x".repeat(count % 2 * 30_000));
    }
    GrpcStream stream = watch("/p", first);
    for (int i = 0; i < count; ) {
      for (Message event : stream.next().messages("events")) {
        assertEquals("" + i++, text(event, "kv").split(" ")[0]);
      }
    }
    stream.close();
    assertWatchesAtDifferentRevisionsCatchUp(first, count);

    Message old = prefix("RangeRequest", "/p").set("revision", first);
    assertEquals(List.of("0"), values(call("Range", old), "kvs"));
    assertEquals(List.of("0"), values(call("Range", old), "kvs"));

    VALUES.released = true;
    assertOnlyTheWatchIsCanceled(watch("/p", first));
  }

  private static void assertWatchesAtDifferentRevisionsCatchUp(long first, int count)
      throws Exception {
    GrpcStream stream = client.open(EtcdApi.ofGrpc("etcdserverpb.Watch/Watch").orElseThrow());
    int watches = 100;
    for (int i = 0; i < watches; i++) {
      Message create =
          key("WatchCreateRequest", "/p/" + (count - 2)).set("start_revision", first + 3 * i);
      stream.send(Message.of("WatchRequest").set("create_request", create));
    }
    for (int events = 0; events < watches; ) {
      Message response = stream.next();
      assertFalse(response.flag("canceled"));
      events += response.messages("events").size();
    }
    stream.close();
  }

  @Test
  void aReleasedValueCancelsOnlyItsWatch() throws Exception {
    long revision = put("/released/k", value("r"));
    VALUES.released = true;
    assertOnlyTheWatchIsCanceled(watch("/released", revision));
  }

  private static void assertOnlyTheWatchIsCanceled(GrpcStream stream) throws Exception {
    Message canceled = stream.next();
    assertTrue(canceled.flag("canceled") && canceled.number("compact_revision") > 0);
    stream.send(Message.of("WatchRequest").set("create_request", key("WatchCreateRequest", "/z")));
    assertTrue(stream.next().flag("created"));
    stream.close();
  }

  @Test
  void aWatchOverWebSocketGetsTheValue() throws Exception {
    long revision = put("/socket", value("s"));
    CompletableFuture<Void> seen = new CompletableFuture<>();
    WebSocket.Listener listener =
        new WebSocket.Listener() {
          private final StringBuilder text = new StringBuilder();

          @Override
          public CompletionStage<?> onText(WebSocket from, CharSequence data, boolean last) {
            if (text.append(data).indexOf(base64(value("s"))) >= 0) {
              seen.complete(null);
            }
            return WebSocket.Listener.super.onText(from, data, last);
          }
        };
    URI uri = URI.create("ws://127.0.0.1:" + server.clientPort() + "/v3/watch");
    WebSocket socket =
        HttpClient.newHttpClient().newWebSocketBuilder().buildAsync(uri, listener).join();
    socket.sendText(
        "{\"create_request\":{\"key\":\"%s\",\"start_revision\":%d}}"
            .formatted(base64("/socket"), revision),
        true);
    seen.get(60, TimeUnit.SECONDS);
    assertFalse(socket.isInputClosed());
    socket.abort();
  }

  @Test
  void electionsReportTheValueOfTheLeader() throws Exception {
    String election = "/v3electionpb.Election/";
    Message campaign = Message.of("CampaignRequest").set("name", "e").set("value", value("e"));
    Message won = client.call(election + "Campaign", campaign).as("CampaignResponse");
    long lease = won.message("leader").orElseThrow().number("lease");
    Message again =
        Message.of("CampaignRequest").set("name", "e").set("value", value("e")).set("lease", lease);
    assertEquals("0", client.call(election + "Campaign", again).status());
    Message name = Message.of("LeaderRequest").set("name", "e");
    assertEquals(
        value("e"), text(client.call(election + "Leader", name).as("LeaderResponse"), "kv"));
    GrpcStream observed =
        client.open(EtcdApi.ofGrpc(election.substring(1) + "Observe").orElseThrow());
    observed.send(name);
    assertEquals(value("e"), text(observed.next(), "kv"));
    observed.close();
  }

  @Test
  void v1AndV2ReturnTheValues() throws Exception {
    long index = put("/v/k", value("1"));
    for (String target :
        List.of(
            "/v2/keys/v/k",
            "/v2/keys/v/k?quorum=true",
            "/v2/keys/v",
            "/v1/keys/v/k",
            "/v1/keys/v",
            "/v2/keys/v/k?wait=true&waitIndex=" + index)) {
      assertTrue(get(target).body().contains(value("1")), target);
    }
    assertTrue(form("POST", "/v1/watch/v/k", "index=" + index).body().contains(value("1")));
    String set = form("PUT", "/v2/keys/v/k", "value=" + value("2")).body();
    assertTrue(set.contains(value("1")) && set.contains(value("2")));
    assertTrue(
        form("PUT", "/v2/keys/v/k", "value=x&prevValue=y")
            .body()
            .contains("[y != " + value("2") + "]"));
    assertTrue(
        form("POST", "/v1/keys/v/k", "value=x&prevValue=y").body().contains(value("2") + "!=y"));
    assertTrue(
        form("POST", "/v1/keys/v/k", "value=x&prevValue=" + value("2"))
            .body()
            .contains(value("2")));
  }

  @Test
  void v1AndV2NameADamagedKeyAndLetItBeOverwritten() throws Exception {
    long index = putDamaged("/x/k", "x");
    for (String target : List.of("/v2/keys/x/k", "/v2/keys/x", "/v1/keys/x/k")) {
      assertError300(get(target).body());
    }
    assertError300(form("POST", "/v1/watch/x/k", "index=" + index).body());
    try (Wire watch = Wire.to(server.clientPort())) {
      watch.request("GET", "/v2/keys/x/k?wait=true&stream=true&waitIndex=" + index).head();
      assertError300(watch.event());
      assertThrows(IOException.class, watch::event);
    }
    assertEquals(412, form("PUT", "/v2/keys/x/k", "value=x&prevValue=y").status());
    assertEquals(200, form("PUT", "/v2/keys/x/k", "value=healed").status());
    assertTrue(get("/v2/keys/x/k?wait=true&waitIndex=" + (index + 1)).body().contains("healed"));
  }

  private static void assertError300(String body) {
    assertTrue(
        body.startsWith("{\"errorCode\":300")
            && body.contains("/x/k")
            && body.contains("file 7 is damaged"),
        body);
  }

  private static void assertDamaged(String key, GrpcClient.ReceivedResponse response) {
    assertEquals(DATA_LOSS, response.status());
    assertEquals(
        "etcdserver: the value of the key \"" + key + "\" can't be read: file 7 is damaged",
        response.text());
  }

  private static String value(String name) {
    return (name + "-").repeat(2_000);
  }

  private static long put(String key, String value) throws Exception {
    return call("Put", key("PutRequest", key).set("value", value))
        .message("header")
        .orElseThrow()
        .number("revision");
  }

  private static long putDamaged(String key, String name) throws Exception {
    VALUES.damaged.add(Bytes.utf8(value(name)));
    return put(key, value(name));
  }

  private static Message call(String method, Message request) throws Exception {
    GrpcClient.ReceivedResponse response = client.call(KV + method, request);
    assertEquals("0", response.status(), response.text());
    return response.as(method + "Response");
  }

  private static GrpcClient.ReceivedResponse hash() throws Exception {
    return client.call("/etcdserverpb.Maintenance/HashKV", Message.of("HashKVRequest"));
  }

  private static GrpcStream watch(String directory, long from) throws Exception {
    GrpcStream stream = client.open(EtcdApi.ofGrpc("etcdserverpb.Watch/Watch").orElseThrow());
    Message create =
        prefix("WatchCreateRequest", directory).set("prev_kv", true).set("start_revision", from);
    stream.send(Message.of("WatchRequest").set("create_request", create));
    assertTrue(stream.next().flag("created"));
    return stream;
  }

  private static Message key(String type, String key) {
    return Message.of(type).set("key", key);
  }

  private static Message prefix(String type, String directory) {
    return key(type, directory + "/").set("range_end", directory + "0");
  }

  private static Message compare(String key, int relation, String value) {
    return key("Compare", key)
        .set("target", VALUE_TARGET)
        .set("result", relation)
        .set("value", value);
  }

  private static Message op(String name, Message request) {
    return Message.of("RequestOp").set(name, request);
  }

  private static Message txn(Message compare, Message... success) {
    return Message.of("TxnRequest")
        .setAll("compare", List.of(compare))
        .setAll("success", List.of(success));
  }

  private static List<String> values(Message response, String field) {
    return response.messages(field).stream().map(key -> key.bytes("value").utf8()).toList();
  }

  private static String text(Message message, String field) {
    return message.message(field).orElseThrow().bytes("value").utf8();
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(Bytes.utf8(text).unsafeArray());
  }

  private static Wire.ReceivedResponse get(String target) throws IOException {
    return Wire.ask(server.clientPort(), "GET", target);
  }

  private static Wire.ReceivedResponse form(String method, String target, String form)
      throws IOException {
    return Wire.askForm(server.clientPort(), method, target, form);
  }

  private static Wire.ReceivedResponse gateway(String path, String key) throws IOException {
    return form("POST", "/v3/" + path, "{\"key\":\"" + base64(key) + "\"}");
  }
}
