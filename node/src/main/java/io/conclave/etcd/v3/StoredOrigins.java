package io.conclave.etcd.v3;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.history.Origin;
import io.conclave.keyspace.history.OriginCodec;
import io.conclave.keyspace.history.RevisionChanges;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

/**
 * The time and user of each revision in a snapshot file, for which etcd's records have no place.
 *
 * <p>This is a stored format. A part is a sequence of revisions, each as its distance from the one
 * before in that part, followed by its {@linkplain OriginCodec origin}.
 */
final class StoredOrigins {

  private static final int PART_BYTES = 60 << 10;

  private final Deque<Bytes> parts = new ArrayDeque<>();
  private BinaryReader part = new BinaryReader(Bytes.EMPTY);
  private OriginCodec codec = new OriginCodec();
  private long revision;
  private Origin origin = Origin.UNKNOWN;

  /** Passes on the parts for all revisions whose origin is known. It loads every page. */
  static void write(ChangeHistory history, Consumer<Bytes> parts) {
    long next = history.first();
    for (var some = history.load(next); !some.isEmpty(); ) {
      BinaryWriter out = new BinaryWriter(0);
      OriginCodec codec = new OriginCodec();
      long previous = 0;
      for (; !some.isEmpty() && out.length() < PART_BYTES; some = history.load(next)) {
        for (RevisionChanges changes : some) {
          if (changes.origin().isKnown()) {
            codec.write(out.writeVarint(changes.revision() - previous), changes.origin());
            previous = changes.revision();
          }
        }
        next = some.getLast().revision() + 1;
      }
      if (out.length() > 0) {
        parts.accept(out.finish());
      }
    }
  }

  void add(Bytes nextPart) {
    parts.add(nextPart);
  }

  /** Returns the origin of a revision. The revisions must be requested in ascending order. */
  Origin at(long wanted) {
    while (revision < wanted && (part.remaining() > 0 || !parts.isEmpty())) {
      if (part.remaining() == 0) {
        part = new BinaryReader(parts.remove());
        codec = new OriginCodec();
        revision = 0;
      }
      revision += part.readNatural();
      origin = codec.read(part);
    }
    return revision == wanted ? origin : Origin.UNKNOWN;
  }
}
