package io.conclave.net.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.base.Bytes;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcResponse;
import io.conclave.testkit.wire.GrpcStream;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Settings;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests gRPC on the HTTP/1.1 port, including clients that misbehave. */
final class GrpcServerTest {
  private static final int LARGE = 300 << 10;

  private static TestServer server;

  @BeforeAll
  static void start() {
    server = TestServer.start("conclave.http { v3 = on, answers-bytes-max = 8 MiB }");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static PutRequest put(String key, Bytes value) {
    return new PutRequest().key(key).value(value);
  }

  private static RangeRequest get(String key) {
    return new RangeRequest().key(key);
  }

  private static Bytes value(GrpcResponse<RangeResponse> answer) throws IOException {
    return answer.message().kvs().getFirst().value();
  }

  @Test
  void bothProtocolsReachTheSameKeys() throws Exception {
    try (var client = new GrpcClient(server.clientPort())) {
      assertEquals("0", client.exchange(KvService.PUT, put("/both", Bytes.utf8("x"))).status());
      assertEquals(Bytes.utf8("x"), value(client.exchange(KvService.RANGE, get("/both"))));
      var request = HttpRequest.newBuilder(URI.create(server.url() + "/v2/keys/both")).build();
      String v2 = HttpClient.newHttpClient().send(request, BodyHandlers.ofString()).body();
      assertTrue(v2.contains("\"value\":\"x\""), v2);
    }
  }

  @Test
  void aRequestMayComeInPieces() throws Exception {
    Bytes value = Bytes.adopt(new byte[LARGE]);
    Bytes whole = GrpcClient.framed(Protobuf.encode(put("/pieces", value)));
    List<Bytes> parts = new ArrayList<>();
    for (int at = 0; at < whole.length(); ) {
      int to = at < 40 ? at + 1 : Math.min(whole.length(), at + 50_000);
      parts.add(whole.slice(at, to));
      at = to;
    }
    try (var client = new GrpcClient(server.clientPort())) {
      assertEquals("0", client.send(KvService.PUT, parts).get(20, TimeUnit.SECONDS).status());
      assertEquals(value, value(client.exchange(KvService.RANGE, get("/pieces"))));
    }
  }

  @Test
  void whatIsWrongIsRefusedAndTheConnectionGoesOn() throws Exception {
    try (var client = new GrpcClient(server.clientPort())) {
      Bytes message = Protobuf.encode(get("/a"));
      Bytes tooLong = Bytes.copyOf(new byte[] {0, 0x7f, 0, 0, 0}).concat(message);
      Bytes negative = Bytes.copyOf(new byte[] {0, -1, 0, 0, 0}).concat(message);
      Bytes compressed = Bytes.copyOf(new byte[] {1, 0, 0, 0, 4}).concat(message);
      Bytes malformed = GrpcClient.framed(Bytes.copyOf(new byte[] {10, 100}));
      assertEquals(
          "3", client.send(KvService.RANGE, List.of(tooLong)).get(20, TimeUnit.SECONDS).status());
      assertEquals(
          "3", client.send(KvService.RANGE, List.of(negative)).get(20, TimeUnit.SECONDS).status());
      assertEquals(
          "12",
          client.send(KvService.RANGE, List.of(compressed)).get(20, TimeUnit.SECONDS).status());
      assertEquals(
          "13",
          client.send(KvService.RANGE, List.of(malformed)).get(20, TimeUnit.SECONDS).status());
      assertEquals(
          "13", client.send(KvService.RANGE, List.of()).get(20, TimeUnit.SECONDS).status());
      client.setHeader(":path", "/etcdserverpb.KV/Nothing");
      var unknown = client.exchange(KvService.RANGE, get("/a"));
      assertEquals("unknown method Nothing for service etcdserverpb.KV", unknown.text());
      client.setHeader(":path", "/");
      assertEquals("12", client.exchange(KvService.RANGE, get("/a")).status());
      client.setHeader(":path", "/nothing");
      client.setHeader("content-type", "text/plain");
      assertEquals("404", client.send(KvService.RANGE, List.of()).get(20, TimeUnit.SECONDS).http());
      client.setHeader(":path", "");
      client.setHeader("content-type", "");
      assertEquals("0", client.exchange(KvService.RANGE, get("/a")).status());
    }
  }

  @Test
  void messagesThatDoNotGoOnTakeNoMoreThanTheRoomForThem() throws Exception {
    String room = "form-bytes-max = 1 KiB, bodies-bytes-max = 40 KiB";
    try (var small = TestServer.start("conclave.http { v3 = on, " + room + " }");
        var client = new GrpcClient(small.clientPort())) {
      Bytes half = GrpcClient.framed(Bytes.adopt(new byte[1_000])).slice(0, 500);
      GrpcStream<RangeResponse> last = null;
      for (int i = 0; i < 1_200; i++) { // the smallest queue holds about a thousand
        last = client.open(KvService.RANGE);
        last.sendPart(half);
      }
      assertEquals("8 etcdserver: too many requests", last.status());
    }
  }

  /** Some clients have a call for each watch, and end them together. */
  @Test
  void manyCallsMayBeResetAtOnce() throws Exception {
    try (var client = new GrpcClient(server.clientPort())) {
      List<GrpcStream<WatchResponse>> watches = new ArrayList<>();
      for (int i = 0; i < 1_000; i++) {
        watches.add(client.open(WatchService.WATCH));
      }
      watches.forEach(GrpcStream::close);
      assertEquals("0", client.exchange(KvService.RANGE, get("/a")).status());
    }
  }

  /**
   * Go's {@code KeepAliveOnce} opens a call for each renewal, and cancels it after the response.
   */
  @Test
  @Tag("gate")
  void callsThatAreCanceledAfterTheirResponseAreNotLimited() throws Exception {
    var watch = WatchService.WATCH;
    var progress = new WatchRequest().progressRequest(new WatchProgressRequest());
    try (var client = new GrpcClient(server.clientPort())) {
      for (int round = 0; round < 21; round++) {
        List<GrpcStream<WatchResponse>> calls = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
          calls.add(client.open(watch));
          calls.getLast().send(progress);
        }
        for (var call : calls) {
          call.next();
          call.close();
        }
      }
      assertEquals("0", client.exchange(KvService.RANGE, get("/a")).status());
    }
  }

