package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.net.clients.ClientId;
import io.conclave.net.clients.ClientReport;
import io.conclave.net.grpc.AuthEnableRequest;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.AuthUserAddRequest;
import io.conclave.net.grpc.AuthUserChangePasswordRequest;
import io.conclave.net.grpc.AuthUserDeleteRequest;
import io.conclave.net.grpc.AuthUserGrantRoleRequest;
import io.conclave.net.grpc.AuthenticateRequest;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.WireConnection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two users behind one address, of whom one takes all that it can get. */
@Tag("slow")
final class NoisyClientTest {
  private static final Bytes KEY = Bytes.utf8("/a");
  private static final String WAIT = "/v2/keys/a?wait=true";
  private static final WatchRequest WATCH =
      new WatchRequest().createRequest(new WatchCreateRequest().key(KEY));

  private final List<AutoCloseable> open = new ArrayList<>();
  private TestServer server;

  private void start(String limit) throws IOException {
    server = TestServer.start("conclave.http { v3 = on, bcrypt-cost = 4 }, conclave." + limit);
    open.add(server);
    try (var admin = new GrpcClient(server.clientPort())) {
      for (String user : List.of("root", "noisy")) {
        admin.call(AuthService.USER_ADD, new AuthUserAddRequest().name(user).password("p"));
      }
      admin.call(
          AuthService.USER_GRANT_ROLE, new AuthUserGrantRoleRequest().user("noisy").role("root"));
      admin.call(AuthService.AUTH_ENABLE, new AuthEnableRequest());
    }
    server.await("no connection is left", () -> server.client().connections() == 0);
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable each : open.reversed()) {
      each.close();
    }
  }

  private GrpcClient login(String user) throws IOException {
    var client = new GrpcClient(server.clientPort());
    open.add(client);
    client.setHeader(
        "token",
        client
            .call(AuthService.AUTHENTICATE, new AuthenticateRequest().name(user).password("p"))
            .token());
    return client;
  }

  /** Sends a request on a connection that stays open, and returns its status. */
  private int get(String user, String target) throws IOException {
    WireConnection connection = WireConnection.to(server.clientPort());
    open.add(connection);
    String password = Base64.getEncoder().encodeToString(Bytes.utf8(user + ":p").toArray());
    return connection
        .request("GET", target, "Authorization: Basic " + password)
        .readHead()
        .status();
  }

  private ClientReport.Row noisy() {
    return server.clients().rows().stream()
        .filter(row -> row.id().equals(new ClientId("noisy", "127.0.0.1")))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void leakedConnectionsSpareTheOtherUserAndProbes() throws IOException {
    start("http.connections-max = 5");
    for (int i = 0; i < 5; i++) {
      assertEquals(200, get("noisy", WAIT));
    }
    assertEquals(503, get("noisy", WAIT));
    assertEquals(200, get("noisy", "/health"));
    assertEquals(200, get("root", WAIT));
    GrpcClient beyond = login("noisy");
    assertEquals(
        0, beyond.call(KvService.RANGE, new RangeRequest().key(Bytes.utf8("health"))).count());
    var read = new RangeRequest().key(KEY);
    assertEquals(
        14,
        assertThrows(GrpcClient.ErrorStatus.class, () -> beyond.call(KvService.RANGE, read))
            .code());
    assertEquals(0, login("root").call(KvService.RANGE, read).count());
    assertEquals(5, noisy().connections());
    assertEquals(2, noisy().refusals());
  }

  @Test
  void leakedWatchersSpareTheOtherUser() throws IOException {
    start("watch.watchers-max = 1");
    assertEquals(200, get("noisy", WAIT));
    assertEquals(500, get("noisy", WAIT));
    assertEquals(200, get("root", WAIT));
    assertEquals(1, noisy().watches());
    assertEquals(1, server.metric("etcd_watch_refused_total"));
  }

  @Test
  void aRefusedWatchSparesItsStreamUntilTheUserIsLockedOut() throws IOException {
    start("http.watch-bytes-max = 300");
    GrpcClient root = login("root");
    GrpcClient client = login("noisy");
    client.call(LeaseService.LEASE_GRANT, new LeaseGrantRequest().ttl(600));
    var stream = client.start(WatchService.WATCH, List.of(WATCH, WATCH), false);
    assertFalse(stream.next().canceled());
    assertTrue(stream.next().cancelReason().contains("watch-bytes-max"));
    assertFalse(root.start(WatchService.WATCH, List.of(WATCH), false).next().canceled());
    root.call(KvService.PUT, new PutRequest().key(KEY));
    assertEquals(1, stream.next().events().size());
    assertEquals(
        List.of(1L, 1L, 3L, 1L),
        List.of(noisy().watches(), noisy().leaseGrants(), noisy().requests(), noisy().refusals()));

    root.call(
        AuthService.USER_CHANGE_PASSWORD,
        new AuthUserChangePasswordRequest().name("noisy").password("new"));
    root.call(KvService.PUT, new PutRequest().key(KEY));
    assertEquals(1, stream.next().events().size(), "a new password ends no watch");

    root.call(AuthService.USER_DELETE, new AuthUserDeleteRequest().name("noisy"));
    assertTrue(stream.next().canceled());
    assertEquals(0, noisy().watches());
    client.close();
    server.await("the client holds nothing", () -> noisy().held().isEmpty());
  }
}
