package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.Wire.ReceivedResponse;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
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
  void anUnknownExpectationFailsWhateverIsAsked(String target) throws IOException {
    try (Wire wire = Wire.to(port)) {
      wire.request("GET", target, "Expect: foo", "Origin: " + ORIGIN);
      ReceivedResponse answer = wire.answer("GET");
      assertEquals(417, answer.status());
      assertEquals("0", answer.header("Content-Length"));
      assertEquals("close", answer.header("Connection"));
      assertFalse(answer.has(ALLOW));
      assertTrue(wire.isAtEnd());
    }
  }

  @Test
  void aWriteThatExpectsToBeContinuedIsToldToGoOn() throws IOException {
    try (Wire wire = Wire.to(port)) {
      wire.request(
          "PUT",
          "/v2/keys/expected",
          "Expect: 100-Continue",
          "Content-Type: application/x-www-form-urlencoded",
          "Content-Length: 7");
      assertEquals(100, wire.head().status());
      assertEquals(201, wire.send("value=1").answer("PUT").status());
    }
    assertEquals(200, Wire.ask(port, "GET", "/version", "Expect: ").status());
  }

  @Test
  void theServerAsAWholeCanOnlyBeAskedForItsOptions() throws IOException {
    try (Wire wire = Wire.to(port)) {
      ReceivedResponse options =
          wire.request("OPTIONS", "*", "Origin: " + ORIGIN).answer("OPTIONS");
      assertEquals(200, options.status());
      assertFalse(options.has(ALLOW));
      ReceivedResponse answer = wire.request("GET", "*", "Origin: " + ORIGIN).answer("GET");
      assertEquals(400, answer.status());
      assertEquals("", answer.body());
      assertEquals("close", answer.header("Connection"));
      assertEquals(ORIGIN, answer.header(ALLOW));
      assertTrue(wire.isAtEnd());
    }
    assertEquals(400, Wire.ask(server.peerPort(), "GET", "*").status());
  }

  @Test
  void aTargetMayHoldAnyBytes() throws IOException {
    ReceivedResponse put = Wire.askForm(port, "PUT", "/v2/keys/a#b\u00c3\u00a4<\"", "value=x");
    assertEquals(201, put.status());
    assertTrue(put.body().contains("\"/a#b\u00c3\u00a4\\u003c\\\"\""), put.body());
    String elsewhere = "http://other.example/v2/keys/a%23b%c3%a4%3c%22";
    assertEquals(200, Wire.ask(port, "GET", elsewhere).status());
    assertEquals(400, Wire.ask(port, "GET", "nowhere").status());
  }

  /** HAProxy's health checks send such requests. */
  @Test
  void aRequestOfTheFirstHttpNeedsNoHost() throws IOException {
    for (String request : List.of("OPTIONS / HTTP/1.0\r\n\r\n", "GET /health HTTP/1.0\r\n\r\n")) {
      try (Wire wire = Wire.to(port)) {
        assertEquals(200, wire.send(request).head().status(), request);
      }
    }
    try (Wire wire = Wire.to(port)) {
      assertEquals(400, wire.send("GET /health HTTP/1.1\r\n\r\n").head().status());
    }
  }

  @Test
  void aHeaderThatNobodyReadsMayHoldAnyText() throws IOException {
    assertEquals(200, Wire.ask(port, "GET", "/version", "X-A: \u00ff\u00fe").status());
    ReceivedResponse answer = Wire.ask(port, "GET", "/version", "X A: b");
    assertEquals(400, answer.status());
    assertEquals("400 Bad Request: invalid header name", answer.body());
  }

  @Test
  void aLongHeadIsRefusedWhileItsClientStillSends() throws IOException {
    try (Wire wire = Wire.to(port)) {
      wire.request("GET", "/version", "X-A: " + "a".repeat((1 << 20) + 50_000));
      ReceivedResponse answer = wire.answer("GET");
      assertEquals(431, answer.status());
      assertTrue(answer.body().endsWith("have more than 1048576 bytes"));
      assertTrue(wire.isAtEnd());
    }
  }

  @Test
  void anUnknownMethodIsRoutedLikeTheOthers() throws IOException {
    ReceivedResponse answer = Wire.ask(port, "BREW", "/v2/keys/a", "Origin: " + ORIGIN);
    assertEquals(405, answer.status());
    assertEquals("HEAD,GET,PUT,POST,DELETE", answer.header("Allow"));
    assertEquals(ORIGIN, answer.header(ALLOW));
    assertEquals(404, Wire.ask(port, "BREW", "/nope").status());
  }

  @Test
  void largeAnswersComeWithTheirLength() throws IOException {
    Wire.askForm(port, "PUT", "/v2/keys/large", "value=" + "x".repeat(10_000));
    ReceivedResponse answer = Wire.ask(port, "GET", "/v2/keys/large");
    assertEquals(answer.body().length(), Integer.parseInt(answer.header("Content-Length")));
    assertTrue(answer.body().length() > 10_000);
  }

  /** As Go's server does: the body has to be read before the next request can be. */
  @Test
  void aBodyThatWasAnnouncedIsWaitedFor() throws IOException {
    try (Wire wire = Wire.to(port)) {
      wire.request("GET", "/version", "Content-Length: 5").send("12345");
      assertEquals(200, wire.answer("GET").status());
      assertEquals(200, wire.request("GET", "/version").answer("GET").status());
    }
  }
}
