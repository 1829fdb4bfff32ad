package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.GrpcClient;
import io.conclave.net.grpc.GrpcClient.ReceivedResponse;
import io.conclave.net.grpc.GrpcStream;
import io.conclave.net.grpc.Message;
import org.junit.jupiter.api.Test;

/** Tests writes and watches at a member that learns late of changed permissions. */
final class WritesTest {
  private static ReceivedResponse auth(GrpcClient client, String call, Message request)
      throws Exception {
    ReceivedResponse answer = client.call("/etcdserverpb.Auth/" + call, request);
    assertEquals("0", answer.status(), answer.text());
    return answer;
  }

  @Test
  void aTokenCountsWhereAuthenticationSeemsToBeOff() throws Exception {
    try (var server = TestServer.start("conclave.http.v3 = on");
        var client = new GrpcClient(server.clientPort())) {
      Message root = Message.of("AuthUserAddRequest").set("name", "root").set("password", "pw");
      auth(client, "UserAdd", root);
      Message role = Message.of("AuthUserGrantRoleRequest").set("user", "root").set("role", "root");
      auth(client, "UserGrantRole", role);
      KeySpace before = server.gateways().published().tree().get();
      auth(client, "AuthEnable", Message.of("AuthEnableRequest"));
      Message login = Message.of("AuthenticateRequest").set("name", "root").set("password", "pw");
      Message given = auth(client, "Authenticate", login).as("AuthenticateResponse");
      client.showToken(given.bytes("token").utf8());
      server.gateways().published().tree().set(before);
      GrpcStream watch = client.open(EtcdApi.ofGrpc("etcdserverpb.Watch/Watch").orElseThrow());
      Message wish = Message.of("WatchCreateRequest").set("key", "a");
      watch.send(Message.of("WatchRequest").set("create_request", wish));
      assertTrue(watch.next().flag("created"));
      ReceivedResponse answer =
          client.call("/etcdserverpb.KV/Put", Message.of("PutRequest").set("key", "a"));
      assertEquals("0", answer.status(), answer.text());
      assertEquals(1, watch.next().messages("events").size());
    }
  }
}
