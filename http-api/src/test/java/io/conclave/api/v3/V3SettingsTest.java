package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.conclave.api.routes.TestServer;
import io.conclave.net.grpc.Compare;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.wire.GrpcClient;
import java.io.IOException;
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
  static void start() throws IOException {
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

  private static PutRequest put(String key, int valueBytes) {
    return new PutRequest().key(key).value("x".repeat(valueBytes));
  }

  private static TxnRequest puts(int count, int valueBytes) {
    return new TxnRequest()
        .success(
            IntStream.range(0, count)
                .mapToObj(n -> new RequestOp().requestPut(put("k" + n, valueBytes)))
                .toList());
  }

  private static TxnRequest nested(int depth) {
    var txn = puts(1, 1);
    for (int level = 1; level < depth; level++) {
      var operation = new RequestOp().requestTxn(txn);
      txn = new TxnRequest().success(List.of(operation));
    }
    return txn;
  }

  private static TxnRequest comparison(int valueBytes) {
    var compare =
        new Compare().key("k").target(Compare.CompareTarget.VALUE).value("x".repeat(valueBytes));
    return new TxnRequest().compare(List.of(compare));
  }

  @Test
  void aTransactionMayHaveTheConfiguredNumberOfOperations() throws Exception {
    assertEquals("0", client.exchange(KvService.TXN, puts(1024, 1)).status());
    assertEquals(
        "etcdserver: too many operations in txn request",
        client.exchange(KvService.TXN, puts(1025, 1)).text());
  }

  @Test
  void moreOperationsDoNotAllowDeeperNesting() throws Exception {
    assertEquals("0", client.exchange(KvService.TXN, nested(128)).status());
    assertEquals("3", client.exchange(KvService.TXN, nested(140)).status());
  }

  @Test
  void theSizeLimitAppliesToAWriteAsAWhole() throws Exception {
    assertEquals("0", client.exchange(KvService.PUT, put("k", 99_000)).status());
    assertEquals(TOO_LARGE, client.exchange(KvService.PUT, put("k", 100_000)).text());
    assertEquals(TOO_LARGE, client.exchange(KvService.TXN, puts(2, 60_000)).text());
  }

  @Test
  void aReadMayExceedTheSizeLimitByHalfAMebibyte() throws Exception {
    assertEquals("0", client.exchange(KvService.TXN, comparison(600_000)).status());
    assertEquals(TOO_LARGE, client.exchange(KvService.TXN, comparison(700_000)).text());
  }

  @Test
  void aQuietWatchReceivesProgressNotifications() throws Exception {
    var watch = client.open(WatchService.WATCH);
    var create = new WatchCreateRequest().key("quiet").progressNotify(true);
    watch.send(new WatchRequest().createRequest(create));
    watch.next();
    var progress = watch.next();
    assertFalse(progress.canceled());
    assertEquals(List.of(), progress.events());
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
