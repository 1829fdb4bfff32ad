package io.conclave.api.v1;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.api.routes.Wire;
import io.conclave.api.routes.Wire.ReceivedResponse;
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
    ReceivedResponse set = Wire.askForm(port, "POST", "/v1/keys/both", "value=one");
    assertTrue(set.body().startsWith("{\"action\":\"SET\",\"key\":\"/both\",\"value\":\"one\","));
    assertTrue(Wire.ask(port, "GET", "/v2/keys/both").body().contains("\"value\":\"one\""));

    assertEquals(200, Wire.askForm(port, "PUT", "/v2/keys/both", "value=two").status());
    ReceivedResponse swapped =
        Wire.askForm(port, "POST", "/v1/keys/both", "prevValue=two&value=three");
    assertTrue(swapped.body().contains("\"prevValue\":\"two\",\"value\":\"three\""));
    assertEquals(412, Wire.ask(port, "DELETE", "/v2/keys/both?prevValue=two").status());
    assertEquals(200, Wire.ask(port, "DELETE", "/v1/keys/both").status());
    assertEquals(404, Wire.ask(port, "GET", "/v2/keys/both").status());
  }

  @Test
  void aWatchIsAnsweredByAWriteOfV2() throws IOException {
    int before = server.watchers();
    try (Wire wire = Wire.to(port)) {
      wire.request("GET", "/v1/watch/woken");
      server.await("the watch is there", () -> server.watchers() == before + 1);
      Wire.askForm(port, "PUT", "/v2/keys/woken/_below", "value=x");
      String event = wire.answer("GET").body();
      String same = "{\"action\":\"SET\",\"key\":\"/woken/_below\",\"value\":\"x\"";
      assertTrue(event.startsWith(same), event);
      assertTrue(wire.form("POST", "/v1/watch/woken", "index=1").body().startsWith(same));
      assertEquals(404, wire.request("GET", "/v1/keys/none").answer("GET").status());
    }
  }

  @Test
  void aWatchEndsWithItsClient() throws IOException {
    int before = server.watchers();
    try (Wire wire = Wire.to(port)) {
      wire.request("GET", "/v1/watch/left");
      server.await("the watch is there", () -> server.watchers() == before + 1);
    }
    server.await("the watch is gone", () -> server.watchers() == before);
  }

  @Test
  void theLimitsOfV2Apply() throws IOException {
    String large = "value=" + "x".repeat(65 << 10);
    ReceivedResponse refused = Wire.askForm(port, "POST", "/v1/keys/large", large);
    assertEquals(400, refused.status());
    assertTrue(refused.body().contains("\"errorCode\":210,"), refused.body());
    String digits = Wire.askForm(port, "POST", "/v1/keys/digits", "value=x&ttl=%D9%A1").body();
    assertTrue(digits.contains("\"errorCode\":202,"), digits);
    String deep = "/v1/keys" + "/a".repeat(2_000);
    assertTrue(Wire.askForm(port, "POST", deep, "value=x").body().contains("components"));
  }

  @Test
  void theClusterTellsItsAddresses() throws IOException {
    assertEquals("127.0.0.1:" + port, Wire.ask(port, "GET", "/machines").body());
    assertEquals(server.url(), Wire.ask(port, "GET", "/v1/machines").body());
    String peer = "127.0.0.1:" + server.peerPort();
    assertEquals(peer, Wire.ask(port, "GET", "/leader").body());
    assertEquals("http://" + peer, Wire.ask(port, "GET", "/v1/leader").body());
  }
}
