package io.conclave.api.v3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.BCrypt.Version;
import io.conclave.api.auth.SimpleTokens;
import io.conclave.api.routes.TestServer;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthState;
import io.conclave.auth.TokenSecret;
import io.conclave.base.Bytes;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.wire.GrpcClient;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests v3 clients with users that were created through v2. The responses are those of etcd 3.4.
 */
final class AuthCallsTest {
  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final String ROOT =
      "Basic " + Base64.getEncoder().encodeToString("root:pw".getBytes(UTF_8));

  private static TestServer server;

  @BeforeAll
  static void start() throws Exception {
    server = TestServer.start("conclave.http.v3 = on");
    assertEquals(412, authenticate("root", "pw").statusCode());
    v2("PUT", "users/root", "{'user':'root','password':'pw'}");
    String some = "{'kv':{'read':['/a/*'],'write':['/a/*','/w']}}";
    v2("PUT", "roles/some", "{'role':'some','permissions':" + some + "}");
    v2("PUT", "enable", "");
    v2("DELETE", "roles/guest", "");
    user("ann", "pw");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return HTTP.send(request.build(), BodyHandlers.ofString());
  }

  private static void v2(String method, String path, String body) throws Exception {
    HttpResponse<String> answer =
        send(
            HttpRequest.newBuilder(URI.create(server.url() + "/v2/auth/" + path))
                .header("Authorization", ROOT)
                .method(method, BodyPublishers.ofString(body.replace('\'', '"'))));
    assertEquals(2, answer.statusCode() / 100, answer.body());
  }

  private static void user(String name, String password) throws Exception {
    String who = "{'user':'" + name + "','password':'" + password + "'";
    v2("PUT", "users/" + name, who + ",'roles':['some']}");
  }

