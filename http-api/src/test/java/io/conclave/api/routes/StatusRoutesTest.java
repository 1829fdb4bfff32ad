package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.member.MemberView;
import io.conclave.metrics.Metrics;
import io.conclave.raft.core.Role;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.event.Level;

/** Everything on the client port but keys and members (spec v2-cluster §1, §7 to §12). */
final class StatusRoutesTest {
  private static final String ORIGIN = "http://allowed.example";
  private static TestServer server;
  private static int port;

  @BeforeAll
  static void start() {
    server = TestServer.start("conclave.http.cors = \"http://other.example, " + ORIGIN + ",\"");
    port = server.clientPort();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ' ',
      value = {
        "/v2/machines GET,HEAD POST,PUT,DELETE,PATCH",
        "/v2/stats/self GET HEAD,POST,PUT,DELETE",
        "/v2/stats/leader GET HEAD,POST,PUT,DELETE",
        "/v2/stats/store GET HEAD,POST,PUT,DELETE",
        "/version GET HEAD,POST,PUT,DELETE",
        "/health GET HEAD,POST,PUT,DELETE",
        "/debug/vars GET HEAD,POST,PUT,DELETE",
        "/ui GET HEAD,POST,PUT,DELETE",
        "/config/local/log PUT GET,HEAD,POST,DELETE",
        "/v2/auth/enable GET,PUT,DELETE HEAD,POST,PATCH",
        "/v2/auth/users GET HEAD,POST,PUT,DELETE",
        "/v2/auth/users/ GET HEAD,POST,PUT,DELETE",
        "/v2/auth/users/a GET,PUT,DELETE HEAD,POST",
        "/v2/auth/roles GET HEAD,POST,PUT,DELETE",
        "/v2/auth/roles/ GET HEAD,POST,PUT,DELETE",
        "/v2/auth/roles/a GET,PUT,DELETE HEAD,POST"
      })
  void otherMethodsAreNotAllowed(String path, String allowed, String others) throws IOException {
    try (WireConnection wire = WireConnection.to(port)) {
      for (String method : others.split(",")) {
        WireResponse answer = wire.request(method, path).readResponse(method);
        assertEquals(405, answer.status(), method);
        assertEquals(allowed, answer.header("Allow"));
        assertEquals("text/plain; charset=utf-8", answer.header("Content-Type"));
        assertEquals("nosniff", answer.header("X-Content-Type-Options"));
        assertEquals(method.equals("HEAD") ? "" : "Method Not Allowed\n", answer.text());
      }
      for (String method : allowed.split(",")) {
        WireResponse answer = wire.request(method, path).readResponse(method);
        assertFalse(answer.has("Allow") || answer.text().equals("404 page not found\n"), method);
      }
    }
  }

