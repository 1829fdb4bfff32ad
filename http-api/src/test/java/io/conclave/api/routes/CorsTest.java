package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.Wire.ReceivedResponse;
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
      assertAllowed(200, Wire.ask(port, "GET", "/version"));
      assertAllowed(400, Wire.ask(port, "GET", "/v2/keys/a?x=%zz"));
      assertAllowed(405, Wire.ask(port, "BREW", "/v2/keys/a"));
      assertFalse(Wire.ask(port, "GET", "/v2/keys/%zz").has(ALLOW), "refused before routing");
      assertFalse(Wire.ask(server.peerPort(), "GET", "/x?y=%zz").has(ALLOW));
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
        assertEquals(201, Wire.ask(port, "POST", "/v2/keys/in-order?value=1", header).status());
        ReceivedResponse put =
            Wire.ask(port, "PUT", "/v2/keys/of" + origin.length() + "?value=1", header);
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
            ReceivedResponse refused = Wire.ask(port, method, path, header);
            assertEquals(403, refused.status(), origin);
            assertTrue(refused.body().contains("--cors"), refused.body());
          }
        }
        assertEquals(200, Wire.ask(port, "GET", "/v2/keys", header).status());
      }
      assertEquals(404, Wire.ask(port, "GET", "/v2/keys/a").status());
    }
  }

  private static void assertAllowed(int status, ReceivedResponse answer) {
    assertEquals(status, answer.status());
    assertEquals("*", answer.header(ALLOW));
    assertEquals("POST, GET, OPTIONS, PUT, DELETE", answer.header("Access-Control-Allow-Methods"));
    assertEquals(
        "accept, content-type, authorization", answer.header("Access-Control-Allow-Headers"));
  }
}
