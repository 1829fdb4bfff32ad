package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.Http2Client.Stream;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import java.io.EOFException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The requests of HTTP/2 that are not gRPC calls. */
@Tag("slow")
final class Http2Test {
  private static final String LARGE = "x".repeat(300_000);

  @ParameterizedTest
  @ValueSource(strings = {"on", "off"})
  void theRoutesAreServedWithAndWithoutGrpc(String v3) throws Exception {
    try (var server = TestServer.start("conclave.http.v3 = " + v3);
        var client = new Http2Client(server.clientPort());
        var monitor = new Http2Client(server.metricsPort())) {
      Stream watch = client.get("/v2/keys/a?wait=true");
      assertEquals("200", watch.status());
      Stream put = client.put("/v2/keys/a").send("value=1", true);
      assertEquals("201", put.status());
      assertTrue(put.headers.contains("x-etcd-index"));
      assertEquals(put.text(), watch.text());
      assertEquals(put.body.size(), put.headers.getInt("content-length"));
      Stream head = client.open("HEAD", "/v2/keys/a", true);
      assertEquals("", head.text());
      assertEquals("200", head.status());
      assertEquals("200", monitor.get("/livez").status());
      assertEquals("404", monitor.get("/v2/keys/a").status());
    }
  }

  @Test
  void aResponseWaitsForItsWindowWithinTheBudget() throws Exception {
    try (var server = TestServer.start();
        var client = new Http2Client(server.clientPort())) {
      Stream put = client.put("/v2/keys/a").send("value=" + LARGE, true);
      client.readUntil(() -> put.body.size() == Http2CodecUtil.DEFAULT_WINDOW_SIZE);
      assertTrue(server.metric("etcd_http_answer_bytes") >= LARGE.length());
      put.allow(1 << 20);
      assertTrue(put.text().contains(LARGE));
      server.await("released", () -> server.metric("etcd_http_answer_bytes") == 0);
    }
  }

  @Test
  void aResetEndsItsWatchAndNoOther() throws Exception {
    try (var server = TestServer.start();
        var client = new Http2Client(server.clientPort())) {
      Stream kept = client.get("/v2/keys/a?wait=true");
      Stream v2 = client.get("/v2/keys/a?wait=true");
      Stream v1 = client.get("/v1/watch/a");
      server.await("three watches", () -> server.watchers() == 3);
      v2.cancel();
      v1.cancel();
      server.await("one watch", () -> server.watchers() == 1);
      client.put("/v2/keys/a").send("value=1", true);
      assertTrue(kept.text().contains("\"value\":\"1\""));
    }
  }

  @Test
  void badRequestsFailAsInHttp11AndLeaveTheConnectionOpen() throws Exception {
    try (var server = TestServer.start("conclave.http.form-bytes-max = 1 KiB");
        var client = new Http2Client(server.clientPort())) {
      assertEquals("431", client.get("/version", "authorization", "x".repeat(2000)).status());
      assertEquals("reset", client.get("/version", "origin", "a\r\nhost: b").status());
      assertEquals("400", client.get("/a b").status());
      assertEquals("417", client.get("/version", "expect", "nothing").status());
      Stream endless = client.put("/v2/keys/a").send("value=" + LARGE, false);
      assertTrue(endless.text().contains("errorCode"), endless.text());
      client.readUntil(() -> endless.resetCode == Http2Error.NO_ERROR.code());
      assertEquals("404", client.get("/v2/keys/a").status());
    }
  }

  @Test
  void aBodyIsRequestedIfItsClientWaits() throws Exception {
    try (var server = TestServer.start();
        var client = new Http2Client(server.clientPort())) {
      String form = "application/x-www-form-urlencoded";
      Stream put =
          client.open("PUT", "/v2/keys/a", false, "content-type", form, "expect", "100-continue");
      assertEquals("100", put.status());
      assertTrue(put.send("value=1", true).text().contains("\"value\":\"1\""));
    }
  }

  @Test
  void requestsAreLimitedLikeConnections() throws Exception {
    try (var server = TestServer.start("conclave.http.connections-max = 2");
        var client = new Http2Client(server.clientPort())) {
      assertEquals("200", client.get("/v2/keys/a?wait=true").status());
      assertEquals("200", client.get("/v2/keys/a?wait=true").status());
      assertEquals("503", client.put("/v2/keys/a").status()); // its stream stays open
      try (var second = new Http2Client(server.clientPort());
          var beyond = new Http2Client(server.clientPort())) {
        assertEquals("503", beyond.get("/version").status());
        assertEquals("200", beyond.get("/livez").status());
        assertEquals("200", second.get("/livez").status());
      }
    }
  }

  @Test
  @Tag("gate")
  void stalledStreamsAndIdleConnectionsTimeOutButWatchesDoNot() throws Exception {
    AtomicLong now = new AtomicLong();
    try (var server = TestServer.start("", () -> now.get());
        var client = new Http2Client(server.clientPort());
        var unread = new Http2Client(server.clientPort());
        var idle = new Http2Client(server.clientPort())) {
      Stream watch = client.get("/v2/keys/b?wait=true");
      Stream unsent = client.put("/v2/keys/b").send("value=", false);
      client.get("/version").text();
      Stream large = unread.put("/v2/keys/a").send("value=" + LARGE, true);
      large.status();
      idle.get("/version").text();
      server.await(
          "only the watch and its connection are left",
          () -> {
            now.addAndGet(Duration.ofMinutes(6).toNanos());
            return server.client().connections() == 1;
          });
      assertEquals("408", unsent.status());
      unread.readUntil(() -> large.resetCode == Http2Error.INTERNAL_ERROR.code());
      idle.readUntil(() -> idle.wentAway);
      assertFalse(watch.ended || watch.resetCode >= 0 || client.wentAway);
    }
  }

  @Test
  void aStopResetsWatchesAndLetsOtherRequestsFinish() throws Exception {
    try (var server = TestServer.start("conclave.http.stop-grace = 1m");
        var client = new Http2Client(server.clientPort())) {
      Stream watch = client.get("/v2/keys/b?wait=true");
      Stream large = client.put("/v2/keys/a").send("value=" + LARGE, true);
      watch.status();
      large.status();
      Thread stop = Thread.ofVirtual().start(server::stop);
      client.readUntil(() -> client.wentAway && watch.resetCode >= 0);
      large.allow(1 << 20);
      assertTrue(large.text().contains(LARGE));
      stop.join();
    }
  }

  @Test
  @Tag("gate")
  void aClientThatIgnoresThePingIsDisconnected() throws Exception {
    String limits = "conclave.http { streams-max = 7, ping-interval = 1s, ping-timeout = 1s }";
    try (var server = TestServer.start(limits);
        var client = new Http2Client(server.clientPort())) {
      assertEquals(7, client.streamsMax);
      assertThrows(EOFException.class, () -> client.readUntil(() -> false));
      assertEquals(1, client.pings);
    }
  }
}
