package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.conclave.api.routes.TestServer;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.GrpcClient;
import io.conclave.net.grpc.GrpcStream;
import io.conclave.net.grpc.Message;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A member obeys the settings behind etcd's flags for the v3 API. */
final class V3SettingsTest {
  private static final String TOO_LARGE = "etcdserver: request is too large";

  private static TestServer server;
  private static GrpcClient client;

  @BeforeAll
  static void start() throws InterruptedException {
    server =
        TestServer.start(
            """
            conclave.http {
              v3 = on
              txn-operations-max = 1024
              request-bytes-max = 100000
              progress-interval = 100ms
              gateway = off
            }
            """);
    client = new GrpcClient(server.clientPort());
  }

  @AfterAll
  static void stop() {
    client.close();
    server.close();
  }

  private static GrpcClient.ReceivedResponse call(String method, Message request) throws Exception {
    return client.call("/etcdserverpb.KV/" + method, request);
  }

  private static Message put(String key, int valueBytes) {
    return Message.of("PutRequest").set("key", key).set("value", "x".repeat(valueBytes));
  }

  private static Message puts(int count, int valueBytes) {
    return Message.of("TxnRequest")
        .setAll(
            "success",
            IntStream.range(0, count)
                .mapToObj(n -> Message.of("RequestOp").set("request_put", put("k" + n, valueBytes)))
                .toList());
  }

  private static Message nested(int depth) {
    Message txn = puts(1, 1);
    for (int level = 1; level < depth; level++) {
      Message operation = Message.of("RequestOp").set("request_txn", txn);
      txn = Message.of("TxnRequest").setAll("success", List.of(operation));
    }
    return txn;
  }

  private static Message comparison(int valueBytes) {
    Message compare =
        Message.of("Compare").set("key", "k").set("target", 3).set("value", "x".repeat(valueBytes));
    return Message.of("TxnRequest").setAll("compare", List.of(compare));
  }

  @Test
  void aTransactionMayHaveTheConfiguredNumberOfOperations() throws Exception {
    assertEquals("0", call("Txn", puts(1024, 1)).status());
    assertEquals(
        "etcdserver: too many operations in txn request", call("Txn", puts(1025, 1)).text());
  }

  @Test
  void moreOperationsDoNotAllowDeeperNesting() throws Exception {
    assertEquals("0", call("Txn", nested(128)).status());
    assertEquals("3", call("Txn", nested(140)).status());
  }

  @Test
  void theSizeLimitAppliesToAWriteAsAWhole() throws Exception {
    assertEquals("0", call("Put", put("k", 99_000)).status());
    assertEquals(TOO_LARGE, call("Put", put("k", 100_000)).text());
    assertEquals(TOO_LARGE, call("Txn", puts(2, 60_000)).text());
  }

  @Test
  void aReadMayExceedTheSizeLimitByHalfAMebibyte() throws Exception {
    assertEquals("0", call("Txn", comparison(600_000)).status());
    assertEquals(TOO_LARGE, call("Txn", comparison(700_000)).text());
  }

  @Test
  void aQuietWatchReceivesProgressNotifications() throws Exception {
    GrpcStream watch = client.open(EtcdApi.ofGrpc("etcdserverpb.Watch/Watch").orElseThrow());
    Message create =
        Message.of("WatchCreateRequest").set("key", "quiet").set("progress_notify", true);
    watch.send(Message.of("WatchRequest").set("create_request", create));
    watch.next();
    Message progress = watch.next();
    assertFalse(progress.flag("canceled"));
    assertEquals(List.of(), progress.messages("events"));
    watch.close();
  }

  @Test
  void theGatewayCanBeSwitchedOff() throws Exception {
    URI range = URI.create("http://127.0.0.1:" + server.clientPort() + "/v3/kv/range");
    try (HttpClient http = HttpClient.newHttpClient()) {
      var request = HttpRequest.newBuilder(range).POST(BodyPublishers.ofString("{}")).build();
      assertEquals(404, http.send(request, BodyHandlers.discarding()).statusCode());
    }
  }
}
