package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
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
          "/ui", WireConnection.ask(port, "GET", "/", "Accept: text/html,*/*").header("Location"));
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
}
