package io.conclave.persistence;

import io.conclave.base.Bytes;
import io.conclave.raft.core.SnapshotMeta;
import java.util.function.Consumer;

/**
 * A snapshot to be saved, as the journal actor passes it to the snapshot store. It refers to an
 * immutable tree instead of holding its encoded bytes.
 */
record SnapshotHandle(SnapshotMeta meta, SnapshotOwner owner, Tree tree) {

  /** Encodes the tree when the store is ready for it, on a thread that may block. */
  @FunctionalInterface
  interface Tree {
    /** Passes the encoded tree to {@code pieces}, in pieces of any length, or until that throws. */
    void writeTo(Consumer<Bytes> pieces);
  }
}