  @Test
  void aLockCallEndsAtItsDeadlineAndLeavesTheQueue() throws Exception {
    var lock = LockService.LOCK;
    var request = new LockRequest().name("/late");
    var queue = get("/late/").rangeEnd("/late0");
    try (var holder = new GrpcClient(server.clientPort());
        var hasty = new GrpcClient(server.clientPort())) {
      assertEquals("0", holder.exchange(lock, request).status());
      hasty.setHeader("grpc-timeout", "200m");
      assertEquals("4", hasty.exchange(lock, request).status());
      var first = holder.call(KvService.RANGE, queue.sortTarget(RangeRequest.SortTarget.CREATE));
      Bytes key = first.kvs().getFirst().key();
      holder.exchange(LockService.UNLOCK, new UnlockRequest().key(key));
      assertEquals("0", holder.exchange(lock, request).status(), "nobody stands before the third");
    }
  }

  @ParameterizedTest
  @CsvSource({"99999999H, 0", "1M, 0", "1, 13", "S, 13", "123456789S, 13", "-1S, 13", "1x, 13"})
  void theTimeoutHasUpToEightDigitsAndAUnit(String timeout, String status) throws Exception {
    try (var client = new GrpcClient(server.clientPort())) {
      client.setHeader("grpc-timeout", timeout);
      assertEquals(status, client.exchange(KvService.RANGE, get("/a")).status());
    }
  }

