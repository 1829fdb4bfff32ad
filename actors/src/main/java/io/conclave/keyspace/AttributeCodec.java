package io.conclave.keyspace;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.keyspace.history.AttributeChange;
import io.conclave.keyspace.history.AttributeChange.Auth;
import io.conclave.keyspace.history.AttributeChange.Clock;
import io.conclave.keyspace.history.AttributeChange.DirectoryRemoved;
import io.conclave.keyspace.history.AttributeChange.DirectorySet;
import io.conclave.keyspace.history.AttributeChange.KeyTtl;
import io.conclave.keyspace.history.AttributeChange.Quota;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.raft.core.Stamp;

/** Encodes an {@link AttributeChange}. Archives store the result, so kinds keep their numbers. */
public final class AttributeCodec {
  private static final int AUTH = 1;
  private static final int DIRECTORY_SET = 2;
  private static final int DIRECTORY_REMOVED = 3;
  private static final int KEY_TTL = 4;
  private static final int CLOCK = 5;
  private static final int QUOTA = 6;

  private AttributeCodec() {}

  /** Encodes all but the revision. */
  public static Bytes encode(AttributeChange change) {
    var out = new BinaryWriter(64);
    out.writeVarint(change.stamp().clusterTime()).writeLong(change.stamp().wallOffset());
    switch (change.effect()) {
      case Auth auth ->
          AuthCodec.write(out.writeByte(AUTH).writeBoolean(auth.usedV3()), auth.change());
      case DirectorySet(KeyPath path, long deadline) ->
          out.writeByte(DIRECTORY_SET).writeBytes(path.bytes()).writeLong(deadline);
      case DirectoryRemoved(KeyPath path) ->
          out.writeByte(DIRECTORY_REMOVED).writeBytes(path.bytes());
      case KeyTtl(KeyPath path, long deadline) ->
          out.writeByte(KEY_TTL).writeBytes(path.bytes()).writeLong(deadline);
      case Quota(Bytes prefix, long limitBytes) ->
          out.writeByte(QUOTA).writeBytes(prefix).writeVarint(limitBytes);
      case Clock() -> out.writeByte(CLOCK);
    }
    return out.finish();
  }

  /** Decodes a change, or throws {@link MalformedData}. */
  public static AttributeChange decode(long revision, Bytes encoded) {
    var in = new BinaryReader(encoded);
    var stamp = new Stamp(in.readNatural(), in.readLong());
    int kind = in.readByte();
    AttributeChange.Effect effect =
        switch (kind) {
          case AUTH -> {
            boolean usedV3 = in.readBoolean();
            yield new Auth(AuthCodec.readChange(in), usedV3);
          }
          case DIRECTORY_SET -> new DirectorySet(KeyPath.of(in.readBytes()), in.readLong());
          case DIRECTORY_REMOVED -> new DirectoryRemoved(KeyPath.of(in.readBytes()));
          case KEY_TTL -> new KeyTtl(KeyPath.of(in.readBytes()), in.readLong());
          case QUOTA -> new Quota(in.readBytes(), in.readNatural());
          case CLOCK -> new Clock();
          default ->
              throw new MalformedData(
                  "revision %d has a change of the unknown kind %d: use a newer conclavectl"
                      .formatted(revision, kind));
        };
    return new AttributeChange(revision, stamp, effect);
  }
}
