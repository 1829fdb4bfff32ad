package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.admin.UiFiles;
import io.conclave.testkit.wire.WireConnection;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The routes behind the page at {@code /ui}. {@code BrowserTest} tests the page itself. */
@Tag("slow")
final class UiRoutesTest {
  private static final String KEYS = "/ui/read/browse/keys?%7B%7D";

  @Test
  void thePageHasItsFilesAndCanOnlyRead() throws IOException {
    try (TestServer server = TestServer.start("conclave.http.v3 = off")) {
      int port = server.clientPort();
      assertEquals(
          "ui", WireConnection.ask(port, "GET", "/", "Accept: text/html,*/*").header("Location"));
      assertEquals(404, WireConnection.ask(port, "GET", "/", "Accept: */*").status());
      for (String name : UiFiles.NAMES) {
        assertEquals(200, WireConnection.ask(port, "GET", "/ui/" + name).status(), name);
      }
      assertEquals(404, WireConnection.ask(port, "GET", "/ui/other.js").status());
      assertEquals(200, WireConnection.ask(port, "GET", KEYS).status());
      assertEquals(400, WireConnection.ask(port, "GET", "/ui/read/browse/keys?%7").status());
      for (String call : "kv/put kv/txn kv/deleterange lease/revoke watch".split(" ")) {
        assertEquals(
            404, WireConnection.ask(port, "GET", "/ui/read/" + call + "?%7B%7D").status(), call);
      }
    }
  }

  /** {@link WireConnection} sends a host name, as a page does after a DNS rebinding. */
  @Test
  void withoutV2AnUnlistedHostNameReadsNoKeys() throws IOException {
    try (TestServer server = TestServer.start("conclave.http { v2 = off, v3 = on }")) {
      var response =
          WireConnection.ask(server.clientPort(), "GET", KEYS, "Authorization: anything");
      assertEquals(403, response.status());
      assertTrue(response.text().contains("--host-whitelist"), response.text());
    }
  }

  @Test
  void withAuthenticationOnlyRootLearnsWhoIsNearALimit() throws IOException {
    try (TestServer server = TestServer.start("conclave.http.connections-max = 1");
        WireConnection wire = WireConnection.to(server.clientPort())) {
      String named = "the client 127.0.0.1 holds";
      assertTrue(exchange(wire, "GET /v2/stats/cluster", "").contains(named));
      exchange(wire, "PUT /v2/auth/users/root", "{\"user\":\"root\",\"password\":\"pw\"}");
      exchange(wire, "PUT /v2/auth/enable", "");

      String forRoot =
          WireConnection.ask(
                  server.clientPort(), "GET", "/admin/cluster", "Authorization: Basic cm9vdDpwdw==")
              .text();
      assertTrue(forRoot.contains("127.0.0.1 holds"), forRoot);
      assertTrue(exchange(wire, "GET /admin/cluster", "").contains("Insufficient credentials"));
      String open = exchange(wire, "GET /v2/stats/cluster", "");
      assertTrue(open.contains("a client holds"), open);
      assertFalse(open.replace("://127.0.0.1", "").contains("127.0.0.1"), open);
    }
  }

  private static String exchange(WireConnection wire, String request, String body)
      throws IOException {
    wire.send(
        request
            + " HTTP/1.1\r\nHost: test\r\nContent-Length: "
            + body.length()
            + "\r\n\r\n"
            + body);
    return wire.readResponse("GET").text();
  }
}
