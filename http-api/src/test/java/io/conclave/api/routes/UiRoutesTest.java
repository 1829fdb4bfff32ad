package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.admin.UiFiles;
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
      assertEquals("/ui", Wire.ask(port, "GET", "/", "Accept: text/html,*/*").header("Location"));
      assertEquals(404, Wire.ask(port, "GET", "/", "Accept: */*").status());
      for (String name : UiFiles.NAMES) {
        assertEquals(200, Wire.ask(port, "GET", "/ui/" + name).status(), name);
      }
      assertEquals(404, Wire.ask(port, "GET", "/ui/other.js").status());
      assertEquals(200, Wire.ask(port, "GET", KEYS).status());
      assertEquals(400, Wire.ask(port, "GET", "/ui/read/browse/keys?%7").status());
      for (String call : "kv/put kv/txn kv/deleterange lease/revoke watch".split(" ")) {
        assertEquals(404, Wire.ask(port, "GET", "/ui/read/" + call + "?%7B%7D").status(), call);
      }
    }
  }

  /** {@link Wire} sends a host name, as a page does after a DNS rebinding. */
  @Test
  void withoutV2AnUnlistedHostNameReadsNoKeys() throws IOException {
    try (TestServer server = TestServer.start("conclave.http { v2 = off, v3 = on }")) {
      var response = Wire.ask(server.clientPort(), "GET", KEYS, "Authorization: anything");
      assertEquals(403, response.status());
      assertTrue(response.body().contains("--host-whitelist"), response.body());
    }
  }
}
