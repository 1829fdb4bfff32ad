package io.conclave.testkit.flags;

import static io.conclave.testkit.flags.FlaggedMember.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.json.JsonBytes;
import io.conclave.net.grpc.AlarmRequest;
import io.conclave.net.grpc.AuthDisableRequest;
import io.conclave.net.grpc.AuthEnableRequest;
import io.conclave.net.grpc.AuthRoleAddRequest;
import io.conclave.net.grpc.AuthRoleDeleteRequest;
import io.conclave.net.grpc.AuthRoleGetRequest;
import io.conclave.net.grpc.AuthRoleGrantPermissionRequest;
import io.conclave.net.grpc.AuthRoleListRequest;
import io.conclave.net.grpc.AuthRoleRevokePermissionRequest;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.AuthStatusRequest;
import io.conclave.net.grpc.AuthUserAddRequest;
import io.conclave.net.grpc.AuthUserChangePasswordRequest;
import io.conclave.net.grpc.AuthUserDeleteRequest;
import io.conclave.net.grpc.AuthUserGetRequest;
import io.conclave.net.grpc.AuthUserGrantRoleRequest;
import io.conclave.net.grpc.AuthUserListRequest;
import io.conclave.net.grpc.AuthUserRevokeRoleRequest;
import io.conclave.net.grpc.AuthenticateRequest;
import io.conclave.net.grpc.BrowseCompareRequest;
import io.conclave.net.grpc.BrowseDiffRequest;
import io.conclave.net.grpc.BrowseKeysRequest;
import io.conclave.net.grpc.BrowseLeasesRequest;
import io.conclave.net.grpc.BrowseLocksRequest;
import io.conclave.net.grpc.BrowseRevisionsRequest;
import io.conclave.net.grpc.BrowseService;
import io.conclave.net.grpc.BrowseValueRequest;
import io.conclave.net.grpc.CampaignRequest;
import io.conclave.net.grpc.ChangeListRequest;
import io.conclave.net.grpc.CleanupService;
import io.conclave.net.grpc.ClusterService;
import io.conclave.net.grpc.CompactionRequest;
import io.conclave.net.grpc.Compare;
import io.conclave.net.grpc.DefragmentRequest;
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.DowngradeRequest;
import io.conclave.net.grpc.ElectionService;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.HashKVRequest;
import io.conclave.net.grpc.HashRequest;
import io.conclave.net.grpc.HealthCheckRequest;
import io.conclave.net.grpc.HealthService;
import io.conclave.net.grpc.HistoryService;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaderKey;
import io.conclave.net.grpc.LeaderRequest;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseKeepAliveRequest;
import io.conclave.net.grpc.LeaseLeasesRequest;
import io.conclave.net.grpc.LeasePruneRequest;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.LeaseTimeToLiveRequest;
import io.conclave.net.grpc.LockRequest;
import io.conclave.net.grpc.LockService;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.MemberAddRequest;
import io.conclave.net.grpc.MemberDemoteRequest;
import io.conclave.net.grpc.MemberListRequest;
import io.conclave.net.grpc.MemberPromoteRequest;
import io.conclave.net.grpc.MemberRemoveRequest;
import io.conclave.net.grpc.MemberUpdateRequest;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.MessageJsonWriter;
import io.conclave.net.grpc.MoveLeaderRequest;
import io.conclave.net.grpc.Permission;
import io.conclave.net.grpc.ProclaimRequest;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.QuotaDeleteRequest;
import io.conclave.net.grpc.QuotaListRequest;
import io.conclave.net.grpc.QuotaService;
import io.conclave.net.grpc.QuotaSetRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.ResignRequest;
import io.conclave.net.grpc.RevisionGetRequest;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.SnapshotRequest;
import io.conclave.net.grpc.StatusRequest;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.UnlockRequest;
import io.conclave.net.grpc.UsageGetRequest;
import io.conclave.net.grpc.VotersService;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Makes every call of the three APIs as root and with false credentials, and reads its line. */
@Tag("campaign")
@Timeout(600)
final class EveryCallLoggedTest {
  private static final String SECRET = "s3cret";
  private static final long LEASE = 0xabc;

  /** These calls need no credentials, so only a malformed request is rejected. */
  private static final Set<Rpc<?, ?>> OPEN_CALLS = Set.of(HealthService.CHECK, HealthService.WATCH);

