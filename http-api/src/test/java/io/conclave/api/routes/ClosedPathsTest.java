package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.client.ClusterClient;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.V2Off;
import io.conclave.net.http.HostWhitelist;
import io.conclave.net.http.MemberUrl;
import io.conclave.testkit.wire.WireConnection;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a member without v2 that accepts only some host names. */
final class ClosedPathsTest {
  private static TestServer server;

  @BeforeAll
  static void start() {
    server =
        TestServer.start(
            "conclave.http { v2 = off, v3 = on, host-whitelist = \"test,test.localhost,127.0.0.1\""
                + " }");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @ParameterizedTest
  @CsvSource({
    "PUT, /v2/keys/a?value=1",
    "GET, /v2/keys",
    "GET, /v2/%6beys/a",
    "GET, /v2/members",
    "POST, /v2/members",
    "PUT, /v2/auth/enable",
    "GET, /v2/stats/self",
    "GET, /v2/machines",
    "GET, /v1/keys/a",
    "GET, /v1/watch/a",
    "GET, /machines",
    "GET, /leader"
  })
  void v1AndV2AreClosed(String method, String target) throws IOException {
    var response = WireConnection.ask(server.clientPort(), method, target);
    assertEquals(404, response.status());
    assertTrue(response.text().contains(V2Off.MESSAGE), response.text());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/version",
        "/livez",
        "/metrics",
        "/ui",
        "/v2/stats/cluster",
        "/admin/cluster",
        "/admin/overruled",
        "/admin/members/leader"
      })
  void monitoringAndAdministrationStayOpen(String target) throws IOException {
    assertEquals(200, WireConnection.ask(server.clientPort(), "GET", target).status());
  }

  @Test
  void thePageStillReadsKeys() throws IOException {
    assertEquals(
        200,
        WireConnection.ask(server.clientPort(), "GET", "/ui/read/browse/keys?%7B%7D").status());
  }

  private static ClusterClient client(String url) {
    Duration wait = Duration.ofMinutes(1);
    return new ClusterClient(
        MemberUrl.parseList(url),
        new ClusterClient.Settings(wait, wait, 1 << 20, Optional.empty(), Optional.empty()));
  }

  @Test
  void ourClientNamesTheWhitelist() {
    ClusterClient client = client("http://localhost:" + server.clientPort());
    String why =
        assertThrows(IOException.class, () -> client.send(Request.get("/version"))).getMessage();
    assertTrue(why.contains("--host-whitelist"), why);
  }

  @Test
  void ourClientFindsTheMembers() throws IOException {
    ClusterClient client = client(server.url());
    assertTrue(client.send(Request.get("/v2/members")).body().utf8().contains("\"golden\""));
    assertEquals(404, client.send(Request.get("/v2/keys/v2/members")).status());
  }

  @ParameterizedTest
  @CsvSource({
    "Host: TEST:2379, 200",
    "Host: other, 421",
    "Host: test.example, 421",
    "Accept: */*, 421"
  })
  void onlyListedHostsAreServed(String header, int status) throws IOException {
    try (WireConnection wire = WireConnection.to(server.clientPort())) {
      wire.send("GET /version HTTP/1.0\r\n" + header + "\r\n\r\n");
      assertEquals(status, wire.readResponse("GET").status());
    }
  }

  @Test
  void theMetricsUrlsServeAllHosts() throws IOException {
    try (WireConnection wire = WireConnection.to(server.metricsPort())) {
      assertEquals(
          200,
          wire.send("GET /livez HTTP/1.1\r\nHost: other\r\n\r\n").readResponse("GET").status());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "LocalHost.:2379, true",
    "app.localhost, true",
    "OWN.example:1, true",
    "10.0.0.1:1, true",
    "[fd00::1]:1, true",
    "[::ffff:127.0.0.1], true",
    "'', true",
    "other.example, false",
    "sub.own.example, false",
    "localhost.example, false",
    "notlocalhost, false",
    "127.0.0.1.example:1, false",
    "[other.example], false"
  })
  void theDefaultListRefusesOnlyWhatAForeignPageCanSend(String host, boolean allowed) {
    List<String> own = List.of("localhost", "own.example");
    assertEquals(allowed, HostWhitelist.of(List.of(""), own).allows(host));
    assertTrue(HostWhitelist.of(List.of("*"), own).allows(host));
    assertFalse(HostWhitelist.of(List.of("listed"), own).allows(host));
  }

  @ParameterizedTest
  @CsvSource({
    "::1, [::1]:2379, true",
    "[::1], [::1], true",
    "::1, [::2]:1, false",
    "*, any, true",
    "'', any, true",
    "a, '', false"
  })
  void theListIgnoresPortsAndBrackets(String listed, String host, boolean allowed) {
    assertEquals(allowed, HostWhitelist.of(List.of(listed)).allows(host));
  }
}
