package io.conclave.persistence.journal;

import io.conclave.base.Bytes;
import io.conclave.base.ShortLists;
import java.util.List;

/**
 * The bytes of an event that is to be appended. They are joined only once, into LevelDB's value.
 */
public record EventParts(List<Bytes> parts) {
  /** The caller must not modify {@code payload} afterwards. */
  public static EventParts of(byte[] payload) {
    return new EventParts(List.of(Bytes.adopt(payload)));
  }

  public int length() {
    return Math.toIntExact(ShortLists.sum(parts, Bytes::length));
  }
}
