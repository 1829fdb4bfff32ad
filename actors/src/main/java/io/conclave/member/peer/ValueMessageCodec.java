package io.conclave.member.peer;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.keyspace.key.ValueName;
import io.conclave.member.peer.PeerMessage.ValueRequest;
import io.conclave.member.peer.PeerMessage.ValueResponse;

/** The binary form of the messages that repair values, inside a {@link PeerEnvelope}. */
final class ValueMessageCodec {
  private static final int KEY = 1;
  private static final int CHANGE = 2;
  private static final int PAGE = 3;
  private static final int EVENT = 4;
  private static final int NAME_BYTES_MIN = 3;

  private ValueMessageCodec() {}

  static void write(BinaryWriter out, ValueRequest request) {
    out.writeVarint(request.id()).writeVarint(request.offset());
    out.writeVarint(request.names().size());
    request.names().forEach(name -> write(out, name));
  }

  static ValueRequest readRequest(BinaryReader in) {
    return new ValueRequest(
        in.readNatural(),
        in.readNatural(),
        in.readList(NAME_BYTES_MIN, ValueMessageCodec::readName));
  }

  static void write(BinaryWriter out, ValueResponse response) {
    out.writeVarint(response.id()).writeVarint(response.values().size());
    response.values().forEach(out::writeBytes);
  }

  static ValueResponse readResponse(BinaryReader in) {
    return new ValueResponse(in.readNatural(), in.readList(1, BinaryReader::readBytes));
  }

  private static void write(BinaryWriter out, ValueName name) {
    switch (name) {
      case ValueName.OfKey(Bytes key, long modified, long revision) ->
          out.writeByte(KEY).writeBytes(key).writeVarint(modified).writeVarint(revision);
      case ValueName.OfChange(Bytes key, long modified, long revision) ->
          out.writeByte(CHANGE).writeBytes(key).writeVarint(modified).writeVarint(revision);
      case ValueName.OfPage(long first, long last, long ordinal) ->
          out.writeByte(PAGE).writeVarint(first).writeVarint(last).writeVarint(ordinal);
      case ValueName.OfEvent(long index, boolean previous) ->
          out.writeByte(EVENT).writeVarint(index).writeBoolean(previous);
    }
  }

  private static ValueName readName(BinaryReader in) {
    int kind = in.readByte();
    return switch (kind) {
      case KEY -> new ValueName.OfKey(readKey(in), in.readNatural(), in.readNatural());
      case CHANGE -> new ValueName.OfChange(readKey(in), in.readNatural(), in.readNatural());
      case PAGE -> new ValueName.OfPage(in.readNatural(), in.readNatural(), in.readNatural());
      case EVENT -> new ValueName.OfEvent(in.readNatural(), in.readBoolean());
      default -> throw new MalformedData("unknown kind of value name " + kind);
    };
  }

  private static Bytes readKey(BinaryReader in) {
    Bytes key = in.readBytes();
    if (key.isEmpty()) {
      throw new MalformedData("the key of a value name is empty");
    }
    return key;
  }
}
