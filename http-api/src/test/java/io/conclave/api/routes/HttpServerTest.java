package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.conclave.net.http.HttpServer;
import io.conclave.net.http.HttpSettings;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.Responses;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Limits, stopping and binding of the servers. */
final class HttpServerTest {
  private static final int PIPELINED = 5000;
  private static final int CHUNKS = 20_000;

  /** The responses to this many requests exceed the kernel's buffers. */
  private static final int UNREAD = 300;

  /** A loopback address on which no other process takes a port that this one holds on 127.0.0.1. */
  private static final String ELSEWHERE = "127.0.0.2";

  private final Stopwatch clock = new Stopwatch();

  @Test
  void aConnectionTooManyIsToldSo() throws IOException {
    try (TestServer server = TestServer.start("conclave.http.connections-max = 2");
        WireConnection first = WireConnection.to(server.clientPort())) {
      assertEquals(200, first.request("GET", "/version").readResponse("GET").status());
      try (WireConnection second = WireConnection.to(server.clientPort())) {
        assertEquals(200, second.request("GET", "/version").readResponse("GET").status());
        try (WireConnection third = WireConnection.to(server.clientPort())) {
          WireResponse refused = third.request("GET", "/version").readResponse("GET");
          assertEquals(503, refused.status());
          assertEquals("too many connections, the limit is 2\n", refused.text());
          assertEquals("close", refused.header("Connection"));
          assertTrue(third.isAtEnd());
        }
      }
      server.await("one connection is left", () -> server.client().connections() == 1);
      assertEquals(200, WireConnection.ask(server.clientPort(), "GET", "/version").status());
      assertEquals(200, first.request("GET", "/version").readResponse("GET").status());
    }
  }

  /** Otherwise the client would get a network error instead of the response. */
  @Test
  void whoIsRefusedWithinItsBodyCanSendOn() throws Exception {
    try (TestServer server = TestServer.start("conclave.http.connections-max = 1");
        WireConnection first = WireConnection.to(server.clientPort())) {
      assertEquals(200, first.request("GET", "/version").readResponse("GET").status());
      try (WireConnection second = WireConnection.to(server.clientPort())) {
        second.request("PUT", "/v2/keys/a", "Content-Length: 1000000").send("x".repeat(100_000));
        assertEquals(503, second.readResponse("PUT").status());
        for (int i = 0; i < 2; i++) {
          Thread.sleep(20);
          second.send("x");
        }
      }
    }
  }

  @Test
  @Tag("gate")
  void idleConnectionsAreClosedAndWatchesAreNotIdle() throws IOException {
    try (TestServer server = TestServer.start("conclave.http.idle-timeout = 1s", clock::nanos);
        WireConnection watch =
            WireConnection.to(server.clientPort()).request("GET", "/v2/keys/a?wait=true")) {
      watch.readHead();
      try (WireConnection idle = WireConnection.to(server.clientPort())) {
        clock.start();
        assertTrue(idle.isAtEnd());
        clock.stop();
      }
      WireResponse put =
          WireConnection.askForm(server.clientPort(), "PUT", "/v2/keys/a", "value=x");
      assertEquals(put.text(), watch.readChunk());
    }
  }

  @Tag("slow")
  @Test
  @Tag("gate")
  void whoReadsNoAnswersLosesItsConnection() throws IOException {
    try (TestServer server = TestServer.start("conclave.http.idle-timeout = 1s", clock::nanos)) {
      WireConnection.askForm(
          server.clientPort(), "PUT", "/v2/keys/a", "value=" + "x".repeat(30_000));
      String get = "GET /v2/keys/a HTTP/1.1\r\nHost: a\r\n\r\n";
      try (WireConnection pipelining = WireConnection.withSmallBuffer(server.clientPort());
          WireConnection closing = WireConnection.withSmallBuffer(server.clientPort())) {
        pipelining.send(get.repeat(UNREAD));
        closing.send(get.repeat(UNREAD)).endOutput();
        assertEquals(200, pipelining.readResponse("GET").status());
        assertEquals(200, closing.readResponse("GET").status());
        clock.start();
        server.await("both are cut", () -> server.client().connections() == 0);
      }
    }
  }

