package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how unusual requests are handled before they reach a route (row 19). */
final class OddRequestsTest {
  private static final String ORIGIN = "http://listed.example";
  private static final String ALLOW = "Access-Control-Allow-Origin";
  private static TestServer server;
  private static int port;

  @BeforeAll
  static void start() {
    server = TestServer.start("conclave.http.cors = \"" + ORIGIN + "\"");
    port = server.clientPort();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"/version", "/v2/keys/a", "/nope"})
  @Tag("gate")
  void anUnknownExpectationFailsWhateverIsAsked(String target) throws IOException {
    try (WireConnection wire = WireConnection.to(port)) {
      wire.request("GET", target, "Expect: foo", "Origin: " + ORIGIN);
      WireResponse answer = wire.readResponse("GET");
      assertEquals(417, answer.status());
      assertEquals("0", answer.header("Content-Length"));
      assertEquals("close", answer.header("Connection"));
      assertFalse(answer.has(ALLOW));
      assertTrue(wire.isAtEnd());
    }
  }

  /** The body must arrive together with the head, because a later one is dropped unread. */
  @ParameterizedTest
  @ValueSource(strings = {"GET", "HEAD", "DELETE", "OPTIONS", "TRACE", "CONNECT"})
  void anUnwantedBodyChangesNoResponse(String method) throws IOException {
    try (WireConnection wire = WireConnection.to(port)) {
      int status = wire.request(method, "/v2/keys/none").readResponse(method).status();
      wire.send(method + " /v2/keys/none HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\n\r\nbody");
      assertEquals(status, wire.readResponse(method).status());
      assertEquals(200, wire.request("GET", "/version").readResponse("GET").status());
    }
  }

  @Test
  void aWriteThatExpectsToBeContinuedIsToldToGoOn() throws IOException {
    try (WireConnection wire = WireConnection.to(port)) {
      wire.request(
          "PUT",
          "/v2/keys/expected",
          "Expect: 100-Continue",
          "Content-Type: application/x-www-form-urlencoded",
          "Content-Length: 7");
      assertEquals(100, wire.readAnyHead().status());
      assertEquals(201, wire.send("value=1").readResponse("PUT").status());
    }
    assertEquals(200, WireConnection.ask(port, "GET", "/version", "Expect: ").status());
  }

  @Test
  void theServerAsAWholeCanOnlyBeAskedForItsOptions() throws IOException {
    try (WireConnection wire = WireConnection.to(port)) {
      WireResponse options =
          wire.request("OPTIONS", "*", "Origin: " + ORIGIN).readResponse("OPTIONS");
      assertEquals(200, options.status());
      assertFalse(options.has(ALLOW));
      WireResponse answer = wire.request("GET", "*", "Origin: " + ORIGIN).readResponse("GET");
      assertEquals(400, answer.status());
      assertEquals("", answer.text());
      assertEquals("close", answer.header("Connection"));
      assertEquals(ORIGIN, answer.header(ALLOW));
      assertTrue(wire.isAtEnd());
    }
    assertEquals(400, WireConnection.ask(server.peerPort(), "GET", "*").status());
  }

  @Test
  void aTargetMayHoldAnyBytes() throws IOException {
    WireResponse put =
        WireConnection.askForm(port, "PUT", "/v2/keys/a#b\u00c3\u00a4<\"", "value=x");
    assertEquals(201, put.status());
    assertTrue(put.text().contains("\"/a#b\u00c3\u00a4\\u003c\\\"\""), put.text());
    String elsewhere = "http://other.example/v2/keys/a%23b%c3%a4%3c%22";
    assertEquals(200, WireConnection.ask(port, "GET", elsewhere).status());
    assertEquals(400, WireConnection.ask(port, "GET", "nowhere").status());
  }

  /** HAProxy's health checks send such requests. */
  @Test
  void aRequestOfTheFirstHttpNeedsNoHost() throws IOException {
    for (String request : List.of("OPTIONS / HTTP/1.0\r\n\r\n", "GET /health HTTP/1.0\r\n\r\n")) {
      try (WireConnection wire = WireConnection.to(port)) {
        assertEquals(200, wire.send(request).readHead().status(), request);
      }
    }
    try (WireConnection wire = WireConnection.to(port)) {
      assertEquals(400, wire.send("GET /health HTTP/1.1\r\n\r\n").readHead().status());
    }
  }

  @Test
  void aHeaderThatNobodyReadsMayHoldAnyText() throws IOException {
    assertEquals(200, WireConnection.ask(port, "GET", "/version", "X-A: \u00ff\u00fe").status());
    WireResponse answer = WireConnection.ask(port, "GET", "/version", "X A: b");
    assertEquals(400, answer.status());
    assertEquals("400 Bad Request: invalid header name", answer.text());
  }

  @Test
  void aLongHeadIsRefusedWhileItsClientStillSends() throws IOException {
    try (WireConnection wire = WireConnection.to(port)) {
      wire.request("GET", "/version", "X-A: " + "a".repeat((1 << 20) + 50_000));
      WireResponse answer = wire.readResponse("GET");
      assertEquals(431, answer.status());
      assertTrue(answer.text().endsWith("have more than 1048576 bytes"));
      assertTrue(wire.isAtEnd());
    }
  }

  @Test
  void anUnknownMethodIsRoutedLikeTheOthers() throws IOException {
    WireResponse answer = WireConnection.ask(port, "BREW", "/v2/keys/a", "Origin: " + ORIGIN);
    assertEquals(405, answer.status());
    assertEquals("HEAD,GET,PUT,POST,DELETE", answer.header("Allow"));
    assertEquals(ORIGIN, answer.header(ALLOW));
    assertEquals(404, WireConnection.ask(port, "BREW", "/nope").status());
  }

  @Test
  void largeAnswersComeWithTheirLength() throws IOException {
    WireConnection.askForm(port, "PUT", "/v2/keys/large", "value=" + "x".repeat(10_000));
    WireResponse answer = WireConnection.ask(port, "GET", "/v2/keys/large");
    assertEquals(answer.text().length(), Integer.parseInt(answer.header("Content-Length")));
    assertTrue(answer.text().length() > 10_000);
  }

  /** As Go's server does: the body has to be read before the next request can be. */
  @Test
  void aBodyThatWasAnnouncedIsWaitedFor() throws IOException {
    try (WireConnection wire = WireConnection.to(port)) {
      wire.request("GET", "/version", "Content-Length: 5").send("12345");
      assertEquals(200, wire.readResponse("GET").status());
      assertEquals(200, wire.request("GET", "/version").readResponse("GET").status());
    }
  }
}
