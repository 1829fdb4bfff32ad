package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.CampaignRequest;
import io.conclave.net.grpc.Compare;
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.ElectionService;
import io.conclave.net.grpc.HashKVRequest;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaderRequest;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcResponse;
import io.conclave.testkit.wire.GrpcStream;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every API serves values that are on disk without blocking, and never serves a damaged one. */
@Execution(ExecutionMode.SAME_THREAD)
final class ValuesOnDiskTest {
  private static final String DATA_LOSS = "15";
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
    VALUES.releasedOnes.clear();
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
    assertEquals(
        List.of(value("b")),
        values(client.call(KvService.RANGE, new RangeRequest().key("/a/1")).kvs()));
    assertEquals(
        List.of("a".repeat(1_100)),
        values(client.call(KvService.RANGE, new RangeRequest().key("/a/2")).kvs()));
    var sorted =
        prefix("/a")
            .sortTarget(RangeRequest.SortTarget.VALUE)
            .sortOrder(RangeRequest.SortOrder.ASCEND);
    assertEquals(
        List.of("a".repeat(1_100), value("b")), values(client.call(KvService.RANGE, sorted).kvs()));

    var replace = new PutRequest().key("/a/2").value(value("c")).prevKv(true);
    var parts =
        client
            .call(
                KvService.TXN,
                txn(
                    compare("/a/1", Compare.CompareResult.EQUAL, value("b")),
                    new RequestOp().requestPut(replace),
                    new RequestOp().requestRange(sorted)))
            .responses();
    assertEquals("a".repeat(1_100), text(parts.get(0).responsePut().orElseThrow().prevKv()));
    assertEquals(
        List.of(value("b"), value("c")), values(parts.get(1).responseRange().orElseThrow().kvs()));
    assertTrue(
        client
            .call(KvService.TXN, txn(compare("/a/1", Compare.CompareResult.GREATER, value("a"))))
            .succeeded());
    assertTrue(gateway("kv/range", "/a/1").text().contains(base64(value("b"))));
    assertEquals("0", hash().status());
    var delete = new DeleteRangeRequest().key("/a/").rangeEnd("/a0").prevKv(true);
    assertEquals(
        List.of(value("b"), value("c")),
        values(client.call(KvService.DELETE_RANGE, delete).prevKvs()));
  }

  @Test
  @Tag("gate")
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
    assertEquals(all, values(client.call(KvService.RANGE, prefix("/long")).kvs()));
    assertEquals(large, VALUES.reads.getAndSet(0));
    for (String target : List.of("/v2/keys/long?recursive=true", "/v1/keys/long")) {
      String[] parts = get(target).text().split("\"value\":\"");
      StringBuilder found = new StringBuilder();
      for (int i = 1; i < parts.length; i++) {
        found.append(parts[i], 0, parts[i].indexOf("\",\""));
      }
      assertEquals(nodes.toString(), found.toString());
      assertEquals(large, VALUES.reads.getAndSet(0));
    }
    assertEquals(200, WireConnection.ask(server.clientPort(), "HEAD", "/v2/keys/long").status());

    VALUES.damaged.add(Bytes.utf8(all.getFirst()));
    assertDamaged("/long/100", client.exchange(KvService.RANGE, prefix("/long")));
    VALUES.damaged.clear();
    VALUES.damaged.add(Bytes.utf8(all.remove(200)));
    assertThrows(Exception.class, () -> get("/v2/keys/long"));
    assertDamaged("/long/300", client.exchange(KvService.RANGE, prefix("/long")));
    var delete = new DeleteRangeRequest().key("/long/").rangeEnd("/long0").prevKv(true);
    assertEquals(all, values(client.call(KvService.DELETE_RANGE, delete).prevKvs()));
  }

  @Test
  @Tag("gate")
  void aLongListIsSortedByValueWithFewReads() throws Exception {
    List<String> all = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      all.add("common".repeat(200) + (i + 150) * 7 % 290);
      put("/sorted/" + "k".repeat(500) + i, all.getLast());
    }
    VALUES.reads.set(0);
    var sorted =
        prefix("/sorted")
            .sortTarget(RangeRequest.SortTarget.VALUE)
            .sortOrder(RangeRequest.SortOrder.ASCEND);
    assertEquals(
        all.stream().sorted().toList(), values(client.call(KvService.RANGE, sorted).kvs()));
    assertTrue(VALUES.reads.get() < 5 * all.size(), VALUES.reads + " reads");
  }

  @Test
  void v3NamesADamagedKeyAndLetsItBeOverwritten() throws Exception {
    putDamaged("/d/1", "d1");
    put("/d/2", value("d2"));
    assertDamaged("/d/1", client.exchange(KvService.RANGE, new RangeRequest().key("/d/1")));
    assertDamaged("/d/1", client.exchange(KvService.RANGE, prefix("/d")));
    assertEquals(DATA_LOSS, hash().status());
    assertTrue(gateway("kv/range", "/d/1").text().endsWith("\"code\":15}"));
    var write = new RequestOp().requestPut(new PutRequest().key("/d/3"));
    assertDamaged(
        "/d/1",
        client.exchange(
            KvService.TXN, txn(compare("/d/1", Compare.CompareResult.GREATER, "a"), write)));
    assertEquals(2, client.call(KvService.RANGE, prefix("/d").keysOnly(true)).count());

    var replace = new PutRequest().key("/d/1").value(value("new")).prevKv(true);
    var part =
        client
            .call(
                KvService.TXN,
                txn(
                    compare("/d/1", Compare.CompareResult.NOT_EQUAL, "other"),
                    new RequestOp().requestPut(replace)))
            .responses()
            .getFirst();
    assertTrue(part.responsePut().orElseThrow().prevKv().isEmpty());
    assertEquals(
        List.of(value("new")),
        values(client.call(KvService.RANGE, new RangeRequest().key("/d/1")).kvs()));
  }

  @Test
  void aReleasedValueIsReportedAsCompacted() throws Exception {
    put("/r", value("r"));
    VALUES.released = true;
    assertTrue(
        client
            .exchange(KvService.RANGE, new RangeRequest().key("/r"))
            .text()
            .endsWith("has been compacted"));
  }

  /** Three values are too many to be loaded at once, so two are sent before the third fails. */
  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void aTransactionThatHasWrittenIsNotReportedAsCompacted(int keys) throws Exception {
    for (int i = 0; i < keys; i++) {
      put("/t/" + i, ("" + i).repeat(1 << 20));
    }
    VALUES.releasedOnes.add(Bytes.utf8(("" + (keys - 1)).repeat(1 << 20)));
    var read = new RequestOp().requestRange(prefix("/t"));
    var write = new RequestOp().requestPut(new PutRequest().key("/written").value("" + keys));
    var nested = new RequestOp().requestTxn(new TxnRequest().success(List.of(write)));

    String reading = client.exchange(KvService.TXN, new TxnRequest().success(List.of(read))).text();
    assertTrue(reading.endsWith("has been compacted"), reading);
    for (RequestOp writing : List.of(write, nested)) {
      String text =
          client.exchange(KvService.TXN, new TxnRequest().success(List.of(read, writing))).text();
      assertTrue(text.contains("the transaction was carried out"), text);
    }
    assertEquals(
        List.of("" + keys),
        values(client.call(KvService.RANGE, new RangeRequest().key("/written")).kvs()));
  }

  @Test
  void aV3WatchKeepsItsOrderAndEndsAtADamagedValue() throws Exception {
    long first = put("/w/k", value("0"));
    var live = watch("/w", first + 1);
    for (int i = 1; i <= 40; i++) {
      put("/w/k", i % 3 == 0 ? "small" : value("" + i));
    }
    for (var stream : List.of(live, watch("/w", first + 1))) {
      String before = value("0");
      for (int i = 1; i <= 40; ) {
        for (var event : stream.next().events()) {
          assertEquals(before, text(event.prevKv()));
          before = text(event.kv());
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
  @Tag("gate")
  void aV3WatchFromThePastLoadsThePagesOfTheHistory() throws Exception {
    long first = put("/p/0", "0");
    int count = 1;
    while (server.gateways().published().tree().get().changes().isRecent(first + 300)
        || count < 400) {
      put("/p/" + count, (count++ + " ").repeat(200) + "x".repeat(count % 2 * 30_000));
    }
    var stream = watch("/p", first);
    for (int i = 0; i < count; ) {
      for (var event : stream.next().events()) {
        assertEquals("" + i++, text(event.kv()).split(" ")[0]);
      }
    }
    stream.close();
    assertWatchesAtDifferentRevisionsCatchUp(first, count);

    var old = prefix("/p").revision(first);
    assertEquals(List.of("0"), values(client.call(KvService.RANGE, old).kvs()));
    assertEquals(List.of("0"), values(client.call(KvService.RANGE, old).kvs()));

    VALUES.released = true;
    assertOnlyTheWatchIsCanceled(watch("/p", first));
  }

  private static void assertWatchesAtDifferentRevisionsCatchUp(long first, int count)
      throws Exception {
    var stream = client.open(WatchService.WATCH);
    int watches = 100;
    for (int i = 0; i < watches; i++) {
      var create = new WatchCreateRequest().key("/p/" + (count - 2)).startRevision(first + 3 * i);
      stream.send(new WatchRequest().createRequest(create));
    }
    for (int events = 0; events < watches; ) {
      var response = stream.next();
      assertFalse(response.canceled());
      events += response.events().size();
    }
    stream.close();
  }

  @Test
  void aReleasedValueCancelsOnlyItsWatch() throws Exception {
    long revision = put("/released/k", value("r"));
    VALUES.released = true;
    assertOnlyTheWatchIsCanceled(watch("/released", revision));
  }

  private static void assertOnlyTheWatchIsCanceled(GrpcStream<WatchResponse> stream)
      throws Exception {
    var canceled = stream.next();
    assertTrue(canceled.canceled() && canceled.compactRevision() > 0);
    stream.send(new WatchRequest().createRequest(new WatchCreateRequest().key("/z")));
    assertTrue(stream.next().created());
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
    var campaign = new CampaignRequest().name("e").value(value("e"));
    var won = client.call(ElectionService.CAMPAIGN, campaign);
    long lease = won.leader().orElseThrow().lease();
    var again = new CampaignRequest().name("e").value(value("e")).lease(lease);
    assertEquals("0", client.exchange(ElectionService.CAMPAIGN, again).status());
    var name = new LeaderRequest().name("e");
    assertEquals(value("e"), text(client.call(ElectionService.LEADER, name).kv()));
    var observed = client.open(ElectionService.OBSERVE);
    observed.send(name);
    assertEquals(value("e"), text(observed.next().kv()));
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
      assertTrue(get(target).text().contains(value("1")), target);
    }
    assertTrue(form("POST", "/v1/watch/v/k", "index=" + index).text().contains(value("1")));
    String set = form("PUT", "/v2/keys/v/k", "value=" + value("2")).text();
    assertTrue(set.contains(value("1")) && set.contains(value("2")));
    assertTrue(
        form("PUT", "/v2/keys/v/k", "value=x&prevValue=y")
            .text()
            .contains("[y != " + value("2") + "]"));
    assertTrue(
        form("POST", "/v1/keys/v/k", "value=x&prevValue=y").text().contains(value("2") + "!=y"));
    assertTrue(
        form("POST", "/v1/keys/v/k", "value=x&prevValue=" + value("2"))
            .text()
            .contains(value("2")));
  }

  @Test
  void v1AndV2NameADamagedKeyAndLetItBeOverwritten() throws Exception {
    long index = putDamaged("/x/k", "x");
    for (String target : List.of("/v2/keys/x/k", "/v2/keys/x", "/v1/keys/x/k")) {
      assertError300(get(target).text());
    }
    assertError300(form("POST", "/v1/watch/x/k", "index=" + index).text());
    try (WireConnection watch = WireConnection.to(server.clientPort())) {
      watch.request("GET", "/v2/keys/x/k?wait=true&stream=true&waitIndex=" + index).readHead();
      assertError300(watch.readEvent());
      assertThrows(IOException.class, watch::readEvent);
    }
    assertEquals(412, form("PUT", "/v2/keys/x/k", "value=x&prevValue=y").status());
    assertEquals(200, form("PUT", "/v2/keys/x/k", "value=healed").status());
    assertTrue(get("/v2/keys/x/k?wait=true&waitIndex=" + (index + 1)).text().contains("healed"));
  }

  private static void assertError300(String body) {
    assertTrue(
        body.startsWith("{\"errorCode\":300")
            && body.contains("/x/k")
            && body.contains("file 7 is damaged"),
        body);
  }

  private static void assertDamaged(String key, GrpcResponse<?> response) {
    assertEquals(DATA_LOSS, response.status());
    assertEquals(
        "etcdserver: the value of the key \"" + key + "\" can't be read: file 7 is damaged",
        response.text());
  }

  private static String value(String name) {
    return (name + "-").repeat(2_000);
  }

  private static long put(String key, String value) throws Exception {
    return client
        .call(KvService.PUT, new PutRequest().key(key).value(value))
        .header()
        .orElseThrow()
        .revision();
  }

  private static long putDamaged(String key, String name) throws Exception {
    VALUES.damaged.add(Bytes.utf8(value(name)));
    return put(key, value(name));
  }

  private static GrpcResponse<?> hash() throws Exception {
    return client.exchange(MaintenanceService.HASH_KV, new HashKVRequest());
  }

  private static GrpcStream<WatchResponse> watch(String directory, long from) throws Exception {
    var stream = client.open(WatchService.WATCH);
    var create =
        new WatchCreateRequest()
            .key(directory + "/")
            .rangeEnd(directory + "0")
            .prevKv(true)
            .startRevision(from);
    stream.send(new WatchRequest().createRequest(create));
    assertTrue(stream.next().created());
    return stream;
  }

  private static Compare compare(String key, Compare.CompareResult relation, String value) {
    return new Compare().key(key).target(Compare.CompareTarget.VALUE).result(relation).value(value);
  }

  private static TxnRequest txn(Compare compare, RequestOp... success) {
    return new TxnRequest().compare(List.of(compare)).success(List.of(success));
  }

  private static RangeRequest prefix(String directory) {
    return new RangeRequest().key(directory + "/").rangeEnd(directory + "0");
  }

  private static List<String> values(List<KeyValue> keys) {
    return keys.stream().map(key -> key.value().utf8()).toList();
  }

  private static String text(Optional<KeyValue> key) {
    return key.orElseThrow().value().utf8();
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(Bytes.utf8(text).unsafeArray());
  }

  private static WireResponse get(String target) throws IOException {
    return WireConnection.ask(server.clientPort(), "GET", target);
  }

  private static WireResponse form(String method, String target, String form) throws IOException {
    return WireConnection.askForm(server.clientPort(), method, target, form);
  }

  private static WireResponse gateway(String path, String key) throws IOException {
    return form("POST", "/v3/" + path, "{\"key\":\"" + base64(key) + "\"}");
  }
}
