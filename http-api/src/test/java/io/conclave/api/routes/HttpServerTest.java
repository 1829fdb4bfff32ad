package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.conclave.api.routes.Wire.ReceivedResponse;
import io.conclave.net.http.HttpServer;
import io.conclave.net.http.HttpSettings;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.Responses;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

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
        Wire first = Wire.to(server.clientPort())) {
      assertEquals(200, first.request("GET", "/version").answer("GET").status());
      try (Wire second = Wire.to(server.clientPort())) {
        assertEquals(200, second.request("GET", "/version").answer("GET").status());
        try (Wire third = Wire.to(server.clientPort())) {
          ReceivedResponse refused = third.request("GET", "/version").answer("GET");
          assertEquals(503, refused.status());
          assertEquals("too many connections, the limit is 2\n", refused.body());
          assertEquals("close", refused.header("Connection"));
          assertTrue(third.isAtEnd());
        }
      }
      server.await("one connection is left", () -> server.client().connections() == 1);
      assertEquals(200, Wire.ask(server.clientPort(), "GET", "/version").status());
      assertEquals(200, first.request("GET", "/version").answer("GET").status());
    }
  }

  /** Otherwise the client would get a network error instead of the response. */
  @Test
  void whoIsRefusedWithinItsBodyCanSendOn() throws Exception {
    try (TestServer server = TestServer.start("conclave.http.connections-max = 1");
        Wire first = Wire.to(server.clientPort())) {
      assertEquals(200, first.request("GET", "/version").answer("GET").status());
      try (Wire second = Wire.to(server.clientPort())) {
        second.request("PUT", "/v2/keys/a", "Content-Length: 1000000").send("x".repeat(100_000));
        assertEquals(503, second.answer("PUT").status());
        for (int i = 0; i < 2; i++) {
          Thread.sleep(20);
          second.send("x");
        }
      }
    }
  }

  @Test
  void idleConnectionsAreClosedAndWatchesAreNotIdle() throws IOException {
    try (TestServer server = TestServer.start("conclave.http.idle-timeout = 1s", clock::nanos);
        Wire watch = Wire.to(server.clientPort()).request("GET", "/v2/keys/a?wait=true")) {
      watch.head();
      try (Wire idle = Wire.to(server.clientPort())) {
        clock.start();
        assertTrue(idle.isAtEnd());
        clock.stop();
      }
      ReceivedResponse put = Wire.askForm(server.clientPort(), "PUT", "/v2/keys/a", "value=x");
      assertEquals(put.body(), watch.chunk());
    }
  }

  @Tag("slow")
  @Test
  void whoReadsNoAnswersLosesItsConnection() throws IOException {
    try (TestServer server = TestServer.start("conclave.http.idle-timeout = 1s", clock::nanos)) {
      Wire.askForm(server.clientPort(), "PUT", "/v2/keys/a", "value=" + "x".repeat(30_000));
      String get = "GET /v2/keys/a HTTP/1.1\r\nHost: a\r\n\r\n";
      try (Wire pipelining = Wire.small(server.clientPort());
          Wire closing = Wire.small(server.clientPort())) {
        pipelining.send(get.repeat(UNREAD));
        closing.send(get.repeat(UNREAD)).endOfRequests();
        assertEquals(200, pipelining.answer("GET").status());
        assertEquals(200, closing.answer("GET").status());
        clock.start();
        server.await("both are cut", () -> server.client().connections() == 0);
      }
    }
  }

  @Tag("slow")
  @Test
  void thousandsOfPipelinedRequestsAreAnsweredInOrder() throws IOException {
    try (TestServer server = TestServer.start("pekko.jvm-exit-on-fatal-error = off");
        Wire wire = Wire.to(server.clientPort())) {
      String pair =
          "GET /v2/keys/a HTTP/1.1\r\n"
              + "Host:a\r\n\r\n"
              + "PUT /v2/keys/a?value=x HTTP/1.1\r\n"
              + "Host:a\r\n\r\n";
      wire.send(pair.repeat(PIPELINED / 2));
      for (int i = 0; i < PIPELINED / 2; i++) {
        assertEquals(i == 0 ? 404 : 200, wire.answer("GET").status());
        assertEquals(i == 0 ? 201 : 200, wire.answer("PUT").status());
      }
    }
  }

  @Test
  void aBodyMayComeInThousandsOfChunks() throws IOException {
    try (TestServer server = TestServer.start("pekko.jvm-exit-on-fatal-error = off");
        Wire wire = Wire.to(server.clientPort())) {
      wire.request(
          "PUT",
          "/v2/keys/a",
          "Transfer-Encoding: chunked",
          "Content-Type: application/x-www-form-urlencoded");
      wire.send("6\r\nvalue=\r\n" + "1\r\nx\r\n".repeat(CHUNKS) + "0\r\n\r\n");
      ReceivedResponse put = wire.answer("PUT");
      assertEquals(201, put.status());
      assertTrue(put.body().contains("\"" + "x".repeat(CHUNKS) + "\""));
    }
  }

  @Test
  void stoppingEndsWatchesAndClosesConnections() throws IOException {
    try (TestServer server = TestServer.start("conclave.http.stop-grace = 1m");
        Wire idle = Wire.to(server.clientPort());
        Wire stream = Wire.to(server.clientPort());
        Wire poll = Wire.to(server.clientPort())) {
      assertEquals(200, idle.request("GET", "/version").answer("GET").status());
      stream.request("GET", "/v2/keys/a?wait=true&stream=true").head();
      poll.request("GET", "/v2/keys/b?wait=true").head();
      ReceivedResponse put = Wire.askForm(server.clientPort(), "PUT", "/v2/keys/a", "value=x");
      assertEquals(put.body(), stream.chunk()); // may be on its way to the watch until then
      server.stop();
      assertEquals("", stream.chunk());
      assertTrue(stream.isAtEnd());
      assertThrows(IOException.class, poll::chunk); // ends without an event
      assertTrue(idle.isAtEnd());
      assertEquals(0, server.client().connections());
      assertStopped(server);
    }
  }

  /** The port may be another test's by now. */
  private static void assertStopped(TestServer server) {
    try (Wire late = Wire.to(server.clientPort())) {
      late.request("GET", "/version").answer("GET");
      assertEquals(0, server.client().connections());
    } catch (IOException nobodyListens) {
      // As it should be.
    }
  }

  @Test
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
