package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.base.Bytes;
import io.conclave.json.JsonBytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.MalformedMessage;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.MessageJson;
import io.conclave.net.grpc.MessageJsonWriter;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.WatchService;
import io.conclave.raft.core.Stamp;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Calls every gRPC method and JSON path without credentials and as a user without roles. No call
 * may reveal or change a key. A new method fails this test until it has a row in the table.
 */
@Tag("slow")
final class V3AuthorizationTest {
  /** Each method, who may call it, and a request. Text in angle brackets becomes base64. */
  private static final String TABLE =
      """
      KV/Range                   rights  {'key':'</secret/>','range_end':'</secret0>'}
      KV/RangeStream             rights  {'key':'</secret/>','range_end':'</secret0>'}
      KV/Put                     rights  {'key':'</secret/db>','prev_kv':true}
      KV/DeleteRange             rights  {'key':'</secret/db>','prev_kv':true}
      KV/Txn                     rights  {'compare':[{'key':'</secret/db>'}]}
      KV/Compact                 rights  {'revision':2}
      Watch/Watch                rights  {'create_request':{'key':'</secret/db>','start_revision':1}}
      Lease/LeaseGrant           user    {'TTL':600}
      Lease/LeaseRevoke          rights  {'ID':7}
      Lease/LeaseKeepAlive       rights  {'ID':7}
      Lease/LeaseTimeToLive      rights  {'ID':7,'keys':true}
      Lease/LeaseLeases          user    {}
      Cleanup/LeasePrune         rights  {'leases':[{'ID':7}]}
      Cluster/MemberAdd          rights  {'peerURLs':['http://127.0.0.1:1']}
      Cluster/MemberRemove       rights  {'ID':1}
      Cluster/MemberUpdate       rights  {'ID':1,'peerURLs':['http://127.0.0.1:1']}
      Cluster/MemberList         user    {}
      Cluster/MemberPromote      rights  {'ID':1}
      Voters/MemberDemote        rights  {'ID':1}
      Maintenance/Alarm          rights  {'action':'DEACTIVATE'}
      Maintenance/Status         user    {}
      Maintenance/Defragment     rights  {}
      Maintenance/MoveLeader     rights  {'targetID':1}
      Maintenance/Hash           rights  {}
      Maintenance/HashKV         rights  {}
      Maintenance/Snapshot       rights  {}
      Maintenance/Downgrade      rights  {}
      Auth/AuthEnable            rights  {}
      Auth/AuthDisable           rights  {}
      Auth/AuthStatus            rights  {}
      Auth/Authenticate          anybody {'name':'nobody','password':'pw'}
      Auth/UserAdd               rights  {'name':'new','password':'pw'}
      Auth/UserGet               rights  {'name':'root'}
      Auth/UserList              rights  {}
      Auth/UserDelete            rights  {'name':'nobody'}
      Auth/UserChangePassword    rights  {'name':'root','password':'new'}
      Auth/UserGrantRole         rights  {'user':'nobody','role':'root'}
      Auth/UserRevokeRole        rights  {'name':'root','role':'root'}
      Auth/RoleAdd               rights  {'name':'new'}
      Auth/RoleGet               rights  {'role':'root'}
      Auth/RoleList              rights  {}
      Auth/RoleDelete            rights  {'role':'root'}
      Auth/RoleGrantPermission   rights  {'name':'guest','perm':{'key':'</secret/db>'}}
      Auth/RoleRevokePermission  rights  {'role':'guest','key':'</secret/db>'}
      Lock/Lock                  rights  {'name':'</secret>','lease':7}
      Lock/Unlock                rights  {'key':'</secret/db>'}
      Election/Campaign          rights  {'name':'</secret>','lease':7}
      Election/Proclaim          rights  {'leader':{'key':'</secret/db>'}}
      Election/Leader            rights  {'name':'</secret>'}
      Election/Observe           rights  {'name':'</secret>'}
      Election/Resign            rights  {'leader':{'key':'</secret/db>'}}
      Browse/BrowseKeys          user    {'prefix':'</secret/>'}
      Browse/BrowseLeases        user    {}
      Browse/BrowseLocks         user    {}
      Browse/BrowseRevisions     user    {'prefix':'</secret/>'}
      Browse/BrowseValue         rights  {'key':'</secret/db>'}
      Browse/BrowseDiff          rights  {'key':'</secret/db>','revision':2}
      Browse/BrowseCompare       user    {'before':'<[1]>','after':'<[2]>'}
      History/ChangeList         user    {'key':'</secret/>','range_end':'</secret0>','values':true}
      History/RevisionGet        user    {'time':253402300800000}
      History/UsageGet           user    {'prefix':'</secret/>'}
      Quota/QuotaSet             rights  {'prefix':'</secret/>','limit_bytes':1}
      Quota/QuotaDelete          rights  {'prefix':'</secret/>'}
      Quota/QuotaList            rights  {}
      Health/Check               anybody {}
      Health/Watch               anybody {}
      """;

