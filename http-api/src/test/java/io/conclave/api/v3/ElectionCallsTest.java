package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.api.routes.TestServer;
import io.conclave.net.grpc.ElectionService;
import io.conclave.net.grpc.LeaderKey;
import io.conclave.net.grpc.ResignRequest;
import io.conclave.testkit.wire.GrpcClient;
import org.junit.jupiter.api.Test;

/** Tests the service {@code Election} with invalid requests. */
final class ElectionCallsTest {
  /** The command contains the key twice, and has to fit into a message between members. */
  @Test
  void theKeyOfALeaderIsLimited() throws Exception {
    try (var server = TestServer.start("conclave.http.v3 = on");
        var client = new GrpcClient(server.clientPort())) {
      assertEquals(
          "the key has 40960 bytes, the limit is 32768", resign(client, "k".repeat(40 << 10)));
      assertEquals("etcdserver: key is not provided", resign(client, ""));
    }
  }

  private static String resign(GrpcClient client, String key) throws Exception {
    var leader = new LeaderKey().key(key);
    var request = new ResignRequest().leader(leader);
    return client.exchange(ElectionService.RESIGN, request).text();
  }
}
