package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.member.ApplyingMember;
import io.conclave.net.grpc.AlarmRequest;
import io.conclave.net.grpc.AlarmType;
import io.conclave.net.grpc.CompactionRequest;
import io.conclave.net.grpc.DowngradeRequest;
import io.conclave.net.grpc.HashKVRequest;
import io.conclave.net.grpc.HashKVResponse;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.MoveLeaderRequest;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.StatusRequest;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcResponse;
import io.conclave.testkit.wire.WireConnection;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The service {@code Maintenance}. */
final class MaintenanceCallsTest {
  @RegisterExtension static final V3Server V3 = new V3Server();

  private static GrpcResponse<HashKVResponse> hash(GrpcClient client, long revision)
      throws Exception {
    var request = new HashKVRequest().revision(revision);
    return client.exchange(MaintenanceService.HASH_KV, request);
  }

  private static long put(GrpcClient client, String value) throws Exception {
    var request = new PutRequest().key("a").value(value);
    var done = client.call(KvService.PUT, request);
    return done.header().orElseThrow().revision();
  }

  /** Operators compare members by this hash while clients keep writing. */
  @Test
  void theHashOfARevisionStaysTheSame() throws Exception {
    GrpcClient client = V3.client();
    long first = put(client, "1");
    long hash = hash(client, 0).message().hash();
    long second = put(client, "2");
    assertNotEquals(hash, hash(client, 0).message().hash());
    assertEquals(hash, hash(client, first).message().hash());
    assertEquals("11", hash(client, second + 1).status());
  }

  @Test
  void aHashIsNeverZeroAndNamesTheLastCompaction() throws Exception {
    try (var server = TestServer.start("conclave.http.v3 = on");
        var client = new GrpcClient(server.clientPort())) {
      var empty = hash(client, 0).message();
      assertNotEquals(0, empty.hash());
      assertEquals(-1, empty.compactRevision());
      long compacted = put(client, "1");
      long old = put(client, "2");
      long newest = put(client, "3");
      client.exchange(KvService.COMPACT, new CompactionRequest().revision(compacted));
      var hashed = hash(client, old).message();
      assertEquals(compacted, hashed.compactRevision());
      assertEquals(old, hashed.hashRevision());
      assertEquals(newest, hash(client, 0).message().hashRevision());
      assertEquals(newest, hashed.header().orElseThrow().revision());
    }
  }

  @Test
  void aMemberThatHasDroppedItsKeysToLoadASnapshotReportsNoHash() throws Exception {
    try (var server = TestServer.start("conclave.http.v3 = on");
        var client = new GrpcClient(server.clientPort())) {
      put(client, "1");
      var tree = server.gateways().published().tree();
      // The member does not replace a tree that is ahead of its own.
      var later = new Command.Set(KeyPath.of("/b"), Bytes.EMPTY, false, Ttl.PERMANENT, false);
      tree.set(tree.get().apply(later, tree.get().stamp()).after().withoutKeys());
      assertEquals("14", hash(client, 0).status());
    }
  }

  @Test
  void activatingAnAlarmIsRefused() throws Exception {
    var activated =
        V3.client()
            .exchange(
                MaintenanceService.ALARM,
                new AlarmRequest()
                    .action(AlarmRequest.AlarmAction.ACTIVATE)
                    .alarm(AlarmType.NOSPACE));
    assertEquals("12", activated.status());
    assertTrue(activated.text().contains("cannot be activated"), activated.text());
    assertEquals(
        "0",
        V3.client()
            .exchange(
                MaintenanceService.ALARM,
                new AlarmRequest().action(AlarmRequest.AlarmAction.DEACTIVATE))
            .status());
  }

  @Test
  void aTransferSucceedsOnlyIfTheRequestedMemberLeads() throws Exception {
    try (var server = TestServer.start("conclave.http.v3 = on");
        var client = new GrpcClient(server.clientPort())) {
      var tree = server.gateways().published().tree();
      var other = new Membership.Member(new MemberId(2), "", List.of("http://other:1"), true);
      var add = new Membership.Change.Add(other);
      var promote = new Membership.Change.Promote(other.id());
      var added = tree.get().membership().after(add);
      var batch = tree.get().batch(ValueKeeper.IN_HEAP);
      batch.applyReconfigure(added, add, tree.get().stamp());
      batch.applyReconfigure(added.after(promote), promote, tree.get().stamp());
      tree.set(batch.seal());

      // The member of this server ends each transfer at once, and stays the leader.
      var toOther = new MoveLeaderRequest().targetId(2);
      assertEquals("2", client.exchange(MaintenanceService.MOVE_LEADER, toOther).status());
      var toLeader = new MoveLeaderRequest().targetId(ApplyingMember.SELF.value());
      assertTrue(Protobuf.encode(client.call(MaintenanceService.MOVE_LEADER, toLeader)).isEmpty());
    }
  }

  @Test
  void aDowngradeIsRefused() throws Exception {
    var refused =
        V3.client().exchange(MaintenanceService.DOWNGRADE, new DowngradeRequest().version("3.4"));
    assertEquals("12", refused.status());
    assertTrue(refused.text().contains("no downgrade"), refused.text());
  }

  @ParameterizedTest
  @CsvSource({"v2 = off, 3.7.1, 3.7.0", "reported-version = 3.10.2, 3.10.2, 3.10.0"})
  void theStatusAndTheVersionHaveTheFieldsOfEtcd36(String setting, String version, String line)
      throws Exception {
    try (var server = TestServer.start("conclave.http.v3 = on, conclave.http." + setting);
        var client = new GrpcClient(server.clientPort())) {
      var status = client.call(MaintenanceService.STATUS, new StatusRequest());
      assertEquals(version, status.version());
      assertEquals(line, status.storageVersion());
      assertEquals(2L << 30, status.dbSizeQuota());
      assertTrue(status.downgradeInfo().isPresent());
      String json = WireConnection.ask(server.clientPort(), "GET", "/version").text();
      assertTrue(json.startsWith("{\"etcdserver\":\"" + version + "\","), json);
      assertTrue(json.endsWith(",\"storage\":\"" + line + "\"}"), json);
    }
  }
}
