package io.conclave.api.v2;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.auth.AccessControl;
import io.conclave.api.auth.SimpleTokens;
import io.conclave.api.routes.TestServer;
import io.conclave.auth.TokenSecret;
import io.conclave.base.Bytes;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.MemberView;
import io.conclave.net.http.ClientAddress;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.headers.Authorization;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Users and their passwords over real connections: what no recording of etcd shows (divergences 12,
 * 13 and 31).
 */
@Order(1)
@Tag("slow")
final class AuthRouteTest {
  private static final String ROOT = basic("root:pw");
  private static TestServer server;
  private static int port;

  @BeforeAll
  static void start() throws IOException {
    server = TestServer.start();
    port = server.clientPort();
    assertEquals(201, put("/v2/auth/users/root", user("root", "pw")).status());
    assertEquals(200, WireConnection.ask(port, "PUT", "/v2/auth/enable").status());
    assertEquals(200, WireConnection.ask(port, "DELETE", "/v2/auth/roles/guest", ROOT).status());
    String all = "{'kv':{'read':['/a','/b/*'],'write':['/a']}}";
    assertEquals(
        201, put("/v2/auth/roles/some", "{'role':'some','permissions':" + all + "}").status());
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  /** Some of these make etcd drop the connection. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "Basic Og==",
        "Basic",
        "Basic ",
        "Basic cm9vdA==",
        "Basic !!!!",
        "Basic cm9vdDpwdw",
        "Bearer x",
        "Basic cm9vdDpwdwA=",
        "Basic cm9vdDpQVw==",
        "x"
      })
  void whatProvesNothingIsRefused(String credentials) throws IOException {
    String header = "Authorization: " + credentials;
    WireResponse keys = WireConnection.ask(port, "GET", "/v2/keys/a", header);
    assertEquals(401, keys.status());
    assertTrue(keys.text().startsWith("{\"errorCode\":110,"), keys.text());
    assertEquals(401, WireConnection.ask(port, "GET", "/v2/auth/users", header).status());
    assertEquals(401, WireConnection.ask(port, "DELETE", "/v2/members/1", header).status());
    assertEquals(200, WireConnection.ask(port, "GET", "/v2/members", header).status());
  }

  @Test
  void thePasswordCountsAsItIsNow() throws IOException {
    create("eve", "old:er");
    String old = basic("eve:old:er");
    assertEquals(404, WireConnection.ask(port, "GET", "/v2/keys/a", old).status());
    assertEquals(404, WireConnection.ask(port, "GET", "/v2/keys/a", old).status());
    assertEquals(200, put("/v2/auth/users/eve", user("eve", "new")).status());
    assertEquals(401, WireConnection.ask(port, "GET", "/v2/keys/a", old).status());
    assertEquals(404, WireConnection.ask(port, "GET", "/v2/keys/a", basic("eve:new")).status());
    assertEquals(200, WireConnection.ask(port, "DELETE", "/v2/auth/users/eve", ROOT).status());
    assertEquals(401, WireConnection.ask(port, "GET", "/v2/keys/a", basic("eve:new")).status());
  }

  @Test
  void aCertificateStandsForThePasswordOnlyWhereItMay() throws IOException {
    create("carl", "pw");
    var certified = new ClientAddress(InetAddress.getLoopbackAddress(), "carl");
    var unknown = new ClientAddress(InetAddress.getLoopbackAddress(), "nobody");
    HttpRequest read = HttpRequest.GET("/v2/keys/a");
    HttpRequest wrong = read.addHeader(Authorization.basic("carl", "no"));
    var on =
        new AccessControl(
            server.gateways(),
            new SimpleTokens(Duration.ofMinutes(1), () -> TokenSecret.NONE, () -> 0),
            true,
            Duration.ofMinutes(1),
            true,
            10,
            () -> 0);
    var off =
        new AccessControl(
            server.gateways(),
            new SimpleTokens(Duration.ofMinutes(1), () -> TokenSecret.NONE, () -> 0),
            true,
            Duration.ofMinutes(1),
            false,
            10,
            () -> 0);
    assertTrue(isAllowed(on, certified.attachTo(read)));
    assertFalse(isAllowed(on, certified.attachTo(wrong)), "a password wins");
    assertFalse(isAllowed(on, unknown.attachTo(read)), "a guest");
    HttpRequest forwarded = read.addHeader(RawHeader.create("X-Forwarded-For", "10.0.0.1"));
    assertFalse(isAllowed(on, certified.attachTo(forwarded)), "the certificate is the proxy's");
    assertFalse(isAllowed(off, certified.attachTo(read)), "off by default");
  }

  private static boolean isAllowed(AccessControl access, HttpRequest request) {
    var verdict = access.check(request, Bytes.utf8(request.getUri().path()), false);
    return verdict.toCompletableFuture().join() instanceof AccessControl.Verdict.Allowed;
  }

  @Test
  void aWatchEndsWhenItsUserLosesTheRight() throws IOException {
    create("bob", "pw");
    try (WireConnection stream = WireConnection.to(port);
        WireConnection poll = WireConnection.to(port);
        WireConnection first = WireConnection.to(port)) {
      String below = "/v2/keys/b/c?wait=true&recursive=true";
      stream.request("GET", below + "&stream=true", basic("bob:pw"));
      assertEquals(200, stream.readHead().status());
      poll.request("GET", below, basic("bob:pw"));
      assertEquals(200, poll.readHead().status());
      WireResponse seen = WireConnection.ask(port, "PUT", "/v2/keys/b/c?value=1", ROOT);
      assertEquals(seen.text(), stream.readChunk());
      assertEquals(seen.text(), poll.readChunk());
      first.request("GET", "/v1/watch/b/c", basic("bob:pw"));
      server.await("one streams, one waits", () -> server.watchers() == 2);
      String revoke = "{'user':'bob','revoke':['some']}";
      assertEquals(200, put("/v2/auth/users/bob", revoke).status());
      assertEquals(200, WireConnection.ask(port, "PUT", "/v2/keys/b/c?value=2", ROOT).status());
      assertEquals("", stream.readChunk());
      assertEquals(401, first.readResponse("GET").status());
    }
    server.await("the watches are gone", () -> server.watchers() == 0);
  }

  /** Nobody writes, so nothing but time can end it. */
  @Test
  void aSilentWatchEndsToo() throws IOException {
    create("dan", "pw");
    try (WireConnection poll = WireConnection.to(port)) {
      poll.request("GET", "/v2/keys/a?wait=true", basic("dan:pw"));
      assertEquals(200, poll.readHead().status());
      assertEquals(200, WireConnection.ask(port, "DELETE", "/v2/auth/users/dan", ROOT).status());
      assertThrows(IOException.class, poll::readChunk);
    }
  }

  @Test
  void aMemberWithoutAClusterSoonGivesNobodyAnything() throws IOException {
    var nanos = new AtomicLong();
    try (TestServer alone = TestServer.start("conclave.http.rights-valid = 4s", nanos::get)) {
      int own = alone.clientPort();
      assertEquals(201, put(own, "/v2/auth/users/root", user("root", "pw")).status());
      assertEquals(200, WireConnection.ask(own, "PUT", "/v2/auth/enable").status());
      assertEquals(200, status(own, "/v2/keys/"));
      var view = alone.gateways().published().view();
      MemberView led = view.get();
      alone.loseLeader();
      nanos.set(Duration.ofSeconds(4).toNanos());
      assertEquals(200, status(own, "/v2/keys/"));
      nanos.incrementAndGet();
      assertEquals(500, status(own, "/v2/keys/"));
      assertEquals(503, status(own, "/v2/auth/users"));
      assertEquals(200, status(own, "/v2/members"));
      view.set(led);
      alone.await("keys are served again", () -> status(own, "/v2/keys/") == 200);
    }
  }

  /** The way back for those who have lost the password of root. */
  @Test
  void thePageAsksNobodyForAPasswordWhereNoneCounts() throws IOException {
    try (TestServer open = TestServer.start("conclave.http.auth = off")) {
      int own = open.clientPort();
      assertEquals(201, put(own, "/v2/auth/users/root", user("root", "pw")).status());
      assertEquals(200, WireConnection.ask(own, "PUT", "/v2/auth/enable").status());
      assertEquals(200, WireConnection.ask(own, "DELETE", "/v2/auth/roles/guest").status());
      String user = WireConnection.ask(own, "GET", "/ui/user").text();
      assertTrue(user.startsWith("{\"enabled\":false,\"user\":\"\","), user);
      assertEquals(200, WireConnection.ask(own, "GET", "/ui/read/browse/keys?%7B%7D").status());
    }
  }

  private static int status(int port, String path) {
    try {
      return WireConnection.ask(port, "GET", path, ROOT).status();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** What was allowed while nobody was asked is not, once its body is there. */
  @Test
  void aRequestIsJudgedByTheRightsOfItsEnd() throws IOException {
    try (TestServer open = TestServer.start()) {
      int own = open.clientPort();
      String evil = user("evil", "e").replace("}", ",'roles':['root']}").replace('\'', '"');
      List<WireConnection> begun = new ArrayList<>();
      for (String line :
          List.of(
              "PUT /v2/auth/users/evil",
              "GET /v2/auth/users",
              "POST /v2/members",
              "GET /v2/backup",
              "DELETE /v2/auth/enable")) {
        String head =
            line
                + " HTTP/1.1\r\n"
                + "Host: x\r\n"
                + "Content-Type: application/json\r\n"
                + "Transfer-Encoding: chunked\r\n\r\n";
        begun.add(WireConnection.to(own).send(head + "1\r\n{\r\n"));
      }
      for (int i = 0; i < 4 * Runtime.getRuntime().availableProcessors(); i++) {
        WireConnection.ask(
            own, "GET", "/version"); // behind the heads, on each thread that reads them
      }
      assertEquals(201, put(own, "/v2/auth/users/root", user("root", "pw")).status());
      assertEquals(200, WireConnection.ask(own, "PUT", "/v2/auth/enable").status());
      assertEquals(200, WireConnection.ask(own, "DELETE", "/v2/auth/roles/guest", ROOT).status());
      String rest = evil.substring(1);
      for (WireConnection each : begun) {
        each.send("%x\r\n%s\r\n0\r\n\r\n".formatted(rest.length(), rest));
        WireResponse answer = each.readResponse("GET");
        assertEquals(401, answer.status(), answer::text);
        each.close();
      }
      assertEquals(
          "{\"enabled\":true}\n", WireConnection.ask(own, "GET", "/v2/auth/enable").text());
      assertFalse(WireConnection.ask(own, "GET", "/v2/auth/users", ROOT).text().contains("evil"));
    }
  }

  /** A member may hear late that somebody is no administrator any more. */
  @Test
  void aBackupIsJudgedByTheRightsThatAreInIt() throws IOException {
    String boss = user("boss", "pw").replace("}", ",'roles':['root']}");
    assertEquals(200, put("/v2/auth/users/boss", boss).status());
    var tree = server.gateways().published().tree();
    KeySpace before = tree.get();
    assertEquals(200, WireConnection.ask(port, "DELETE", "/v2/auth/users/boss", ROOT).status());
    tree.set(before);
    assertEquals(401, WireConnection.ask(port, "GET", "/v2/backup", basic("boss:pw")).status());
    assertEquals(503, WireConnection.ask(port, "GET", "/v2/backup", ROOT).status());
  }

  /** Every request to the keys looks up whether authentication is on. */
  @Test
  void theLookUpIsFoundOnceThereAreUsers() throws IOException {
    String before = WireConnection.ask(port, "GET", "/v2/stats/store", ROOT).text();
    assertEquals(404, WireConnection.ask(port, "GET", "/v2/keys/none", ROOT).status());
    String after = WireConnection.ask(port, "GET", "/v2/stats/store", ROOT).text();
    for (String counter : List.of("getsSuccess", "getsFail")) {
      assertEquals(number(counter, before) + 1, number(counter, after), counter);
    }
  }

  private static long number(String name, String json) {
    return Long.parseLong(json.replaceFirst(".*\"" + name + "\":(\\d+).*", "$1"));
  }

  /** Clients get their credentials first, then authentication is switched on. */
  @Test
  void aWatchOutlivesTheSwitchIfItsUserMayGoOn() throws IOException {
    try (TestServer open = TestServer.start();
        WireConnection watch = WireConnection.to(open.clientPort());
        WireConnection guests = WireConnection.to(open.clientPort())) {
      int own = open.clientPort();
      assertEquals(201, put(own, "/v2/auth/users/root", user("root", "pw")).status());
      watch.request("GET", "/v2/keys/a?wait=true", ROOT);
      assertEquals(200, watch.readHead().status());
      guests.request("GET", "/v2/keys/a?wait=true");
      assertEquals(200, guests.readHead().status());
      assertEquals(200, WireConnection.ask(own, "PUT", "/v2/auth/enable").status());
      assertEquals(200, WireConnection.ask(own, "DELETE", "/v2/auth/roles/guest", ROOT).status());
      assertThrows(IOException.class, guests::readChunk);
      WireResponse seen = WireConnection.ask(own, "PUT", "/v2/keys/a?value=1", ROOT);
      assertEquals(seen.text(), watch.readChunk());
    }
  }

  @Test
  void aRoleHasThousandsOfPatternsAndNoMore() throws IOException {
    String patterns = "'a'" + ",'a'".repeat(4_999);
    String role = "{'role':'wide','permissions':{'kv':{'read':[" + patterns + "],'write':[]}}}";
    assertEquals(201, put("/v2/auth/roles/wide", role).status());
    String more = "{'role':'wide','grant':{'kv':{'read':['b'],'write':[]}}}";
    WireResponse refused = put("/v2/auth/roles/wide", more);
    assertEquals(400, refused.status());
    assertTrue(refused.text().contains("at most 5000 patterns"), refused.text());
    String less = "{'role':'wide','revoke':{'kv':{'read':['a'],'write':[]}}}";
    assertEquals(200, put("/v2/auth/roles/wide", less).status());
  }

  @Test
  void aBodyThatIsTooLargeIsRefused() throws IOException {
    WireResponse answer = put("/v2/auth/users/big", user("big", "x".repeat(600_000)));
    assertEquals(413, answer.status());
    assertTrue(answer.text().contains("larger than 65536 bytes"), answer.text());
  }

  /** Each user's roles are written out, however often it has one. */
  @Test
  void usersWhoseTextTakesTooMuchMemoryAreNotWritten() throws IOException {
    String permissions = "{'kv':{'read':['/" + "x".repeat(500_000) + "'],'write':[]}}";
    String role = "{'role':'long','permissions':" + permissions + "}";
    assertEquals(201, put("/v2/auth/roles/long", role).status());
    String roles = "'long',".repeat(3_000) + "'long'";
    String heavy = "{'user':'heavy','password':'pw','roles':[" + roles + "]}";
    assertEquals(200, put("/v2/auth/users/heavy", heavy).status());
    for (String path : List.of("/v2/auth/users/heavy", "/v2/auth/users")) {
      WireResponse refused = WireConnection.ask(port, "GET", path, ROOT);
      assertEquals(503, refused.status());
      assertTrue(refused.text().contains("of memory"), refused.text());
    }
    assertEquals(200, WireConnection.ask(port, "DELETE", "/v2/auth/users/heavy", ROOT).status());
    assertEquals(200, WireConnection.ask(port, "GET", "/v2/auth/users", ROOT).status());
  }

  private static void create(String name, String password) throws IOException {
    String roles = user(name, password).replace("}", ",'roles':['some']}");
    assertEquals(200, put("/v2/auth/users/" + name, roles).status());
  }

  private static String user(String name, String password) {
    return "{'user':'" + name + "','password':'" + password + "'}";
  }

  private static WireResponse put(String path, String json) throws IOException {
    return put(port, path, json);
  }

  private static WireResponse put(int port, String path, String json) throws IOException {
    try (WireConnection wire = WireConnection.to(port)) {
      String body = json.replace('\'', '"');
      return wire.request("PUT", path, ROOT, "Content-Length: " + body.length())
          .send(body)
          .readResponse("PUT");
    }
  }

  private static String basic(String credentials) {
    byte[] bytes = credentials.getBytes(StandardCharsets.UTF_8);
    return "Authorization: Basic " + Base64.getEncoder().encodeToString(bytes);
  }
}
