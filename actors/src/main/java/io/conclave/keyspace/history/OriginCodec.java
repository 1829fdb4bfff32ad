package io.conclave.keyspace.history;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import java.util.List;

/**
 * Writes or reads a sequence of origins, each relative to the one before, in usually two bytes.
 *
 * <p>This is a stored format. An origin is a byte with its cause and a flag for a new user. Unless
 * the cause is unknown, the signed distance from the previous time follows, and then the new user.
 */
public final class OriginCodec {

  private static final int NEW_USER = 0x80;
  private static final List<Origin.Cause> CAUSES = List.of(Origin.Cause.values());

  private Origin previous = Origin.UNKNOWN;

  public void write(BinaryWriter out, Origin origin) {
    boolean isNewUser = origin.isKnown() && !origin.user().equals(previous.user());
    out.writeByte(origin.cause().ordinal() | (isNewUser ? NEW_USER : 0));
    if (origin.isKnown()) {
      out.writeSignedVarint(origin.time() - previous.time());
      if (isNewUser) {
        out.writeBytes(origin.user());
      }
      previous = origin;
    }
  }

  public Origin read(BinaryReader in) {
    int head = in.readByte();
    if (head == Origin.Cause.UNKNOWN.ordinal()) {
      return Origin.UNKNOWN;
    }
    int cause = head & ~NEW_USER;
    if (cause == 0 || cause >= CAUSES.size()) {
      throw new MalformedData("unknown cause of a change " + cause);
    }
    long time = previous.time() + in.readSignedVarint();
    Bytes user = (head & NEW_USER) != 0 ? in.readBytes() : previous.user();
    previous = new Origin(time, user, CAUSES.get(cause));
    return previous;
  }
}
