package io.conclave.member.peer;

import io.conclave.base.Bytes;
import io.conclave.metrics.Metrics;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.serialization.JSerializer;

/**
 * Serializes {@link PeerEnvelope} for Artery; registered in {@code reference.conf}. Malformed bytes
 * cause an exception, and Artery then drops the message.
 */
public final class PekkoPeerSerializer extends JSerializer {
  /**
   * The serializer id, which is sent in every message. It must be the same on all members and never
   * change.
   */
  private static final int IDENTIFIER = 2379;

  private final ExtendedActorSystem system;

  public PekkoPeerSerializer(ExtendedActorSystem system) {
    this.system = system;
  }

  @Override
  public int identifier() {
    return IDENTIFIER;
  }

  @Override
  public boolean includeManifest() {
    return false;
  }

  @Override
  public byte[] toBinary(Object envelope) {
    return PeerEnvelopeCodec.encode((PeerEnvelope) envelope).unsafeArray();
  }

  @Override
  public Object fromBinaryJava(byte[] bytes, Class<?> manifest) {
    PeerEnvelope envelope = PeerEnvelopeCodec.decode(Bytes.adopt(bytes));
    // Handshakes have no number. The sender does not count their bytes either.
    if (envelope.number() > 0) {
      Metrics.of(system)
          .peers
          .find(envelope.origin().member().toString())
          .ifPresent(traffic -> traffic.receivedBytes().add(bytes.length));
    }
    return envelope;
  }
}
