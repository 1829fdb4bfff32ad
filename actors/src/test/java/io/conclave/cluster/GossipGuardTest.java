package io.conclave.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.conclave.base.Bytes;
import io.conclave.raft.core.MemberId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.cluster.ddata.GCounter;
import org.apache.pekko.cluster.ddata.protobuf.msg.ReplicatorMessages.DataEnvelope;
import org.apache.pekko.cluster.ddata.protobuf.msg.ReplicatorMessages.Gossip;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

final class GossipGuardTest {
  private static final ActorTestKit KIT = ActorTestKit.create();
  private static final StatusTable TABLE = StatusTable.EMPTY.with(new MemberId(1), Bytes.EMPTY);

  private final GossipGuard guard =
      new GossipGuard((ExtendedActorSystem) KIT.system().classicSystem());

  @AfterAll
  static void stop() {
    KIT.shutdownTestKit();
  }

  @Test
  void onlyTheStatusTableIsAdmitted() {
    assertNotNull(receive("status", TABLE));
    assertThrows(IllegalArgumentException.class, () -> receive("other", TABLE));
    assertThrows(IllegalArgumentException.class, () -> receive("status", GCounter.create()));
    assertThrows(
        IllegalArgumentException.class, () -> guard.fromBinary(new byte[0], guard.WriteManifest()));
  }

  @Test
  void theSizeIsLimitedAfterDecompression() {
    String large = "x".repeat(GossipGuard.GOSSIP_BYTES_MAX);
    assertEquals(
        "the gossip exceeds 262144 bytes",
        assertThrows(IllegalArgumentException.class, () -> receive(large, TABLE)).getMessage());
  }

  private Object receive(String key, Object data) {
    var envelope = DataEnvelope.newBuilder().setData(guard.otherMessageToProto(data));
    Gossip gossip =
        Gossip.newBuilder()
            .setSendBack(false)
            .addEntries(Gossip.Entry.newBuilder().setKey(key).setEnvelope(envelope))
            .build();
    return guard.fromBinary(guard.compress(gossip), guard.GossipManifest());
  }
}