  @Tag("slow")
  @Test
  @Tag("gate")
  void thousandsOfPipelinedRequestsAreAnsweredInOrder() throws IOException {
    try (TestServer server = TestServer.start("pekko.jvm-exit-on-fatal-error = off");
        WireConnection wire = WireConnection.to(server.clientPort())) {
      String pair =
          "GET /v2/keys/a HTTP/1.1\r\n"
              + "Host:a\r\n\r\n"
              + "PUT /v2/keys/a?value=x HTTP/1.1\r\n"
              + "Host:a\r\n\r\n";
      wire.send(pair.repeat(PIPELINED / 2));
      for (int i = 0; i < PIPELINED / 2; i++) {
        assertEquals(i == 0 ? 404 : 200, wire.readResponse("GET").status());
        assertEquals(i == 0 ? 201 : 200, wire.readResponse("PUT").status());
      }
    }
  }

  @Test
  void aBodyMayComeInThousandsOfChunks() throws IOException {
    try (TestServer server = TestServer.start("pekko.jvm-exit-on-fatal-error = off");
        WireConnection wire = WireConnection.to(server.clientPort())) {
      wire.request(
          "PUT",
          "/v2/keys/a",
          "Transfer-Encoding: chunked",
          "Content-Type: application/x-www-form-urlencoded");
      wire.send("6\r\nvalue=\r\n" + "1\r\nx\r\n".repeat(CHUNKS) + "0\r\n\r\n");
      WireResponse put = wire.readResponse("PUT");
      assertEquals(201, put.status());
      assertTrue(put.text().contains("\"" + "x".repeat(CHUNKS) + "\""));
    }
  }

  @Test
  void stoppingEndsWatchesAndClosesConnections() throws IOException {
    try (TestServer server = TestServer.start("conclave.http.stop-grace = 1m");
        WireConnection idle = WireConnection.to(server.clientPort());
        WireConnection stream = WireConnection.to(server.clientPort());
        WireConnection poll = WireConnection.to(server.clientPort())) {
      assertEquals(200, idle.request("GET", "/version").readResponse("GET").status());
      stream.request("GET", "/v2/keys/a?wait=true&stream=true").readHead();
      poll.request("GET", "/v2/keys/b?wait=true").readHead();
      WireResponse put =
          WireConnection.askForm(server.clientPort(), "PUT", "/v2/keys/a", "value=x");
      assertEquals(put.text(), stream.readChunk()); // may be on its way to the watch until then
      server.stop();
      assertEquals("", stream.readChunk());
      assertTrue(stream.isAtEnd());
      assertThrows(IOException.class, poll::readChunk); // ends without an event
      assertTrue(idle.isAtEnd());
      assertEquals(0, server.client().connections());
      assertStopped(server);
    }
  }

  /** The port may be another test's by now. */
  private static void assertStopped(TestServer server) {
    try (WireConnection late = WireConnection.to(server.clientPort())) {
      late.request("GET", "/version").readResponse("GET");
      assertEquals(0, server.client().connections());
    } catch (IOException nobodyListens) {
      // As it should be.
    }
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
  void allUrlsAreBoundOrNone() throws IOException {
    RequestHandler handler = (request, target) -> Responses.now(Responses.empty(200));
    HttpSettings settings = HttpSettings.from(ConfigFactory.load("test-server"));
    try (TestServer server = TestServer.start()) {
      int port = server.clientPort();
      List<URI> urls =
          List.of(URI.create("http://" + ELSEWHERE + ":" + port), URI.create(server.url()));
      var failure =
          assertThrows(
              CompletionException.class,
              () ->
                  HttpServer.start(
                          server.system(),
                          settings,
                          urls,
                          Optional.empty(),
                          handler,
                          Optional.empty())
                      .toCompletableFuture()
                      .join());
      var bindFailed = assertInstanceOf(HttpServer.BindFailed.class, failure.getCause());
      assertEquals(urls.get(1), bindFailed.url());
      assertTrue(bindFailed.getMessage().startsWith("can't listen on " + server.url() + ": "));
      server.await("the other URL is free again", () -> isFree(port));
    }
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(new InetSocketAddress(ELSEWHERE, port));
      return true;
    } catch (IOException taken) {
      return false;
    }
  }
}