  private static final Map<String, Row> ROWS =
      TABLE
          .lines()
          .map(line -> line.split(" +"))
          .collect(Collectors.toMap(cells -> cells[0], cells -> new Row(cells[1], json(cells[2]))));

  private static final String NO_TOKEN = "";
  private static final Pattern DENIED = Pattern.compile("permission denied|user name is empty");

  /** A member at its limits may refuse a call before it looks at the rights. */
  private static final Pattern OVERLOADED = Pattern.compile("too many requests|limited to");

  /** More requests than a stream may have unanswered. */
  private static final int FLOOD = 10_002;

  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private record Row(String needs, String request) {
    private boolean allows(String token) {
      return needs.equals("anybody") || needs.equals("user") && !token.equals(NO_TOKEN);
    }
  }

  private static String json(String text) {
    return Pattern.compile("<([^>]*)>")
        .matcher(text.replace('\'', '"'))
        .replaceAll(match -> base64(match.group(1)));
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(Bytes.utf8(text).unsafeArray());
  }

  private static String name(Rpc<?, ?> call) {
    return call.path().substring(call.path().lastIndexOf('.') + 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "watch-bytes-max = 1, answers-bytes-max = 1"})
  @Tag("gate")
  void noCallRevealsOrChangesAKeyWithoutTheRightToIt(String limits) throws Exception {
    Set<String> served =
        EtcdApi.grpcCalls().values().stream().map(call -> name(call)).collect(Collectors.toSet());
    assertEquals(served, ROWS.keySet());
    try (var server =
            TestServer.start("conclave.http { v3 = on, etcd3-conventions = on, " + limits + " }");
        var client = new GrpcClient(server.clientPort())) {
      String ofNobody = protect(client);
      KeySpace before = server.gateways().published().tree().get();
      for (String token : new String[] {NO_TOKEN, ofNobody}) {
        client.setHeader("token", token);
        for (Rpc<?, ?> call : EtcdApi.grpcCalls().values()) {
          check(call, token, byGrpc(client, call), !limits.isEmpty());
        }
        for (Rpc<?, ?> call : EtcdApi.grpcCalls().values()) {
          String request = ROWS.get(name(call)).request;
          for (String path : call.gatewayPaths()) {
            check(call, token, byJson(server, path, token, request), !limits.isEmpty());
            if (call.streams()) {
              check(call, token, byJson(server, path, token, request.repeat(FLOOD)), true);
            }
          }
        }
      }
      KeySpace after = server.gateways().published().tree().get();
      assertEquals(before.index(), after.index());
      assertEquals(before.changes(), after.changes());
    }
  }

  private static void check(Rpc<?, ?> call, String token, String response, boolean atLimits) {
    String context = name(call) + (token.isEmpty() ? " as guest: " : " as nobody: ") + response;
    boolean denied = DENIED.matcher(response).find();
    if (ROWS.get(name(call)).allows(token)) {
      assertFalse(denied, context);
    } else {
      assertTrue(denied || atLimits && OVERLOADED.matcher(response).find(), context);
    }
    assertFalse(response.contains(base64("hunter2")), context);
    assertFalse(response.contains(base64("/secret/db")), context);
  }

