package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.grpc.AuthEnableRequest;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.AuthUserAddRequest;
import io.conclave.net.grpc.AuthUserGrantRoleRequest;
import io.conclave.net.grpc.AuthenticateRequest;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.wire.GrpcClient;
import org.junit.jupiter.api.Test;

/** Tests writes and watches at a member that learns late of changed permissions. */
final class WritesTest {
  @Test
  void aTokenCountsWhereAuthenticationSeemsToBeOff() throws Exception {
    try (var server = TestServer.start("conclave.http.v3 = on");
        var client = new GrpcClient(server.clientPort())) {
      var root = new AuthUserAddRequest().name("root").password("pw");
      client.call(AuthService.USER_ADD, root);
      var role = new AuthUserGrantRoleRequest().user("root").role("root");
      client.call(AuthService.USER_GRANT_ROLE, role);
      KeySpace before = server.gateways().published().tree().get();
      client.call(AuthService.AUTH_ENABLE, new AuthEnableRequest());
      var login = new AuthenticateRequest().name("root").password("pw");
      var given = client.call(AuthService.AUTHENTICATE, login);
      client.setHeader("token", given.token());
      server.gateways().published().tree().set(before);
      var watch = client.open(WatchService.WATCH);
      var wish = new WatchCreateRequest().key("a");
      watch.send(new WatchRequest().createRequest(wish));
      assertTrue(watch.next().created());
      var answer = client.exchange(KvService.PUT, new PutRequest().key("a"));
      assertEquals("0", answer.status(), answer.text());
      assertEquals(1, watch.next().events().size());
    }
  }
}