  private static HttpResponse<String> v3(String path, String token, String body) throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(server.url() + "/v3/" + path))
            .POST(BodyPublishers.ofString(body));
    return send(token.isEmpty() ? request : request.header("Authorization", token));
  }

  private static HttpResponse<String> authenticate(String name, String password) throws Exception {
    String body = "{\"name\":\"%s\",\"password\":\"%s\"}".formatted(name, password);
    return v3("auth/authenticate", "", body);
  }

  private static String token(String name, String password) throws Exception {
    HttpResponse<String> answer = authenticate(name, password);
    assertEquals(200, answer.statusCode(), answer.body());
    return answer.body().replaceFirst(".*\"token\":\"([^\"]+)\".*", "$1");
  }

  private static String key(String name) {
    return "\"key\":\"" + Base64.getEncoder().encodeToString(name.getBytes(UTF_8)) + "\"";
  }

  /** The first column is the caller: {@code -} has no token, {@code !} an invalid one. */
  @ParameterizedTest
  @CsvSource({
    "ann, kv/range, /a/1, 200, ",
    "ann, kv/range, /w, 403, permission denied",
    "ann, kv/put, /w, 200, ",
    "ann, kv/put, /b, 403, permission denied",
    "root, kv/put, b, 200, ",
    "-, kv/range, /a/1, 400, user name is empty",
    "-, kv/put, /a/1, 400, user name is empty",
    "!, kv/range, /a/1, 401, invalid auth token",
    "!, kv/put, /a/1, 401, invalid auth token"
  })
  void aTokenStandsForItsUser(String who, String path, String key, int status, String told)
      throws Exception {
    String token = who.equals("-") ? "" : who.equals("!") ? "wrong" : token(who, "pw");
    HttpResponse<String> answer = v3(path, token, "{" + key(key) + "}");
    assertEquals(status, answer.statusCode(), answer.body());
    assertTrue(told == null || answer.body().contains("\"etcdserver: " + told + "\""));
  }

  @Test
  void onlyThePasswordGivesAToken() throws Exception {
    for (String name : new String[] {"ann", "nobody", ""}) {
      HttpResponse<String> answer = authenticate(name, "no");
      assertEquals(400, answer.statusCode());
      assertTrue(answer.body().contains("authentication failed, invalid user ID or password"));
    }
  }

  @Test
  void aTokenEndsWithThePassword() throws Exception {
    user("eve", "old");
    String token = token("eve", "old");
    String range = "{" + key("/a/1") + "}";
    assertEquals(200, v3("kv/range", token, range).statusCode());
    v2("PUT", "users/eve", "{'user':'eve','password':'new'}");
    assertEquals(401, v3("kv/range", token, range).statusCode());
    String next = token("eve", "new");
    assertEquals(200, v3("kv/range", next, range).statusCode());
    v2("DELETE", "users/eve", "");
    assertEquals(401, v3("kv/range", next, range).statusCode());
  }

  private static void expect(int status, String told, String token, String path, String body)
      throws Exception {
    HttpResponse<String> answer = v3("auth/" + path, token, body.replace('\'', '"'));
    assertEquals(status, answer.statusCode(), answer.body());
    assertTrue(answer.body().contains(told.replace('\'', '"')), answer.body());
  }

  @Test
  void rootManagesUsersAndRolesOfBothApis() throws Exception {
    String root = token("root", "pw");
    expect(200, "header", root, "role/add", "{'name':'dev'}");
    expect(412, "role name already exists", root, "role/add", "{'name':'dev'}");
    expect(200, "header", root, "role/add", "{'name':'root'}"); // guides begin with that
    expect(200, "READWRITE", root, "role/get", "{'role':'root'}");
    String prefix = "'key':'L2Qv','range_end':'L2Qw'"; // /d/ to /d0
    String rest = "'key':'eA==','range_end':'AA=='"; // x and all keys after it
    for (String range : new String[] {prefix, rest}) {
      String perm = "{'name':'dev','perm':{'permType':'READWRITE'," + range + "}}";
      expect(200, "header", root, "role/grant", perm);
    }
    expect(200, "'perm':[{'permType':'READWRITE'," + prefix, root, "role/get", "{'role':'dev'}");
    expect(200, "header", root, "user/add", "{'name':'dan','password':'pw'}");
    expect(412, "role name not found", root, "user/grant", "{'user':'dan','role':'none'}");
    expect(200, "header", root, "user/grant", "{'user':'dan','role':'dev'}");
    expect(200, "'roles':['dev']", root, "user/get", "{'name':'dan'}");

    String dan = token("dan", "pw");
    assertEquals(200, v3("kv/put", dan, "{" + key("/d/1") + "}").statusCode());
    assertEquals(200, v3("kv/put", dan, "{" + key("y") + "}").statusCode());
    assertEquals(403, v3("kv/put", dan, "{" + key("/e") + "}").statusCode());
    expect(200, "'dev'", dan, "user/get", "{'name':'dan'}");
    expect(403, "permission denied", dan, "user/list", "{}");
    expect(403, "permission denied", dan, "user/changepw", "{'name':'dan','password':'x'}");
    String ofV2 = "{'role':'dev','permissions':{'kv':{'read':['/d/*'],'write':['/d/*']}}}";
    HttpRequest.Builder role =
        HttpRequest.newBuilder(URI.create(server.url() + "/v2/auth/roles/dev"));
    assertEquals(ofV2.replace('\'', '"') + "\n", send(role.header("Authorization", ROOT)).body());

    expect(200, "header", root, "role/revoke", "{'role':'dev'," + rest + "}");
    expect(412, "permission is not granted", root, "role/revoke", "{'role':'dev'," + rest + "}");
    assertEquals(403, v3("kv/put", dan, "{" + key("y") + "}").statusCode());
    expect(200, "header", root, "role/delete", "{'role':'dev'}");
    expect(200, "header", root, "user/get", "{'name':'dan'}");
    expect(200, "header", root, "user/delete", "{'name':'dan'}");
    expect(412, "user name not found", root, "user/get", "{'name':'dan'}");
    expect(400, "invalid auth management", root, "user/delete", "{'name':'root'}");
  }

  private static WatchRequest create(String key) {
    return new WatchRequest().createRequest(new WatchCreateRequest().key(key));
  }

  @Test
  void aWatchEndsWhenItsUserLosesTheRight() throws Exception {
    user("bob", "pw");
    try (var client = new GrpcClient(server.clientPort())) {
      client.setHeader("token", token("bob", "pw"));
      var stream = client.open(WatchService.WATCH);
      stream.send(create("/b"));
      var refused = stream.next();
      assertTrue(refused.created() && refused.canceled());
      String reason = "rpc error: code = PermissionDenied desc = etcdserver: permission denied";
      assertEquals(reason, refused.cancelReason());
      stream.send(create("/a/b"));
      assertTrue(stream.next().created());
      v2("PUT", "users/bob", "{'user':'bob','revoke':['some']}");
      String root = token("root", "pw");
      assertEquals(200, v3("kv/put", root, "{" + key("/a/b") + "}").statusCode());
      var ended = stream.next();
      assertTrue(ended.canceled());
      assertEquals(reason, ended.cancelReason());
      stream.close();
    }
  }

  private static String hashed(String name, String hash) {
    String base64 = Base64.getEncoder().encodeToString(hash.getBytes(UTF_8));
    return "{'name':'%s','hashedPassword':'%s'}".formatted(name, base64);
  }

  private static String bcrypt(BCrypt.Version version, String password) {
    return BCrypt.with(version).hashToString(4, password.toCharArray());
  }

  @Test
  void aClientMaySendTheHashOfAPassword() throws Exception {
    String root = token("root", "pw");
    expect(200, "header", root, "user/add", hashed("hal", bcrypt(Version.VERSION_2A, "first")));
    token("hal", "first");
    for (Version version : List.of(Version.VERSION_2B, Version.VERSION_2Y)) {
      expect(200, "header", root, "user/changepw", hashed("hal", bcrypt(version, "next")));
      token("hal", "next");
    }
    assertEquals(400, authenticate("hal", "first").statusCode());
  }

  @Test
  void aPasswordOverridesAHashAsInEtcd() throws Exception {
    String both =
        hashed("pat", bcrypt(Version.VERSION_2A, "hash")).replace("}", ",'password':'pw'}");
    expect(200, "header", token("root", "pw"), "user/add", both);
    token("pat", "pw");
    assertEquals(400, authenticate("pat", "hash").statusCode());
  }

  @Test
  void knowingTheHashIsNotEnoughToForgeAToken() throws Exception {
    String hash = bcrypt(Version.VERSION_2A, "pw");
    expect(200, "header", token("root", "pw"), "user/add", hashed("ida", hash));
    var user = new Caller.Known(Bytes.utf8("ida"), Bytes.utf8(hash));
    String forged =
        new SimpleTokens(Duration.ofHours(1), () -> TokenSecret.KEYLESS, () -> 0)
            .issue(user, AuthState.NONE, 0)
            .orElseThrow();
    expect(401, "invalid auth token", forged, "user/get", "{'name':'ida'}");
    expect(200, "header", token("ida", "pw"), "user/get", "{'name':'ida'}");
  }

  @Test
  void aMalformedOrCostlyHashIsRefused() throws Exception {
    String root = token("root", "pw");
    String good = bcrypt(Version.VERSION_2A, "pw");
    String refusal = "base64 of a bcrypt hash with a cost from 4 to 12";
    for (String hash :
        List.of("pw", good + "x", good.replace("$04$", "$13$"), good.replace("$04$", "$03$"))) {
      expect(400, refusal, root, "user/add", hashed("joe", hash));
    }
    expect(400, refusal, root, "user/changepw", "{'name':'ann','hashedPassword':'" + good + "'}");
    expect(412, "user name not found", root, "user/get", "{'name':'joe'}");
  }

  @Test
  void aUserWithTheOptionNoPasswordNeverGetsOne() throws Exception {
    String root = token("root", "pw");
    expect(200, "header", root, "user/add", "{'name':'machine','options':{'no_password':true}}");
    expect(200, "header", root, "user/changepw", "{'name':'machine','password':'pw'}");
    assertEquals(400, authenticate("machine", "pw").statusCode());
    expect(200, "header", root, "user/delete", "{'name':'machine'}");
    expect(200, "header", root, "user/add", "{'name':'machine'}");
    expect(200, "header", root, "user/changepw", "{'name':'machine','password':'pw'}");
    assertEquals(200, authenticate("machine", "pw").statusCode());
    expect(200, "header", root, "user/delete", "{'name':'machine'}");
  }

  private static long authRevision(String token) throws Exception {
    String status = v3("auth/status", token, "{}").body();
    return Long.parseLong(status.replaceFirst(".*\"authRevision\":\"(\\d+)\".*", "$1"));
  }

  @Test
  void rootSeesTheStatusWhoseRevisionGrowsWithEveryChange() throws Exception {
    String root = token("root", "pw");
    expect(200, "'enabled':true", root, "status", "{}");
    long before = authRevision(root);
    expect(200, "header", root, "role/add", "{'name':'counted'}");
    assertTrue(authRevision(root) > before);
    expect(403, "permission denied", token("ann", "pw"), "status", "{}");
    expect(400, "user name is empty", "", "status", "{}");
  }

  @Test
  void aTokenMayHaveTheBearerScheme() throws Exception {
    expect(200, "'some'", "Bearer " + token("ann", "pw"), "user/get", "{'name':'ann'}");
  }

  @ParameterizedTest
  @CsvSource({"defragment, 0", "downgrade, 0", "hashkv, 0", "alarm, 1", "alarm, 2"})
  void maintenanceNeedsRoot(String call, int action) throws Exception {
    String body = "{\"action\":" + action + "}";
    assertEquals(403, v3("maintenance/" + call, token("ann", "pw"), body).statusCode());
    assertEquals(400, v3("maintenance/" + call, "", body).statusCode());
  }
}