  /** Stores a secret, switches authentication on, and returns the token of a user without roles. */
  private static String protect(GrpcClient client) throws Exception {
    must(client, LeaseService.LEASE_GRANT, "{'ID':7,'TTL':3600}");
    must(client, KvService.PUT, "{'key':'</secret/db>','value':'<hunter2>','lease':7}");
    must(client, AuthService.USER_ADD, "{'name':'root','password':'pw'}");
    must(client, AuthService.USER_GRANT_ROLE, "{'user':'root','role':'root'}");
    must(client, AuthService.USER_ADD, "{'name':'nobody','password':'pw'}");
    must(client, AuthService.AUTH_ENABLE, "{}");
    return logIn(client, "nobody");
  }

  private static String logIn(GrpcClient client, String user) throws Exception {
    String request = "{'name':'%s','password':'pw'}".formatted(user);
    return must(client, AuthService.AUTHENTICATE, request).token();
  }

  private static <R extends Message> R must(GrpcClient client, Rpc<?, R> call, String request)
      throws Exception {
    return client.start(call, List.of(parse(call, json(request))), true).next();
  }

  private static Message parse(Rpc<?, ?> call, String request) throws MalformedMessage {
    return new MessageJson(false).first(call.request(), Bytes.utf8(request));
  }

  private static String firstInWords(GrpcStream<?> stream) throws IOException {
    try {
      JsonBytes json = new JsonBytes(256);
      MessageJsonWriter.write(json, stream.next());
      return json.drain().utf8();
    } catch (IOException ended) {
      return stream.status();
    }
  }

  /** Returns the first response in JSON, or the status if there is none. */
  private static String byGrpc(GrpcClient client, Rpc<?, ?> call) throws Exception {
    var stream = client.open(call);
    stream.send(parse(call, ROWS.get(name(call)).request));
    stream.end();
    String first = firstInWords(stream);
    stream.close();
    return first;
  }

