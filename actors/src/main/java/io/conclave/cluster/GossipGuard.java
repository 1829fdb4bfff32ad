package io.conclave.cluster;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.cluster.ddata.protobuf.ReplicatorMessageSerializer;
import org.apache.pekko.cluster.ddata.protobuf.msg.ReplicatorMessages;

/**
 * Replaces the serializer of Distributed Data's messages, to restrict what other processes can
 * send. Pekko's replicator would store any data under any number of keys. This class admits only
 * digests, and gossip of limited size about the {@link StatusTable}. Anything else causes an
 * exception, and Artery then drops the message.
 */
public final class GossipGuard extends ReplicatorMessageSerializer {
  /** The limit after decompression. The largest valid table is about half as large. */
  static final int GOSSIP_BYTES_MAX = 256 << 10;

  public GossipGuard(ExtendedActorSystem system) {
    super(system);
  }

  @Override
  public Object fromBinary(byte[] bytes, String manifest) {
    if (manifest.equals(GossipManifest())) {
      checkGossip(bytes);
    } else if (!manifest.equals(StatusManifest())) {
      throw new IllegalArgumentException("members send only gossip to Distributed Data");
    }
    return super.fromBinary(bytes, manifest);
  }

  private static void checkGossip(byte[] compressed) {
    try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(compressed))) {
      byte[] gossip = in.readNBytes(GOSSIP_BYTES_MAX + 1);
      if (gossip.length > GOSSIP_BYTES_MAX) {
        throw new IllegalArgumentException("the gossip exceeds " + GOSSIP_BYTES_MAX + " bytes");
      }
      if (!ReplicatorMessages.Gossip.parseFrom(gossip).getEntriesList().stream()
          .allMatch(GossipGuard::isStatusTable)) {
        throw new IllegalArgumentException("the gossip contains data other than members' status");
      }
    } catch (IOException malformed) {
      throw new IllegalArgumentException("the gossip is malformed", malformed);
    }
  }

  private static boolean isStatusTable(ReplicatorMessages.Gossip.Entry entry) {
    ReplicatorMessages.DataEnvelope envelope = entry.getEnvelope();
    return entry.getKey().equals(StatusTable.KEY.id())
        && envelope.getData().getSerializerId() == StatusTableSerializer.IDENTIFIER
        && envelope.getPruningCount() == 0
        && envelope.getDeltaVersions().getEntriesCount() == 0;
  }
}