  @Test
  void aWriteWithNoTimeLeftIsNotApplied() throws Exception {
    try (var client = new GrpcClient(server.clientPort())) {
      client.setHeader("grpc-timeout", "0n");
      var put = new PutRequest().key(Bytes.utf8("/late"));
      assertEquals("4", client.exchange(KvService.PUT, put).status());
      client.setHeader("grpc-timeout", "1M");
      client.call(KvService.PUT, new PutRequest().key(Bytes.utf8("/next")));
      assertEquals(0, client.call(KvService.RANGE, get("/late")).count());
    }
  }

  @Test
  void longMetadataIsServedAndALongTokenFailsOnlyItsCall() throws Exception {
    try (var client = new GrpcClient(server.clientPort())) {
      assertEquals("0", client.exchange(KvService.RANGE, get("/a")).status());
      client.setHeader("baggage", "x".repeat(200_000));
      assertEquals("0", client.exchange(KvService.RANGE, get("/a")).status());
      client.setHeader("token", "x".repeat(10_000));
      assertEquals("3", client.exchange(KvService.RANGE, get("/a")).status());
      client.setHeader("token", "");
      assertEquals("0", client.exchange(KvService.RANGE, get("/a")).status());
    }
  }

  @Test
  void anAnnouncedMegabyteGetsItsWholeWindowAtOnce() throws Exception {
    try (var client = new GrpcClient(server.clientPort())) {
      Bytes message = GrpcClient.framed(Bytes.adopt(new byte[1 << 20]));
      client.open(KvService.PUT).sendPart(message.slice(0, 5));
      server.await("the window is open", () -> client.sendWindowBytes() >= 1 << 20);
    }
  }

  @Test
  void aStopIsNoCleanEndForAWatchWhoseWindowIsFull() throws Exception {
    try (var stopping = TestServer.start("conclave.http.v3 = on");
        var client = new GrpcClient(stopping.clientPort());
        var slow = new GrpcClient(stopping.clientPort())) {
      var watch = slow.open(WatchService.WATCH);
      watch.send(new WatchRequest().createRequest(new WatchCreateRequest().key("/a")));
      assertTrue(watch.next().created());
      watch.read(false);
      client.call(KvService.PUT, put("/a", Bytes.adopt(new byte[100_000])));
      stopping.await("its event waits", () -> stopping.metric("etcd_http_answer_bytes") > 0);
      stopping.stop();
      assertEquals(Http2Error.INTERNAL_ERROR.code(), watch.awaitReset());
    }
  }

  /** Otherwise clients would wait for their own timeouts. */
  @Test
  void aServerThatStopsClosesIdleConnections() throws Exception {
    try (var stopping = TestServer.start("conclave.http.v3 = on");
        var client = new GrpcClient(stopping.clientPort())) {
      assertEquals("0", client.exchange(KvService.RANGE, get("/a")).status());
      stopping.stop();
      assertTrue(client.closed().await(1, TimeUnit.MINUTES));
    }
  }

  @Test
  void manyCallsShareAConnection() throws Exception {
    try (var client = new GrpcClient(server.clientPort())) {
      List<CompletableFuture<GrpcResponse<PutResponse>>> answers = new ArrayList<>();
      for (int i = 0; i < 200; i++) {
        Bytes request = Protobuf.encode(put("/many/" + i, Bytes.utf8("" + i)));
        answers.add(client.send(KvService.PUT, List.of(GrpcClient.framed(request))));
      }
      for (var answer : answers) {
        assertEquals("0", answer.get(20, TimeUnit.SECONDS).status());
      }
      var all = get("/many/").rangeEnd("/many0").countOnly(true);
      assertEquals(200, client.call(KvService.RANGE, all).count());
    }
  }

