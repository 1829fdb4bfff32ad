package io.conclave.api.v1;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The first API beside v2, on the same keys; what it answers in detail is in the recordings. */
final class V1RouteTest {
  private static TestServer server;
  private static int port;

  @BeforeAll
  static void start() {
    server = TestServer.start("conclave.http.form-bytes-max = 64 KiB");
    port = server.clientPort();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Test
  void bothApisSeeEachOthersWrites() throws IOException {
    WireResponse set = WireConnection.askForm(port, "POST", "/v1/keys/both", "value=one");
    assertTrue(set.text().startsWith("{\"action\":\"SET\",\"key\":\"/both\",\"value\":\"one\","));
    assertTrue(
        WireConnection.ask(port, "GET", "/v2/keys/both").text().contains("\"value\":\"one\""));

    assertEquals(200, WireConnection.askForm(port, "PUT", "/v2/keys/both", "value=two").status());
    WireResponse swapped =
        WireConnection.askForm(port, "POST", "/v1/keys/both", "prevValue=two&value=three");
    assertTrue(swapped.text().contains("\"prevValue\":\"two\",\"value\":\"three\""));
    assertEquals(412, WireConnection.ask(port, "DELETE", "/v2/keys/both?prevValue=two").status());
    assertEquals(200, WireConnection.ask(port, "DELETE", "/v1/keys/both").status());
    assertEquals(404, WireConnection.ask(port, "GET", "/v2/keys/both").status());
  }

  @Test
  void aWatchIsAnsweredByAWriteOfV2() throws IOException {
    int before = server.watchers();
    try (WireConnection wire = WireConnection.to(port)) {
      wire.request("GET", "/v1/watch/woken");
      server.await("the watch is there", () -> server.watchers() == before + 1);
      WireConnection.askForm(port, "PUT", "/v2/keys/woken/_below", "value=x");
      String event = wire.readResponse("GET").text();
      String same = "{\"action\":\"SET\",\"key\":\"/woken/_below\",\"value\":\"x\"";
      assertTrue(event.startsWith(same), event);
      assertTrue(wire.form("POST", "/v1/watch/woken", "index=1").text().startsWith(same));
      assertEquals(404, wire.request("GET", "/v1/keys/none").readResponse("GET").status());
    }
  }

  @Test
  void aWatchEndsWithItsClient() throws IOException {
    int before = server.watchers();
    try (WireConnection wire = WireConnection.to(port)) {
      wire.request("GET", "/v1/watch/left");
      server.await("the watch is there", () -> server.watchers() == before + 1);
    }
    server.await("the watch is gone", () -> server.watchers() == before);
  }

  @Test
  void theLimitsOfV2Apply() throws IOException {
    String large = "value=" + "x".repeat(65 << 10);
    WireResponse refused = WireConnection.askForm(port, "POST", "/v1/keys/large", large);
    assertEquals(400, refused.status());
    assertTrue(refused.text().contains("\"errorCode\":210,"), refused.text());
    String digits =
        WireConnection.askForm(port, "POST", "/v1/keys/digits", "value=x&ttl=%D9%A1").text();
    assertTrue(digits.contains("\"errorCode\":202,"), digits);
    String deep = "/v1/keys" + "/a".repeat(2_000);
    assertTrue(WireConnection.askForm(port, "POST", deep, "value=x").text().contains("components"));
  }

  @Test
  void theClusterTellsItsAddresses() throws IOException {
    assertEquals("127.0.0.1:" + port, WireConnection.ask(port, "GET", "/machines").text());
    assertEquals(server.url(), WireConnection.ask(port, "GET", "/v1/machines").text());
    String peer = "127.0.0.1:" + server.peerPort();
    assertEquals(peer, WireConnection.ask(port, "GET", "/leader").text());
    assertEquals("http://" + peer, WireConnection.ask(port, "GET", "/v1/leader").text());
  }
}