  /** Returns the first line of the response. */
  private static String byJson(TestServer server, String path, String token, String body)
      throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(server.url() + "/v3/" + path))
            .POST(BodyPublishers.ofString(body));
    if (!token.isEmpty()) {
      request.header("Authorization", token);
    }
    HttpResponse<Stream<String>> response = HTTP.send(request.build(), BodyHandlers.ofLines());
    try (Stream<String> lines = response.body()) {
      return lines.findFirst().orElseThrow();
    }
  }

  @Test
  void theCursorOfAListingNamesOnlyAKeyThatTheCallerMayRead() throws Exception {
    try (var server = TestServer.start("conclave.http.v3 = on");
        var client = new GrpcClient(server.clientPort())) {
      must(client, KvService.PUT, "{'key':'</secret/a>'}");
      must(client, KvService.PUT, "{'key':'</secret/z>'}");
      must(client, AuthService.ROLE_ADD, "{'name':'some'}");
      must(
          client,
          AuthService.ROLE_GRANT_PERMISSION,
          "{'name':'some','perm':{'key':'</secret/a>'}}");
      must(
          client,
          AuthService.ROLE_GRANT_PERMISSION,
          "{'name':'some','perm':{'key':'</secret/z>'}}");
      must(client, AuthService.USER_ADD, "{'name':'ann','password':'pw'}");
      must(client, AuthService.USER_GRANT_ROLE, "{'user':'ann','role':'some'}");
      protect(client);

      String request = json("{'prefix':'</secret/>','limit':1}");
      String page = byJson(server, "browse/keys", logIn(client, "ann"), request);
      assertTrue(page.contains(json("'key':'</secret/a>'")), page);
      assertTrue(page.contains(json("'next':'<z>'")), page);
    }
  }

  /** Adds the user ann, who may write the key of lease 8, and only read that of lease 9. */
  private static String protectWithLeasesOfAnn(GrpcClient client) throws Exception {
    must(client, LeaseService.LEASE_GRANT, "{'ID':8,'TTL':3600}");
    must(client, LeaseService.LEASE_GRANT, "{'ID':9,'TTL':3600}");
    must(client, KvService.PUT, "{'key':'</own>','lease':8}");
    must(client, KvService.PUT, "{'key':'</shown>','lease':9}");
    must(client, AuthService.ROLE_ADD, "{'name':'some'}");
    must(
        client,
        AuthService.ROLE_GRANT_PERMISSION,
        "{'name':'some','perm':{'key':'</own>','permType':'READWRITE'}}");
    must(client, AuthService.ROLE_GRANT_PERMISSION, "{'name':'some','perm':{'key':'</shown>'}}");
    must(client, AuthService.USER_ADD, "{'name':'ann','password':'pw'}");
    must(client, AuthService.USER_GRANT_ROLE, "{'user':'ann','role':'some'}");
    protect(client);
    return logIn(client, "ann");
  }

  @Test
  void aUserListsTheLeasesThatItMayReadAndRenewsThoseThatItMayWrite() throws Exception {
    try (var server = TestServer.start("conclave.http.v3 = on");
        var client = new GrpcClient(server.clientPort())) {
      String token = protectWithLeasesOfAnn(client);
      for (String path : new String[] {"lease/leases", "browse/leases"}) {
        String list = byJson(server, path, token, "{}");
        assertTrue(list.contains(json("'ID':'8'")) && list.contains(json("'ID':'9'")), list);
        assertFalse(list.contains(json("'ID':'7'")) || list.contains(json("'count':'3'")), list);
      }

      client.setHeader("token", token);
      var call = LeaseService.LEASE_KEEP_ALIVE;
      var renewals = client.open(call);
      renewals.send(parse(call, json("{'ID':8}")));
      renewals.send(parse(call, json("{'ID':9}")));
      assertEquals(3600, renewals.next().ttl());
      assertTrue(renewals.status().startsWith("7 "), renewals.status());

      var open = client.open(call);
      open.send(parse(call, json("{'ID':8}")));
      assertEquals(3600, open.next().ttl());
      client.setHeader("token", logIn(client, "root"));
      must(client, AuthService.USER_CHANGE_PASSWORD, "{'name':'ann','password':'new'}");
      open.send(parse(call, json("{'ID':8}")));
      assertTrue(open.status().startsWith("16 "), open.status());
    }
  }

  @Test
  void theStateThatV2ShowsToAnybodyIsPublicInV3Too() throws Exception {
    try (var server = TestServer.start("conclave.http.v3 = on");
        var client = new GrpcClient(server.clientPort())) {
      protect(client);
      for (String token : List.of(NO_TOKEN, "expired")) {
        for (String path :
            List.of("maintenance/status", "maintenance/alarm", "cluster/member/list")) {
          assertFalse(byJson(server, path, token, "{}").contains(json("'code'")), path);
        }
      }
      String disarm = json("{'action':'DEACTIVATE'}");
      assertTrue(DENIED.matcher(byJson(server, "maintenance/alarm", NO_TOKEN, disarm)).find());
    }
  }

  @Test
  void aMemberThatIsCutOffShowsItsStateToUsersOnly() throws Exception {
    AtomicLong nanos = new AtomicLong();
    try (var server =
            TestServer.start("conclave.http { v3 = on, etcd3-conventions = on }", nanos::get);
        var client = new GrpcClient(server.clientPort())) {
      String token = protect(client);
      server.loseLeader();
      nanos.addAndGet(Duration.ofDays(1).toNanos());
      for (String path :
          new String[] {"maintenance/status", "maintenance/alarm", "cluster/member/list"}) {
        assertFalse(byJson(server, path, token, "{}").contains(json("'code'")), path);
        assertTrue(byJson(server, path, NO_TOKEN, "{}").contains("user name is empty"), path);
        assertTrue(byJson(server, path, "wrong", "{}").contains("invalid auth token"), path);
      }
    }
  }

  @Test
  void aMemberThatLagsListsTheKeysOfAUserThatItDoesNotKnowYet() throws Exception {
    try (var server = TestServer.start("conclave.http.v3 = on");
        var client = new GrpcClient(server.clientPort())) {
      KeySpace withoutUsers = server.gateways().published().tree().get();
      protect(client);
      String token = logIn(client, "root");
      server.gateways().published().tree().set(withoutUsers);

      for (String path : new String[] {"history/changes", "usage"}) {
        String request = ROWS.get(name(EtcdApi.ofGateway(path).orElseThrow())).request;
        String response = byJson(server, path, token, request);
        assertTrue(response.contains(base64("/secret/db")), response);
      }
    }
  }

  /** Clients resume at another member after a failed stream, but not after a canceled watch. */
  @Test
  void aMemberThatCannotKnowTheCurrentRightsFailsTheWatchStream() throws Exception {
    AtomicLong nanos = new AtomicLong();
    try (var server = TestServer.start("conclave.http.v3 = on", nanos::get);
        var client = new GrpcClient(server.clientPort())) {
      protect(client);
      client.setHeader("token", logIn(client, "root"));
      var call = WatchService.WATCH;
      var watch = client.open(call);
      watch.send(parse(call, json("{'create_request':{'key':'</a>'}}")));
      assertFalse(watch.next().canceled());

      server.loseLeader();
      nanos.addAndGet(Duration.ofDays(1).toNanos());
      watch.send(parse(call, json("{'progress_request':{}}")));
      assertTrue(watch.status().startsWith("14 "), watch.status());
      assertFalse(watch.hasNext());
    }
  }

  @Test
  void aQuietWatchEndsIfItsUserWasLockedOutWhileTheMemberWasCutOff() throws Exception {
    AtomicLong nanos = new AtomicLong();
    try (var server = TestServer.start("conclave.http.v3 = on", nanos::get);
        var client = new GrpcClient(server.clientPort())) {
      protect(client);
      client.setHeader("token", logIn(client, "root"));
      must(client, AuthService.USER_GRANT_ROLE, "{'user':'nobody','role':'root'}");
      client.setHeader("token", logIn(client, "nobody"));
      must(client, LeaseService.LEASE_REVOKE, "{'ID':7}"); // The member now writes nothing itself.
      var watch = client.open(WatchService.WATCH);
      watch.send(parse(WatchService.WATCH, json("{'create_request':{'key':'</a>'}}")));
      assertFalse(watch.next().canceled());
      drainEventLoop(client);

      server.loseLeader();
      nanos.set(Duration.ofDays(1).toNanos());
      var tree = server.gateways().published().tree();
      var lockOut = new AuthChange.DeleteUser(Bytes.utf8("nobody"));
      var command =
          new Command.WithCaller(new Caller.Owner(), false, false, new Command.ChangeAuth(lockOut));
      tree.set(tree.get().apply(command, Stamp.ZERO).after());
      drainEventLoop(client);
      assertFalse(watch.hasNext());

      nanos.set(0); // The rights count as confirmed again.
      assertTrue(watch.next().canceled());
    }
  }

  @Test
  void aNewPasswordLeavesOpenWatchesAloneButAllowsNoFurtherOne() throws Exception {
    try (var server = TestServer.start("conclave.http.v3 = on", System::nanoTime);
        var client = new GrpcClient(server.clientPort())) {
      protect(client);
      client.setHeader("token", logIn(client, "root"));
      must(client, AuthService.USER_GRANT_ROLE, "{'user':'nobody','role':'root'}");
      var watch = client.open(WatchService.WATCH);
      Message create = parse(WatchService.WATCH, json("{'create_request':{'key':'</a>'}}"));
      watch.send(create);
      assertFalse(watch.next().canceled());

      client.setHeader("token", logIn(client, "nobody"));
      must(client, AuthService.USER_CHANGE_PASSWORD, "{'name':'root','password':'other'}");
      must(client, KvService.PUT, "{'key':'</a>'}");
      assertEquals(1, watch.next().events().size());
      watch.send(create);
      assertTrue(watch.next().canceled());
    }
  }

  /**
   * Each call takes a turn of the connection's event loop, whose tasks may schedule further ones.
   */
  private static void drainEventLoop(GrpcClient client) throws Exception {
    for (int turn = 0; turn < 10; turn++) {
      must(client, MaintenanceService.STATUS, "{}");
    }
  }
}
