package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Cross-origin headers of requests that no route gets to see (spec v2-cluster §12). */
final class CorsTest {
  private static final String ALLOW = "Access-Control-Allow-Origin";

  @Test
  void everyAnswerAllowsEveryOriginIfAllAreListed() throws IOException {
    try (TestServer server = TestServer.start("conclave.http.cors = \"*\"")) {
      int port = server.clientPort();
      assertAllowed(200, WireConnection.ask(port, "GET", "/version"));
      assertAllowed(400, WireConnection.ask(port, "GET", "/v2/keys/a?x=%zz"));
      assertAllowed(405, WireConnection.ask(port, "BREW", "/v2/keys/a"));
      assertFalse(
          WireConnection.ask(port, "GET", "/v2/keys/%zz").has(ALLOW), "refused before routing");
      assertFalse(WireConnection.ask(server.peerPort(), "GET", "/x?y=%zz").has(ALLOW));
    }
  }

  /** Covers forms of other pages, sandboxes, local files and DNS rebinding. */
  @Test
  void onlyPagesOfAllowedOriginsWrite() throws IOException {
    String good = "http://good.example";
    try (TestServer server = TestServer.start("conclave.http.cors = \"" + good + "\"")) {
      int port = server.clientPort();
      for (String origin : List.of(good, "chrome-extension://abc", "safari-web-extension://X")) {
        String header = "Origin: " + origin;
        assertEquals(
            201, WireConnection.ask(port, "POST", "/v2/keys/in-order?value=1", header).status());
        WireResponse put =
            WireConnection.ask(port, "PUT", "/v2/keys/of" + origin.length() + "?value=1", header);
        assertEquals(201, put.status(), origin);
        assertEquals(origin.equals(good), put.has(ALLOW));
      }
      for (String origin :
          List.of(
              good + ":80",
              "https://good.example",
              "http://x-extension:80",
              "file://",
              "",
              "null",
              "http://test",
              "http://127.0.0.1:" + port)) {
        String header = "Origin: " + origin;
        for (String method : List.of("POST", "PUT", "DELETE", "PATCH")) {
          for (String path : List.of("/v2/keys/a?value=1", "/v2/members", "/v2/auth/enable")) {
            WireResponse refused = WireConnection.ask(port, method, path, header);
            assertEquals(403, refused.status(), origin);
            assertTrue(refused.text().contains("--cors"), refused.text());
          }
        }
        assertEquals(200, WireConnection.ask(port, "GET", "/v2/keys", header).status());
      }
      assertEquals(404, WireConnection.ask(port, "GET", "/v2/keys/a").status());
    }
  }

  private static void assertAllowed(int status, WireResponse answer) {
    assertEquals(status, answer.status());
    assertEquals("*", answer.header(ALLOW));
    assertEquals("POST, GET, OPTIONS, PUT, DELETE", answer.header("Access-Control-Allow-Methods"));
    assertEquals(
        "accept, content-type, authorization", answer.header("Access-Control-Allow-Headers"));
  }
}