  @TempDir private Path home;
  private final Set<String> covered = new TreeSet<>();
  private ProcessCluster cluster;
  private AccessLines log;
  private GrpcClient root;
  private GrpcClient stranger;
  private String token = "";
  private int port;

  private void start(String... more) throws Exception {
    cluster = ProcessCluster.prepare(LaunchCommand.member(), 1, home);
    List<String> flags = new ArrayList<>(List.of(more));
    flags.addAll(List.of("--access-log=" + home.resolve("access"), "--bcrypt-cost=4"));
    cluster.form(flags.toArray(String[]::new));
    log = new AccessLines(home.resolve("access"));
    port = cluster.member(1).clientUrl().getPort();
    root = new GrpcClient(port);
    stranger = new GrpcClient(port);
    stranger.setHeader("token", SECRET + ".1");
    root.call(AuthService.USER_ADD, new AuthUserAddRequest().name("root").password(SECRET));
    root.call(
        AuthService.USER_GRANT_ROLE, new AuthUserGrantRoleRequest().user("root").role("root"));
    root.call(AuthService.AUTH_ENABLE, new AuthEnableRequest());
    token =
        root.call(AuthService.AUTHENTICATE, new AuthenticateRequest().name("root").password(SECRET))
            .token();
    root.setHeader("token", token);
    log.skipThrough(AuthService.AUTHENTICATE.path());
  }

  @AfterEach
  void stop() throws IOException {
    root.close();
    stranger.close();
    cluster.close();
    String text = Files.readString(home.resolve("access"));
    assertFalse(text.contains(SECRET) || text.contains(token), "the log has a secret");
  }

  /** Makes a call that is refused over gRPC and at the gateway, and then one that succeeds. */
  private <Q extends Message, R extends Message> R call(Rpc<Q, R> method, Q request, String... keys)
      throws Exception {
    refuse(method, request);
    GrpcStream<R> call = root.start(method, List.of(request), !method.clientStreams());
    R response = call.next();
    call.close();
    JsonNode line = log.next(method.path(), "ok");
    assertEquals(List.of(keys), AccessLines.keys(line), line::toString);
    assertEquals(
        method.equals(AuthService.AUTH_DISABLE) ? line.path("user").asString() : "root",
        line.path("user").asString());
    return response;
  }

  private void refuse(Rpc<?, ?> method, Message request) throws Exception {
    covered.add(method.path());
    stranger.setHeader("grpc-timeout", OPEN_CALLS.contains(method) ? "never" : "");
    GrpcStream<?> call = stranger.start(method, List.of(request), !method.clientStreams());
    log.next(method.path(), OPEN_CALLS.contains(method) ? "failed" : "refused");
    call.close();
    if (!method.gatewayPaths().isEmpty()) {
      var json = new JsonBytes(256);
      MessageJsonWriter.write(json, request);
      String path = "/v3/" + method.gatewayPaths().getFirst();
      http("POST", path, SECRET + ".1", json.drain().utf8());
      log.next(method.path(), "refused");
    }
  }

