package io.conclave.member.peer;

import io.conclave.base.Bytes;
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
    return PeerEnvelopeCodec.decode(Bytes.adopt(bytes));
  }
}
