package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The calls of v3 in JSON, beside what etcd 3.4.23 has answered to the same requests. */
final class GatewayRouteTest {
  private static final Pattern REVISION =
      Pattern.compile("\"((?:create_|mod_)?revision)\":\"(\\d+)\"");
  private static final Pattern IDS =
      Pattern.compile("\"cluster_id\":\"\\d+\",\"member_id\":\"\\d+\",?|,?\"raft_term\":\"\\d+\"");

  private static final HttpClient CLIENT = HttpClient.newHttpClient();
  private static TestServer server;

  @BeforeAll
  static void start() {
    server = TestServer.start("conclave.http.v3 = on");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static HttpResponse<String> post(String path, String body)
      throws IOException, InterruptedException {
    return send(server, "POST", path, body);
  }

  private static HttpResponse<String> send(TestServer to, String method, String path, String body)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(to.url() + path))
            .method(method, BodyPublishers.ofString(body));
    if (path.startsWith("/v2/")) {
      request.header("Authorization", "Basic cm9vdDpwdw==");
    }
    return CLIENT.send(request.build(), BodyHandlers.ofString());
  }

  /**
   * A transaction takes an index for each change here, and changes of members take some, too. So a
   * revision counts as the number of the write that it belongs to.
   */
  private static final class Writes {
    private final TreeSet<Long> revisions = new TreeSet<>();

    private static long newest(String answer) {
      Matcher first = REVISION.matcher(answer);
      return first.find() ? Long.parseLong(first.group(2)) : 0;
    }

    private boolean isNew(String answer) {
      return newest(answer) > (revisions.isEmpty() ? 0 : revisions.last());
    }

    private String numbered(String answer) {
      return REVISION
          .matcher(answer)
          .replaceAll(found ->
              found.group(1) + revisions.headSet(Long.parseLong(found.group(2)), true).size());
    }
  }

  @Test
  void answersAsEtcdDoes() throws IOException, InterruptedException {
    List<String> lines;
    try (InputStream in =
        GatewayRouteTest.class.getResourceAsStream("/golden/etcd-3.4-gateway/exchanges.txt")) {
      lines = new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
    }
    assertTrue(lines.size() > 200);
    Writes etcds = new Writes();
    Writes ours = new Writes();
    for (int i = 0; i < lines.size(); i += 2) {
      String[] request = lines.get(i).split(" ", 2);
      String wanted = lines.get(i + 1);
      HttpResponse<String> response = post("/v3/" + request[0], request[1]);
      String answer = response.statusCode() + " " + IDS.matcher(response.body()).replaceAll("");
      if (request[0].equals("maintenance/alarm")) {
        answer = answer.replaceFirst("\"header\":\\{[^}]*}", ""); // etcd 3.5 added the header.
      }
      if (etcds.isNew(wanted)) {
        etcds.revisions.add(Writes.newest(wanted));
        ours.revisions.add(Writes.newest(answer));
      }
      assertEquals(etcds.numbered(wanted), ours.numbered(answer), lines.get(i));
    }
  }

  @Test
  void whatCantBeReadIsRefused() throws IOException, InterruptedException {
    for (String body :
        List.of(
            "{\"key\"", "[]", "7", "{\"key\":7}", "{\"key\":\"a!\"}", "{\"sort_order\":\"X\"}")) {
      HttpResponse<String> response = post("/v3/kv/range", body);
      assertEquals(400, response.statusCode(), body);
      assertTrue(response.body().endsWith(",\"code\":3}"), response.body());
    }
    String nested = "{\"success\":[{\"request_txn\":".repeat(1000);
    assertEquals(400, post("/v3/kv/txn", nested).statusCode());
    assertEquals(400, post("/v3/kv/txn", "{\"success\":[" + "{},".repeat(60_000)).statusCode());
    String large = "{\"key\":\"" + "YWFh".repeat(1 << 20) + "\"}";
    assertEquals(400, post("/v3/kv/put", large).statusCode());
  }

  /** A longer command would never reach the other members, and none behind it. */
  @Test
  void aRequestIsAsLongAsInItsBinaryForm() throws IOException, InterruptedException {
    String put = "{\"request_put\":{\"key\":\"%s\",\"value\":\"" + "YWFh".repeat(200) + "\"}}";
    String two = "{\"success\":[" + put.formatted("YQ==") + "," + put.formatted("Yg==") + "]}";
    try (TestServer small = TestServer.start("conclave.http { v3 = on, form-bytes-max = 1 KiB }")) {
      HttpResponse<String> response = send(small, "POST", "/v3/kv/txn", two);
      assertTrue(two.length() < 2 << 10 && response.body().contains("request is too large"));
    }
  }

  /** Users and roles are those of v2; a client without a token is a guest, but not by default. */
  @Test
  void withoutATokenOnlyWhatGuestsMayDoIsDone() throws IOException, InterruptedException {
    String put = "{\"key\":\"L2E=\",\"value\":\"YQ==\"}";
    String get = "{\"key\":\"L2E=\"}";
    String txn = "{\"success\":[{\"request_put\":" + put + "}]}";
    String add = "{\"peerURLs\":[\"http://127.0.0.1:9\"]}";
    try (TestServer guarded = TestServer.start("conclave.http.v3 = on")) {
      assertEquals(200, send(guarded, "POST", "/v3/kv/put", put).statusCode());
      String root = "{\"user\":\"root\",\"password\":\"pw\"}";
      assertEquals(201, send(guarded, "PUT", "/v2/auth/users/root", root).statusCode());
      assertEquals(200, send(guarded, "PUT", "/v2/auth/enable", "").statusCode());
      assertEquals(200, send(guarded, "GET", "/v2/keys/a", "").statusCode());
      assertRefusesAnonymousCalls(guarded, put, get);
      assertEquals(400, send(guarded, "POST", "/v3/cluster/member/add", add).statusCode());

      String noWrites = "{\"role\":\"guest\",\"revoke\":{\"kv\":{\"write\":[\"/*\"]}}}";
      assertEquals(200, send(guarded, "PUT", "/v2/auth/roles/guest", noWrites).statusCode());
      assertRefusesAnonymousCalls(guarded, put, get);

      String oneKey =
          "{\"role\":\"guest\",\"revoke\":{\"kv\":{\"read\":[\"/*\"]}},"
              + "\"grant\":{\"kv\":{\"read\":[\"/\",\"/a\"]}}}";
      assertEquals(200, send(guarded, "PUT", "/v2/auth/roles/guest", oneKey).statusCode());
      for (String call : List.of("put", "txn", "deleterange")) {
        String request = call.equals("txn") ? txn : call.equals("put") ? put : get;
        assertEquals(400, send(guarded, "POST", "/v3/kv/" + call, request).statusCode(), call);
      }

      assertEquals(200, send(guarded, "POST", "/v3/kv/range", get).statusCode());
      String more = "{\"key\":\"L2E=\",\"range_end\":\"L2I=\"}";
      assertEquals(400, send(guarded, "POST", "/v3/kv/range", more).statusCode());
      assertEquals(400, send(guarded, "POST", "/v3/maintenance/hash", "{}").statusCode());
    }
  }

  private static void assertRefusesAnonymousCalls(TestServer server, String put, String get)
      throws IOException, InterruptedException {
    for (List<String> call :
        List.of(
            List.of("kv/put", put),
            List.of("kv/range", get),
            List.of("history/changes", get),
            List.of("lease/grant", "{\"TTL\":60}"),
            List.of("lease/keepalive", "{\"ID\":1}"),
            List.of("lease/leases", "{}"))) {
      String body = send(server, "POST", "/v3/" + call.getFirst(), call.getLast()).body();
      assertTrue(body.contains("user name is empty"), call + ": " + body);
    }
  }

  @Test
  void olderPathsLeadToTheSameCallsAndOthersToNone() throws IOException, InterruptedException {
    assertEquals(200, post("/v3beta/cluster/member/list", "{}").statusCode());
    assertEquals(200, post("/v3alpha/cluster/member/list", "{}").statusCode());
    assertEquals(404, post("/v3/none", "{}").statusCode());
    HttpRequest get =
        HttpRequest.newBuilder(URI.create(server.url() + "/v3/kv/range")).GET().build();
    assertEquals(405, CLIENT.send(get, BodyHandlers.ofString()).statusCode());
  }
}
