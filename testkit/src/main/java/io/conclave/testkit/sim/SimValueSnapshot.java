package io.conclave.testkit.sim;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.keyspace.TreeCodec;
import io.conclave.persistence.values.Handle;
import io.conclave.persistence.values.ValueLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The content of a simulated snapshot file in a run with value files. */
record SimValueSnapshot(List<Piece> pieces) {
  private static final int TREE = 0;
  private static final int CONTAINED = 1;
  private static final int REFERRED = 2;

  sealed interface Piece {}

  /** A chunk from {@link TreeCodec}. */
  record Tree(Bytes chunk) implements Piece {}

  /** A large value that is inside the snapshot. */
  record Contained(Bytes value) implements Piece {}

  /** A large value that is in a value file. */
  record Referred(Handle handle) implements Piece {}

  static SimValueSnapshot decode(Bytes encoded) {
    BinaryReader in = new BinaryReader(encoded);
    List<Piece> pieces = new ArrayList<>();
    while (in.remaining() > 0) {
      pieces.add(
          switch (in.readByte()) {
            case TREE -> new Tree(in.readBytes());
            case CONTAINED -> new Contained(in.readBytes());
            default -> new Referred(Handle.read(in));
          });
    }
    return new SimValueSnapshot(pieces);
  }

  Bytes encode() {
    BinaryWriter out = new BinaryWriter(256);
    for (Piece piece : pieces) {
      switch (piece) {
        case Tree(Bytes chunk) -> out.writeByte(TREE).writeBytes(chunk);
        case Contained(Bytes value) -> out.writeByte(CONTAINED).writeBytes(value);
        case Referred(Handle handle) -> handle.writeTo(out.writeByte(REFERRED));
      }
    }
    return out.finish();
  }

  List<Handle> handles() {
    return pieces.stream()
        .filter(Referred.class::isInstance)
        .map(piece -> ((Referred) piece).handle())
        .toList();
  }

  long containedBytes() {
    return pieces.stream()
        .mapToLong(piece -> piece instanceof Contained(Bytes value) ? value.length() : 0)
        .sum();
  }

  /** Returns the form that is sent to peers, with the values in place of their handles. */
  SimValueSnapshot selfContained(ValueLog values) throws IOException {
    List<Piece> exported = new ArrayList<>();
    for (Piece piece : pieces) {
      exported.add(
          piece instanceof Referred(Handle handle) ? new Contained(values.read(handle)) : piece);
    }
    return new SimValueSnapshot(exported);
  }

  void readInto(TreeCodec.Reader reader, ValueLog values) throws IOException {
    for (Piece piece : pieces) {
      switch (piece) {
        case Tree(Bytes chunk) -> reader.accept(chunk);
        case Contained(Bytes value) -> reader.acceptLarge(value);
        case Referred(Handle handle) -> reader.acceptLarge(values.resolve(handle));
      }
    }
  }
}