  /** Returns the status, without waiting for the end of a stream. */
  private int http(String method, String path, String credentials, String body) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .header("Authorization", credentials)
            .header(
                "Content-Type",
                body.startsWith("{") ? "application/json" : "application/x-www-form-urlencoded")
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    try {
      return client.send(request.build(), HttpResponse.BodyHandlers.ofInputStream()).statusCode();
    } finally {
      client.shutdownNow();
    }
  }

  @Test
  void eachCallOfV3LeavesOneLine() throws Exception {
    start("--conventions=etcd3", "--enable-v2");
    keysAndHistory();
    leasesAndLocks();
    maintenance();
    members();
    users();
    assertEquals(new TreeSet<>(EtcdApi.grpcCalls().keySet()), covered);
  }

  private void keysAndHistory() throws Exception {
    var put = new PutRequest().key("/a/1").value(SECRET);
    long revision = call(KvService.PUT, put, "put /a/1").headerOrEmpty().revision();
    assertEquals(revision, log.all().getLast().path("revision").asLong());
    var range = new RangeRequest().key("/a/").rangeEnd("/a0");
    call(KvService.RANGE, range, "get /a/../a0");
    call(KvService.RANGE_STREAM, range, "get /a/../a0");
    var delete = new DeleteRangeRequest().key("/b");
    call(KvService.DELETE_RANGE, delete, "delete /b");
    var nested = new TxnRequest().failure(List.of(new RequestOp().requestDeleteRange(delete)));
    var txn =
        new TxnRequest()
            .compare(List.of(new Compare().key("/c").value(SECRET)))
            .success(List.of(new RequestOp().requestPut(put), new RequestOp().requestTxn(nested)))
            .failure(List.of(new RequestOp().requestRange(range)));
    call(KvService.TXN, txn, "compare /c", "put /a/1", "delete /b", "get /a/../a0");
    assertEquals("success.failure", log.all().getLast().at("/keys/2/branch").asString());
    var watch = new WatchRequest().createRequest(new WatchCreateRequest().key("/w"));
    call(WatchService.WATCH, watch, "watch /w");
    call(HistoryService.CHANGE_LIST, new ChangeListRequest().key("/a/1").values(true), "get /a/1");
    call(HistoryService.REVISION_GET, new RevisionGetRequest().time(Long.MAX_VALUE / 2));
    call(HistoryService.USAGE_GET, new UsageGetRequest().prefix("/a/"), "list /a/../a0");
    call(BrowseService.BROWSE_KEYS, new BrowseKeysRequest().prefix("/a/"), "get /a/../a0");
    call(BrowseService.BROWSE_LEASES, new BrowseLeasesRequest(), "list \0..\0");
    call(BrowseService.BROWSE_LOCKS, new BrowseLocksRequest(), "get \0..\0");
    call(
        BrowseService.BROWSE_REVISIONS,
        new BrowseRevisionsRequest().prefix("/a/"),
        "list /a/../a0");
    call(BrowseService.BROWSE_VALUE, new BrowseValueRequest().key("/a/1"), "get /a/1");
    call(
        BrowseService.BROWSE_DIFF,
        new BrowseDiffRequest().key("/a/1").revision(revision),
        "get /a/1");
    call(BrowseService.BROWSE_COMPARE, new BrowseCompareRequest().before(SECRET));
    call(KvService.COMPACT, new CompactionRequest().revision(revision));
    var tooOld = new WatchCreateRequest().key("/w").startRevision(1);
    GrpcStream<?> canceled =
        root.start(WatchService.WATCH, List.of(new WatchRequest().createRequest(tooOld)), false);
    log.next(WatchService.WATCH.path(), "failed");
    canceled.close();
    call(
        QuotaService.QUOTA_SET,
        new QuotaSetRequest().prefix("/a/").limitBytes(1),
        "quota /a/../a0");
    root.exchange(KvService.PUT, new PutRequest().key("/a/2"));
    log.next(KvService.PUT.path(), "refused");
    call(QuotaService.QUOTA_LIST, new QuotaListRequest());
    call(QuotaService.QUOTA_DELETE, new QuotaDeleteRequest().prefix("/a/"), "quota /a/../a0");
  }

  private void leasesAndLocks() throws Exception {
    call(LeaseService.LEASE_GRANT, new LeaseGrantRequest().id(LEASE).ttl(600));
    assertEquals("0000000000000abc", log.all().getLast().path("id").asString());
    Bytes held =
        call(LockService.LOCK, new LockRequest().name("/l").lease(LEASE), "put /l/../l0").key();
    call(LeaseService.LEASE_KEEP_ALIVE, new LeaseKeepAliveRequest().id(LEASE));
    call(LeaseService.LEASE_TIME_TO_LIVE, new LeaseTimeToLiveRequest().id(LEASE));
    call(LeaseService.LEASE_LEASES, new LeaseLeasesRequest());
    call(LockService.UNLOCK, new UnlockRequest().key(held), "delete /l/abc");
    var campaign = new CampaignRequest().name("/e").lease(LEASE).value(SECRET);
    LeaderKey leader = call(ElectionService.CAMPAIGN, campaign, "put /e/../e0").leaderOrEmpty();
    call(
        ElectionService.PROCLAIM, new ProclaimRequest().leader(leader).value(SECRET), "put /e/abc");
    call(ElectionService.LEADER, new LeaderRequest().name("/e"), "get /e/../e0");
    call(ElectionService.OBSERVE, new LeaderRequest().name("/e"), "get /e/../e0");
    call(ElectionService.RESIGN, new ResignRequest().leader(leader), "delete /e/abc");
    call(KvService.PUT, new PutRequest().key("/leased").lease(LEASE), "put /leased");
    call(CleanupService.LEASE_PRUNE, new LeasePruneRequest());
    call(
        LeaseService.LEASE_REVOKE, new LeaseRevokeRequest().id(LEASE), "revoke /leased../leased\0");
  }

  private void maintenance() throws Exception {
    call(HealthService.CHECK, new HealthCheckRequest());
    call(HealthService.WATCH, new HealthCheckRequest());
    call(MaintenanceService.ALARM, new AlarmRequest());
    long leader = call(MaintenanceService.STATUS, new StatusRequest()).leader();
    call(MaintenanceService.DEFRAGMENT, new DefragmentRequest());
    call(MaintenanceService.HASH, new HashRequest());
    call(MaintenanceService.HASH_KV, new HashKVRequest());
    call(MaintenanceService.MOVE_LEADER, new MoveLeaderRequest().targetId(leader));
    call(MaintenanceService.SNAPSHOT, new SnapshotRequest(), "get \0..\0");
    // No downgrade succeeds.
    refuse(MaintenanceService.DOWNGRADE, new DowngradeRequest());
    root.exchange(MaintenanceService.DOWNGRADE, new DowngradeRequest());
    log.next(MaintenanceService.DOWNGRADE.path(), "failed");
  }

  private void members() throws Exception {
    call(ClusterService.MEMBER_LIST, new MemberListRequest());
    MemberProcess second = cluster.prepareOneMore();
    List<String> urls = List.of(second.peerUrl().toString());
    var add = new MemberAddRequest().peerUrls(urls).isLearner(true);
    long id = call(ClusterService.MEMBER_ADD, add).memberOrEmpty().id();
    call(ClusterService.MEMBER_UPDATE, new MemberUpdateRequest().id(id).peerUrls(urls));
    cluster.join(second, List.of(cluster.member(1)));
    repeat(ClusterService.MEMBER_PROMOTE, new MemberPromoteRequest().id(id));
    repeat(VotersService.MEMBER_DEMOTE, new MemberDemoteRequest().id(id));
    repeat(ClusterService.MEMBER_REMOVE, new MemberRemoveRequest().id(id));
  }

  /** Makes a call that fails until the cluster is ready for it. */
  private <Q extends Message> void repeat(Rpc<Q, ?> method, Q request) throws Exception {
    refuse(method, request);
    await(
        method.name(),
        () -> {
          boolean isDone = root.exchange(method, request).status().equals("0");
          log.next(method.path(), isDone ? "ok" : "failed");
          return isDone;
        });
  }

  private void users() throws Exception {
    call(AuthService.AUTH_STATUS, new AuthStatusRequest());
    call(AuthService.AUTH_ENABLE, new AuthEnableRequest());
    call(AuthService.USER_ADD, new AuthUserAddRequest().name("u").password(SECRET));
    assertEquals("u", log.all().getLast().path("name").asString());
    call(
        AuthService.USER_CHANGE_PASSWORD,
        new AuthUserChangePasswordRequest().name("u").password(SECRET));
    refuse(AuthService.AUTHENTICATE, new AuthenticateRequest().name("u").password(SECRET + "!"));
    assertEquals("u", log.all().getLast().path("name").asString());
    root.call(AuthService.AUTHENTICATE, new AuthenticateRequest().name("u").password(SECRET));
    log.next(AuthService.AUTHENTICATE.path(), "ok");
    call(AuthService.USER_GET, new AuthUserGetRequest().name("u"));
    call(AuthService.USER_LIST, new AuthUserListRequest());
    call(AuthService.ROLE_ADD, new AuthRoleAddRequest().name("r"));
    call(AuthService.ROLE_GET, new AuthRoleGetRequest().role("r"));
    call(AuthService.ROLE_LIST, new AuthRoleListRequest());
    var grant = new AuthRoleGrantPermissionRequest().name("r").perm(new Permission().key("/p"));
    call(AuthService.ROLE_GRANT_PERMISSION, grant, "permission /p");
    call(AuthService.USER_GRANT_ROLE, new AuthUserGrantRoleRequest().user("u").role("r"));
    call(AuthService.USER_REVOKE_ROLE, new AuthUserRevokeRoleRequest().name("u").role("r"));
    call(
        AuthService.ROLE_REVOKE_PERMISSION,
        new AuthRoleRevokePermissionRequest().role("r").key("/p"),
        "permission /p");
    call(AuthService.ROLE_DELETE, new AuthRoleDeleteRequest().role("r"));
    call(AuthService.USER_DELETE, new AuthUserDeleteRequest().name("u"));
    call(AuthService.AUTH_DISABLE, new AuthDisableRequest());
  }

  private static String basic(String password) {
    return "Basic " + Base64.getEncoder().encodeToString(("root:" + password).getBytes(UTF_8));
  }

  /** Makes a request of v1 or v2 with a wrong password, and then with the right one. */
  private void request(String call, String rest, String body, String... keys) throws Exception {
    String[] words = call.split(" ", -1);
    assertEquals(401, http(words[0], words[1] + rest, basic(SECRET + "!"), body), call);
    assertEquals("root", log.next(call, "refused").path("name").asString());
    assertTrue(http(words[0], words[1] + rest, basic(SECRET), body) < 300, call);
    JsonNode line = log.next(call, "ok");
    assertEquals("root", line.path("user").asString());
    assertEquals(List.of(keys), AccessLines.keys(line));
  }

  @Test
  void eachRequestOfV1AndV2LeavesOneLine() throws Exception {
    start();
    String value = "value=" + SECRET;
    request("PUT /v2/keys", "/d/a?" + value, "", "put /d/a");
    long index = log.all().getLast().path("revision").asLong();
    request("POST /v2/keys", "/d", value, "put /d/%020d".formatted(index + 1));
    request("GET /v2/keys", "/d/a?quorum=true", "", "get /d/a");
    request("HEAD /v2/keys", "/d/a", "", "get /d/a");
    request("GET /v2/keys", "/d", "", "get /d", "get /d/../d0");
    request("GET /v2/keys", "/d?wait=true&recursive=true", "", "watch /d", "watch /d/../d0");
    http("PUT", "/v2/keys/d/a?prevValue=other", basic(SECRET), value);
    assertEquals("Compare failed", log.next("PUT /v2/keys", "failed").path("error").asString());
    request("POST /v1/keys", "/d/b", value, "put /d/b");
    request("PUT /v1/keys", "/d/b", value, "put /d/b");
    request("GET /v1/keys", "/d/b", "", "get /d/b");
    request("GET /v1/get", "/", "", "get /..0");
    request("POST /v1/watch", "/d", "index=" + index, "watch /d", "watch /d/../d0");
    request("DELETE /v1/keys", "/d/b", "", "delete /d/b");
    request("DELETE /v2/keys", "/d?recursive=true", "", "delete /d", "delete /d/../d0");
    request("GET /v2/backup", "", "", "get \0..\0");
    request("PUT /v2/auth/roles/r", "", "{\"role\":\"r\"}");
    request("PUT /v2/auth/users/u", "", "{\"user\":\"u\",\"password\":\"" + SECRET + "\"}");
    for (String path : List.of("users", "roles", "users/u", "roles/r")) {
      request("GET /v2/auth/" + path, "", "");
    }
    request("DELETE /v2/auth/users/u", "", "");
    request("DELETE /v2/auth/roles/r", "", "");
    long id = root.call(MaintenanceService.STATUS, new StatusRequest()).leader();
    log.next(MaintenanceService.STATUS.path(), "ok");
    String urls = "{\"peerURLs\":[\"" + cluster.member(1).peerUrl() + "\"]}";
    request("PUT /v2/members/" + Long.toHexString(id), "", urls);
    for (String path :
        List.of(
            "/v2/members",
            "/v2/auth/enable",
            "/v2/stats/store",
            "/v2/stats/leader",
            "/v2/machines",
            "/v1/machines",
            "/v1/leader")) {
      http("GET", path, basic(SECRET), "");
      log.next("GET " + path, "ok");
    }
    http("POST", "/v3/kv/range", token, "{\"key\":\"YQ==\"}");
    assertEquals("root", log.next(KvService.RANGE.path(), "ok").path("user").asString());
    http("POST", "/v3/kv/put", token, "{\"value\":" + SECRET);
    log.next("POST /v3/kv/put", "failed");
    request("DELETE /v2/auth/enable", "", "");
  }
}
