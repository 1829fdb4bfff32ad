package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.net.grpc.GrpcClient;
import io.conclave.net.grpc.GrpcClient.ReceivedResponse;
import io.conclave.net.grpc.Message;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The service {@code Maintenance}. */
final class MaintenanceCallsTest {
  @RegisterExtension static final V3Server V3 = new V3Server();

  private static ReceivedResponse hash(GrpcClient client, long revision) throws Exception {
    Message request = Message.of("HashKVRequest").set("revision", revision);
    return client.call("/etcdserverpb.Maintenance/HashKV", request);
  }

  private static long put(GrpcClient client, String value) throws Exception {
    Message request = Message.of("PutRequest").set("key", "a").set("value", value);
    Message done = client.call("/etcdserverpb.KV/Put", request).as("PutResponse");
    return done.message("header").orElseThrow().number("revision");
  }

  /** Operators compare members by this hash while clients keep writing. */
  @Test
  void theHashOfARevisionStaysTheSame() throws Exception {
    GrpcClient client = V3.client();
    long first = put(client, "1");
    long hash = hash(client, 0).as("HashKVResponse").number("hash");
    long second = put(client, "2");
    assertNotEquals(hash, hash(client, 0).as("HashKVResponse").number("hash"));
    assertEquals(hash, hash(client, first).as("HashKVResponse").number("hash"));
    assertEquals("11", hash(client, second + 1).status());
  }

  private static ReceivedResponse call(String name, Message request) throws Exception {
    return V3.client().call("/etcdserverpb.Maintenance/" + name, request);
  }

  @Test
  void aHashIsNeverZeroAndNamesTheLastCompaction() throws Exception {
    try (var server = TestServer.start("conclave.http.v3 = on");
        var client = new GrpcClient(server.clientPort())) {
      Message empty = hash(client, 0).as("HashKVResponse");
      assertNotEquals(0, empty.number("hash"));
      assertEquals(-1, empty.number("compact_revision"));
      long compacted = put(client, "1");
      long old = put(client, "2");
      long newest = put(client, "3");
      client.call(
          "/etcdserverpb.KV/Compact", Message.of("CompactionRequest").set("revision", compacted));
      Message hashed = hash(client, old).as("HashKVResponse");
      assertEquals(compacted, hashed.number("compact_revision"));
      assertEquals(newest, hashed.message("header").orElseThrow().number("revision"));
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
    ReceivedResponse activated =
        call("Alarm", Message.of("AlarmRequest").set("action", 1).set("alarm", 1));
    assertEquals("12", activated.status());
    assertTrue(activated.text().contains("cannot be activated"), activated.text());
    assertEquals("0", call("Alarm", Message.of("AlarmRequest").set("action", 2)).status());
  }

  @Test
  void aDowngradeIsRefused() throws Exception {
    ReceivedResponse refused =
        call("Downgrade", Message.of("DowngradeRequest").set("version", "3.4"));
    assertEquals("12", refused.status());
    assertTrue(refused.text().contains("no downgrade"), refused.text());
  }
}