  /** Netty's client ends a connection whose windows are overrun, or whose tables differ. */
  @ParameterizedTest
  @CsvSource({"65535, 4096", "65535, 0", "1000, 40", "7, 4096"})
  @Tag("gate")
  void shortAndLongAnswersKeepToTheSettingsOfTheClient(int window, int table) throws Exception {
    var settings = Http2Settings.defaultSettings().initialWindowSize(window).headerTableSize(table);
    List<Bytes> values =
        Stream.of(1, 900, 1_900, 5_000).map(bytes -> Bytes.utf8("v".repeat(bytes))).toList();
    try (var client = new GrpcClient(server.clientPort(), settings)) {
      for (int i = 0; i < values.size(); i++) {
        assertEquals(
            "0", client.exchange(KvService.PUT, put("/sizes/" + i, values.get(i))).status());
      }
      List<CompletableFuture<GrpcResponse<RangeResponse>>> answers = new ArrayList<>();
      for (int i = 0; i < 100; i++) {
        Bytes request = Protobuf.encode(get("/sizes/" + i % values.size()));
        answers.add(client.send(KvService.RANGE, List.of(GrpcClient.framed(request))));
      }
      for (int i = 0; i < answers.size(); i++) {
        assertEquals(
            values.get(i % values.size()), value(answers.get(i).get(20, TimeUnit.SECONDS)));
      }
    }
  }

  /** Together the responses exceed the budget. */
  @Test
  void manyLargeReadsShareTheBudget() throws Exception {
    try (var client = new GrpcClient(server.clientPort())) {
      assertEquals(
          "0",
          client.exchange(KvService.PUT, put("/large", Bytes.adopt(new byte[LARGE]))).status());
      Bytes request = GrpcClient.framed(Protobuf.encode(get("/large")));
      List<CompletableFuture<GrpcResponse<RangeResponse>>> answers = new ArrayList<>();
      for (int i = 0; i < 30; i++) {
        answers.add(client.send(KvService.RANGE, List.of(request)));
      }
      for (var answer : answers) {
        assertEquals("0", answer.get(20, TimeUnit.SECONDS).status());
      }
    }
  }

  @Test
  void whoDoesNotReadGivesWayToOthers() throws Exception {
    String limits = "answers-bytes-max = 1 MiB, idle-timeout = 20 s";
    try (var small = TestServer.start("conclave.http { v3 = on, " + limits + " }");
        var reader = new GrpcClient(small.clientPort());
        var deaf = new GrpcClient(small.clientPort())) {
      assertEquals(
          "0",
          reader.exchange(KvService.PUT, put("/large", Bytes.adopt(new byte[LARGE]))).status());
      Bytes request = GrpcClient.framed(Protobuf.encode(get("/large")));
      for (int i = 0; i < 100; i++) {
        deaf.send(KvService.RANGE, List.of(request), false);
      }
      assertEquals("0", reader.exchange(KvService.RANGE, get("/large")).status());
    }
  }

  /**
   * Unread responses use up the budget; then the connection is closed and the budget is released.
   */
  @Test
  @Tag("gate")
  void aClientThatDoesNotReadKeepsNoMoreThanTheRoomForAnswers() throws Exception {
    String limits = "answers-bytes-max = 1 MiB, idle-timeout = 10 h";
    try (var patient = TestServer.start("conclave.http { v3 = on, " + limits + " }");
        var reader = new GrpcClient(patient.clientPort())) {
      assertEquals(
          "0",
          reader.exchange(KvService.PUT, put("/large", Bytes.adopt(new byte[LARGE]))).status());
      Bytes request = GrpcClient.framed(Protobuf.encode(get("/large")));
      try (var deaf = new GrpcClient(patient.clientPort())) {
        for (int i = 0; i < 200; i++) {
          deaf.send(KvService.RANGE, List.of(request), false);
        }
        patient.await(
            "reads wait", () -> patient.metric("conclave_responses_waiting_for_memory") > 150);
        assertTrue(patient.metric("etcd_http_answer_bytes") <= 9 * (1 << 20) / 8);
        assertEquals(
            "0",
            reader.exchange(KvService.RANGE, get("/nothing")).status(),
            "small ones are answered");
      }
      assertEquals("0", reader.exchange(KvService.RANGE, get("/large")).status());
    }
  }
}
