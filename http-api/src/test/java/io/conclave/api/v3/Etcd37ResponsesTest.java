package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.SnapshotFile;
import io.conclave.api.routes.TestServer;
import io.conclave.net.grpc.AlarmRequest;
import io.conclave.net.grpc.AuthEnableRequest;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.AuthStatusRequest;
import io.conclave.net.grpc.AuthUserAddRequest;
import io.conclave.net.grpc.AuthUserListRequest;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.SnapshotRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.wire.GrpcClient;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests the responses that have changed since etcd 3.4, on a member that reports 3.7. */
final class Etcd37ResponsesTest {
  private static final String SETTINGS = "conclave.http.v3 = on, conclave.http.v2 = off";
  private static TestServer server;
  private static GrpcClient client;

  @BeforeAll
  static void start() throws Exception {
    server = TestServer.start(SETTINGS);
    client = new GrpcClient(server.clientPort());
  }

  @AfterAll
  static void stop() {
    client.close();
    server.close();
  }

  @Test
  void aWatchFromANegativeRevisionIsCanceledAndItsStreamContinues() throws Exception {
    var stream = client.open(WatchService.WATCH);
    stream.send(
        new WatchRequest().createRequest(new WatchCreateRequest().key("a").startRevision(-1)));
    var refused = stream.next();
    assertTrue(refused.created() && refused.canceled());
    assertEquals(-1, refused.watchId());
    assertEquals("etcdserver: mvcc: required revision has been compacted", refused.cancelReason());
    stream.send(new WatchRequest().createRequest(new WatchCreateRequest().key("a")));
    assertFalse(stream.next().canceled());
    stream.close();
  }

  @Test
  void alarmsHaveAHeader() throws Exception {
    for (var action : List.of(AlarmRequest.AlarmAction.GET, AlarmRequest.AlarmAction.DEACTIVATE)) {
      var response = client.call(MaintenanceService.ALARM, new AlarmRequest().action(action));
      assertNotEquals(0, response.header().orElseThrow().memberId());
    }
  }

  @Test
  void unknownSortOptionsHaveEtcdsError() throws Exception {
    for (var range :
        List.of(new RangeRequest().sortOrderNumber(9), new RangeRequest().sortTargetNumber(-1))) {
      assertEquals(
          "etcdserver: invalid sort option",
          client.exchange(KvService.RANGE, range.key("a")).text());
    }
  }

  @Test
  void aSnapshotNamesTheReportedVersion() throws Exception {
    server.serveSnapshots((tree, position, demand) ->
        new SnapshotFile() {
          @Override
          public long sizeBytes() {
            return 1;
          }

          @Override
          public void writeTo(OutputStream out) throws IOException {
            out.write(new byte[1 + HASH_BYTES]);
          }

          @Override
          public void close() {}
        });
    var stream = client.open(MaintenanceService.SNAPSHOT);
    stream.send(new SnapshotRequest());
    assertEquals("3.7.0", stream.next().version());
    stream.close();
  }

  @Test
  void theAuthStatusNeedsNoLogin() throws Exception {
    try (var closed = TestServer.start(SETTINGS);
        var guest = new GrpcClient(closed.clientPort())) {
      guest.call(AuthService.USER_ADD, new AuthUserAddRequest().name("root").password("pw"));
      guest.call(AuthService.AUTH_ENABLE, new AuthEnableRequest());
      assertTrue(guest.call(AuthService.AUTH_STATUS, new AuthStatusRequest()).enabled());
      assertEquals(
          "etcdserver: user name is empty",
          guest.exchange(AuthService.USER_LIST, new AuthUserListRequest()).text());
    }
  }
}