  @Test
  void unknownPathsAreNotFound() throws IOException {
    List<String> paths =
        List.of(
            "/",
            "/v2",
            "/v2/",
            "/v2/key",
            "/v2/keysx",
            "/v2/leader",
            "/v2/peers",
            "/v2/stats",
            "/v2/stats/",
            "/v2/stats/self/",
            "/v2/config/local/proxy",
            "/v2/machines/",
            "/v2/membersx",
            "/v2/auth",
            "/v2/auth/",
            "/v2/auth/other",
            "/v2/auth/enable/",
            "/v2/auth/usersx",
            "/version/",
            "/health/",
            "/metrics/",
            "/members",
            "/raft",
            "/debug/pprof",
            "/debug/vars/",
            "/v2/keys%00");
    try (WireConnection wire = WireConnection.to(port)) {
      for (String path : paths) {
        WireResponse answer = wire.request("GET", path).readResponse("GET");
        assertEquals(404, answer.status(), path);
        assertEquals("404 page not found\n", answer.text());
        assertEquals("text/plain; charset=utf-8", answer.header("Content-Type"));
        assertEquals("nosniff", answer.header("X-Content-Type-Options"));
        assertFalse(answer.has("X-Etcd-Cluster-Id"));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"/", "/nowhere", "/v2/keys/a", "//v2", "*", "/version"})
  void optionsAreAnsweredBeforeRouting(String target) throws IOException {
    WireResponse answer = WireConnection.ask(port, "OPTIONS", target);
    assertEquals(200, answer.status());
    assertEquals("", answer.text());
    assertFalse(answer.has("Allow"));
    assertFalse(answer.has("Content-Type"));
    assertFalse(answer.has("Access-Control-Allow-Origin"));
  }

  @ParameterizedTest
  @CsvSource({
    "GET, /version, 200",
    "GET, /nowhere, 404",
    "PATCH, /v2/keys, 405",
    "GET, //, 301",
    "OPTIONS, /nowhere, 200"
  })
  void anOriginThatIsListedIsAllowedOnEveryAnswer(String method, String target, int status)
      throws IOException {
    WireResponse answer = WireConnection.ask(port, method, target, "Origin: " + ORIGIN);
    assertEquals(status, answer.status());
    assertEquals(ORIGIN, answer.header("Access-Control-Allow-Origin"));
    assertEquals("POST, GET, OPTIONS, PUT, DELETE", answer.header("Access-Control-Allow-Methods"));
    assertEquals(
        "accept, content-type, authorization", answer.header("Access-Control-Allow-Headers"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"http://else.example", "http://ALLOWED.example", ""})
  void otherOriginsAreNot(String origin) throws IOException {
    WireResponse answer = WireConnection.ask(port, "GET", "/version", "Origin: " + origin);
    assertFalse(answer.has("Access-Control-Allow-Origin"));
  }

  @Test
  void versionAndHealthAreWhatClientsParse() throws IOException {
    WireResponse version = WireConnection.ask(port, "GET", "/version");
    assertEquals("{\"etcdserver\":\"3.5.33\",\"etcdcluster\":\"3.5.0\"}", version.text());
    assertEquals("application/json", version.header("Content-Type"));
    WireResponse health = WireConnection.ask(port, "GET", "/health");
    assertEquals("{\"health\": \"true\"}", health.text());
    assertEquals("text/plain; charset=utf-8", health.header("Content-Type"));
    assertFalse(health.has("X-Etcd-Cluster-Id"));
  }

  @Test
  void healthIsFalseIfNoMajorityConfirmsTheLeaderThatIsKnown() throws IOException {
    try (TestServer alone = TestServer.start()) {
      var view = alone.gateways().published().view();
      MemberView was = view.get();
      view.set(
          new MemberView(
              was.self(),
              was.clusterId(),
              Role.FOLLOWER,
              was.term(),
              was.leader(),
              was.leaderSinceMillis(),
              was.commitIndex(),
              was.appliedIndex(),
              true));
      WireResponse health = WireConnection.ask(alone.clientPort(), "GET", "/health");
      assertEquals(503, health.status());
      assertEquals("{\"health\": \"false\"}\n", health.text());
    }
  }

  @Test
  void machinesAreClientUrls() throws IOException {
    WireResponse machines = WireConnection.ask(port, "GET", "/v2/machines");
    assertEquals(server.url(), machines.text());
    assertEquals("text/plain; charset=utf-8", machines.header("Content-Type"));
    WireResponse head = WireConnection.ask(port, "HEAD", "/v2/machines");
    assertEquals(Integer.toString(machines.text().length()), head.header("Content-Length"));
  }

  @Test
  void statisticsOfTheMember() throws IOException {
    WireResponse self = WireConnection.ask(port, "GET", "/v2/stats/self");
    assertEquals("application/json", self.header("Content-Type"));
    assertFalse(self.has("X-Etcd-Cluster-Id"));
    String time =
        "\"\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d(\\.\\d{1,9})?(Z|[+-]\\d\\d:\\d\\d)\"";
    String expected =
        "\\{\"name\":\"golden\",\"id\":\"8e9e05c52164694d\",\"state\":\"StateLeader\","
            + "\"startTime\":"
            + time
            + ",\"leaderInfo\":\\{\"leader\":\"8e9e05c52164694d\","
            + "\"uptime\":\"[0-9.hmµn]+s\",\"startTime\":"
            + time
            + "\\},"
            + "\"recvAppendRequestCnt\":0,\"sendAppendRequestCnt\":0\\}";
    assertTrue(self.text().matches(expected), self.text());
    assertEquals(
        "{\"leader\":\"8e9e05c52164694d\",\"followers\":{}}",
        WireConnection.ask(port, "GET", "/v2/stats/leader").text());
  }

  @Test
  void statisticsOfTheStoreCount() throws IOException {
    // Once another test has changed the users, each request counts as a successful read.
    try (TestServer fresh = TestServer.start()) {
      int own = fresh.clientPort();
      long setsBefore = storeCounter(own, "setsSuccess");
      long getsBefore = storeCounter(own, "getsSuccess");
      WireConnection.askForm(own, "PUT", "/v2/keys/counted", "value=x");
      WireConnection.ask(own, "GET", "/v2/keys/counted");
      assertEquals(setsBefore + 1, storeCounter(own, "setsSuccess"));
      assertEquals(getsBefore + 1, storeCounter(own, "getsSuccess"));
    }
    assertEquals(
        "getsSuccess getsFail setsSuccess setsFail deleteSuccess deleteFail updateSuccess"
            + " updateFail createSuccess createFail compareAndSwapSuccess compareAndSwapFail"
            + " compareAndDeleteSuccess compareAndDeleteFail expireCount watchers",
        WireConnection.ask(port, "GET", "/v2/stats/store")
            .text()
            .replaceAll("[{}\"]|:\\d+", "")
            .replace(',', ' '));
  }

  @Test
  void orchestratorsAreToldWhy() throws IOException {
    for (String path : List.of("/livez", "/readyz")) {
      WireResponse answer = WireConnection.ask(port, "GET", path);
      assertEquals(200, answer.status());
      assertEquals("ok\n", answer.text());
      assertEquals(405, WireConnection.ask(port, "PUT", path).status());
    }
    WireResponse refused = WireConnection.ask(port, "GET", "/v2/backup");
    assertEquals(503, refused.status());
    assertEquals("{\"message\":\"no backup: not in this test\"}", refused.text());
  }

  @Test
  void metricsAreThereForAnyMethod() throws IOException {
    WireConnection.ask(port, "GET", "/v2/keys/none");
    for (String method : List.of("GET", "POST", "DELETE")) {
      WireResponse metrics = WireConnection.ask(port, method, "/metrics");
      assertEquals(200, metrics.status());
      assertEquals("text/plain; version=0.0.4", metrics.header("Content-Type"));
      for (String sample :
          List.of(
              "\netcd_http_received_total{method=\"GET\"} ",
              "\netcd_http_failed_total{code=\"404\",method=\"GET\"} ",
              "\netcd_store_writes_total{action=\"set\"} ",
              "\netcd_store_watchers 0.0\n",
              "\netcd_server_pending_proposal_total 0.0\n",
              "\netcd_server_has_leader 1.0\n",
              "\netcd_server_is_leader 1.0\n")) {
        assertTrue(metrics.text().contains(sample), sample);
      }
    }
  }

  /** Reading all values takes milliseconds of a processor that others need. */
  @Test
  void whoeverAsksForMetricsSharesAReading() throws IOException {
    AtomicInteger readings = new AtomicInteger();
    Metrics.of(server.system()).build.read("test", readings::incrementAndGet);
    List<WireConnection> clients = new ArrayList<>();
    try {
      for (int i = 0; i < 50; i++) {
        clients.add(WireConnection.to(port).request("GET", "/metrics").request("GET", "/metrics"));
      }
      for (WireConnection client : clients) {
        assertEquals(200, client.readResponse("GET").status());
        assertEquals(200, client.readResponse("GET").status());
      }
    } finally {
      for (WireConnection client : clients) {
        client.close();
      }
    }
    assertTrue(readings.get() < 50, readings + " readings for 100 questions");
  }

  @Test
  void proposalsAreTimed() throws IOException {
    long timed = sample("etcd_server_proposal_durations_seconds_count");
    assertEquals(201, WireConnection.askForm(port, "PUT", "/v2/keys/timed", "value=x").status());
    assertEquals(timed + 1, sample("etcd_server_proposal_durations_seconds_count"));
    assertEquals(0, sample("etcd_server_proposal_failed_total"));
  }

  private static long sample(String name) throws IOException {
    String line =
        WireConnection.ask(port, "GET", "/metrics")
            .text()
            .lines()
            .filter(each -> each.startsWith(name + " "))
            .findFirst()
            .orElseThrow();
    return (long) Double.parseDouble(line.substring(name.length() + 1));
  }

  @Test
  void variablesAreAnObject() throws IOException {
    WireResponse vars = WireConnection.ask(port, "GET", "/debug/vars");
    assertEquals("application/json; charset=utf-8", vars.header("Content-Type"));
    assertTrue(vars.text().startsWith("{\n\"cmdline\": ["), vars.text());
    assertTrue(vars.text().contains(",\n\"raft.status\": {\"id\":\"8e9e05c52164694d\""));
    assertTrue(vars.text().endsWith("}\n}\n"));
  }

  @Test
  void theLogLevelIsSet() throws IOException {
    assertEquals(204, setLevel("{\"level\":\"debug\"} and more").status());
    assertEquals(204, setLevel("{\"Level\":\"1\",\"other\":2}").status());
    assertEquals(
        List.of(Level.DEBUG, Level.WARN), server.levels().reversed().subList(0, 2).reversed());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{\"Level\":\"loud\"}|Invalid log level loud",
        "{\"Level\":\"6\"}|Invalid log level 6",
        "{}|Invalid log level ",
        "null|Invalid log level ",
        "{\"Level\":\"loud\",\"level\":null}|Invalid log level loud",
        "{\"Level\":1}|Invalid json body",
        "[]|Invalid json body",
        "{|Invalid json body",
        "''|Invalid json body"
      },
      ignoreLeadingAndTrailingWhitespace = false)
  void aLogLevelThatIsNoneIsRefused(String body, String message) throws IOException {
    WireResponse refused = setLevel(body);
    assertEquals(400, refused.status());
    assertEquals("{\"message\":\"" + message + "\"}", refused.text());
    assertEquals("application/json", refused.header("Content-Type"));
  }

  @Test
  void aLogLevelWithZeroBytesIsRefused() throws IOException {
    assertEquals(400, setLevel("\0\0\0{\0").status());
  }

  @Test
  void authIsOff() throws IOException {
    WireResponse enabled = WireConnection.ask(port, "GET", "/v2/auth/enable");
    assertEquals(200, enabled.status());
    assertEquals("{\"enabled\":false}\n", enabled.text());
    assertEquals("application/json", enabled.header("Content-Type"));
    assertEquals("cdf818194e3a8c32", enabled.header("X-Etcd-Cluster-Id"));
  }

  private static long storeCounter(int port, String name) throws IOException {
    String body = WireConnection.ask(port, "GET", "/v2/stats/store").text();
    return Long.parseLong(body.replaceAll(".*\"" + name + "\":(\\d+).*", "$1"));
  }

  private static WireResponse setLevel(String body) throws IOException {
    try (WireConnection wire = WireConnection.to(port)) {
      wire.request("PUT", "/config/local/log", "Content-Length: " + body.length());
      return wire.send(body).readResponse("PUT");
    }
  }
}
