package io.conclave.cluster;

import io.conclave.base.Bytes;
import io.conclave.raft.core.MemberId;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.apache.pekko.serialization.JSerializer;

/**
 * Serializes {@link StatusTable} for Distributed Data; registered in {@code reference.conf}.
 * Malformed or oversized input causes an exception, and Artery then drops the message.
 */
public final class StatusTableSerializer extends JSerializer {
  /** The serializer id, which is sent in every message and must never change. */
  static final int IDENTIFIER = 2380;

  private static final int ENTRY_HEADER_BYTES = 2 * Long.BYTES + Short.BYTES;

  @Override
  public int identifier() {
    return IDENTIFIER;
  }

  @Override
  public boolean includeManifest() {
    return false;
  }

  @Override
  public byte[] toBinary(Object table) {
    Map<MemberId, StatusTable.Entry> entries = ((StatusTable) table).entries();
    ByteBuffer out =
        ByteBuffer.allocate(
            entries.values().stream()
                .mapToInt(entry -> ENTRY_HEADER_BYTES + entry.status().length())
                .sum());
    entries.forEach((member, entry) ->
        out.putLong(member.value())
            .putLong(entry.stamp())
            .putShort((short) entry.status().length())
            .put(entry.status().unsafeArray()));
    return out.array();
  }

  @Override
  public Object fromBinaryJava(byte[] bytes, Class<?> manifest) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    Map<MemberId, StatusTable.Entry> entries = new HashMap<>();
    for (int count = 1; in.hasRemaining(); count++) {
      MemberId member = new MemberId(in.getLong());
      long stamp = in.getLong();
      int length = Short.toUnsignedInt(in.getShort());
      if (count > StatusTable.ENTRIES_MAX
          || length > StatusTable.STATUS_BYTES_MAX
          || !isPlausible(stamp)) {
        throw new IllegalArgumentException(
            "entry %d of a status table is out of range: stamp %d, %d bytes"
                .formatted(count, stamp, length));
      }
      byte[] status = new byte[length];
      in.get(status);
      entries.put(member, new StatusTable.Entry(stamp, Bytes.adopt(status)));
    }
    return new StatusTable(entries);
  }

  /**
   * A stamp near the end of its range would make the next ones overflow. The bound grows faster
   * than stamps do, so that the stamps after an accepted one are accepted too.
   */
  private static boolean isPlausible(long stamp) {
    return stamp >= 1 && stamp <= (1L << 40) + System.currentTimeMillis();
  }
}
