package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.base.Bytes;
import io.conclave.metrics.Metrics;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The metrics of v3 calls and watches. Each test has a member whose counters begin at zero. */
final class CallMetricsTest {
  private static final String WATCH_LABELS =
      "grpc_method=\"Watch\",grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"}";

  private final TestServer server =
      TestServer.start("conclave.http { v3 = on, extensive-metrics = on }");
  private GrpcClient client;

  @BeforeEach
  void connect() throws IOException {
    client = new GrpcClient(server.clientPort());
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  private static String unary(String method) {
    return "grpc_method=\"%s\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"}"
        .formatted(method);
  }

  private static String handled(String code, String labels) {
    return "grpc_server_handled_total{grpc_code=\"%s\",%s".formatted(code, labels);
  }

  /** Waits for the value, because a client may have its response before the count is complete. */
  private void awaitSample(long value, String series) {
    server.await(
        series + " is " + value,
        () ->
            Metrics.of(server.system())
                .toString()
                .lines()
                .filter(line -> line.startsWith(series + " "))
                .anyMatch(line -> Double.parseDouble(line.substring(series.length())) == value));
  }

  private static PutRequest put(String key, int valueBytes) {
    return new PutRequest().key(key).value(Bytes.adopt(new byte[valueBytes]));
  }

  private GrpcStream<WatchResponse> watch(String key) throws Exception {
    var stream = client.open(WatchService.WATCH);
    var create = new WatchCreateRequest().key(key);
    stream.send(new WatchRequest().createRequest(create));
    assertTrue(stream.next().created());
    return stream;
  }

  @Test
  void aUnaryCallIsCountedWithItsMessagesAndBytes() throws Exception {
    awaitSample(0, handled("Unavailable", unary("Put")));
    var put = put("/a", 3);
    Bytes response = client.exchange(KvService.PUT, put).encoded();

    awaitSample(1, "grpc_server_started_total{" + unary("Put"));
    awaitSample(1, "grpc_server_msg_received_total{" + unary("Put"));
    awaitSample(1, "grpc_server_msg_sent_total{" + unary("Put"));
    awaitSample(1, handled("OK", unary("Put")));
    awaitSample(0, handled("Canceled", unary("Put")));
    awaitSample(1, "grpc_server_handling_seconds_count{" + unary("Put"));
    awaitSample(put.encodedBytes(), "etcd_network_client_grpc_received_bytes_total");
    awaitSample(response.length(), "etcd_network_client_grpc_sent_bytes_total");
    awaitSample(1, "etcd_debugging_mvcc_keys_total");
  }

  @Test
  void aResponseThatIsSentInPiecesIsOneMessage() throws Exception {
    client.exchange(KvService.PUT, put("/large", 2 << 20));
    client.exchange(KvService.RANGE, new RangeRequest().key("/large"));

    awaitSample(1, handled("OK", unary("Range")));
    awaitSample(1, "grpc_server_msg_sent_total{" + unary("Range"));
    awaitSample(1, "etcd_mvcc_range_total");
  }

  @Test
  void failuresAreCountedByCodeAndUnknownMethodsAddNoSeries() throws Exception {
    client.exchange(KvService.PUT, new PutRequest());
    client.setHeader(":path", "/etcdserverpb.KV/Invented");
    client.exchange(KvService.PUT, put("/a", 1));
    client.setHeader(":path", "");
    server.loseLeader();
    client.setHeader("hasleader", "true");
    client.exchange(KvService.PUT, put("/a", 1));

    awaitSample(1, handled("InvalidArgument", unary("Put")));
    awaitSample(1, handled("Unavailable", unary("Put")));
    awaitSample(0, "grpc_server_msg_sent_total{" + unary("Put"));
    assertFalse(Metrics.of(server.system()).toString().contains("Invented"));
  }

  @Test
  @Tag("gate")
  void aWatchIsCountedUntilItsClientCancelsIt() throws Exception {
    var stream = watch("/a");
    client.exchange(KvService.PUT, put("/a", 1));
    assertEquals(1, stream.next().events().size());
    awaitSample(1, "etcd_debugging_mvcc_watch_stream_total");
    awaitSample(1, "etcd_debugging_mvcc_watcher_total");
    awaitSample(1, "etcd_debugging_mvcc_events_total");
    awaitSample(2, "grpc_server_msg_sent_total{" + WATCH_LABELS);

    stream.close();
    awaitSample(1, handled("Canceled", WATCH_LABELS));
    awaitSample(0, "etcd_debugging_mvcc_watcher_total");
  }

  @Test
  @Tag("gate")
  void aWatchWhoseClientDoesNotReadIsSlow() throws Exception {
    var stream = watch("/a");
    stream.read(false);
    // The unread events fill the flow control window of the watch's whole connection.
    try (GrpcClient writer = new GrpcClient(server.clientPort())) {
      for (int i = 0; i < 8; i++) {
        writer.exchange(KvService.PUT, put("/a", 1 << 20));
      }
    }
    awaitSample(1, "etcd_debugging_mvcc_slow_watcher_total");
    stream.read(true);
    awaitSample(0, "etcd_debugging_mvcc_slow_watcher_total");
  }

  @Test
  void callsAtTheGatewayAreCountedAsWell() throws Exception {
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      http.send(post("kv/range", "{\"key\":\"YQ==\"}"), BodyHandlers.discarding());
      http.send(post("lease/keepalive", "{\"ID\":1}"), BodyHandlers.discarding());
    }
    String keepAlive =
        WATCH_LABELS.replace("\"Watch", "\"LeaseKeepAlive").replace(".Watch", ".Lease");
    awaitSample(1, handled("OK", unary("Range")));
    awaitSample(1, handled("OK", keepAlive));
    awaitSample(1, "grpc_server_msg_sent_total{" + keepAlive);
  }

  private HttpRequest post(String path, String json) {
    URI url = URI.create(server.url() + "/v3/" + path);
    return HttpRequest.newBuilder(url).POST(BodyPublishers.ofString(json)).build();
  }
}
