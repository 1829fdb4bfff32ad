package io.conclave.etcd.v3;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.history.RevisionChanges;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.function.Consumer;

/**
 * Records which values in the history of a snapshot file had a v2 TTL, so that an undo does not
 * make them permanent.
 *
 * <p>This is a stored format. A part is a sequence of revisions, each followed by its {@link
 * RevisionChanges#ttlBits} as little-endian bytes. Revisions without a TTL are left out.
 */
final class StoredTtls {
  private final BitSet none = new BitSet();
  private final Deque<BinaryReader> parts = new ArrayDeque<>();
  private long revision;
  private BitSet bits = none;

  /** Passes on one part for each page that has a TTL. It loads every page. */
  static void write(ChangeHistory history, Consumer<Bytes> parts) {
    var some = history.load(history.first());
    for (; !some.isEmpty(); some = history.load(some.getLast().revision() + 1)) {
      BinaryWriter out = new BinaryWriter(0);
      for (RevisionChanges changes : some) {
        BitSet bits = changes.ttlBits();
        if (!bits.isEmpty()) {
          out.writeVarint(changes.revision()).writeBytes(Bytes.adopt(bits.toByteArray()));
        }
      }
      if (out.length() > 0) {
        parts.accept(out.finish());
      }
    }
  }

  void add(Bytes nextPart) {
    parts.add(new BinaryReader(nextPart));
  }

  /** Returns the bits of a revision. The revisions must be requested in ascending order. */
  BitSet at(long wanted) {
    while (revision < wanted && !parts.isEmpty()) {
      BinaryReader part = parts.element();
      revision = part.readNatural();
      bits = BitSet.valueOf(part.readBytes().asBuffer());
      if (part.remaining() == 0) {
        parts.remove();
      }
    }
    return revision == wanted ? bits : none;
  }
}
