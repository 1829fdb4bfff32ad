package io.conclave.persistence.snapshot;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.FileOrder;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.values.ValueLog;
import io.conclave.raft.core.SnapshotMeta;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * A snapshot to be saved, as the journal actor passes it to the snapshot store. It refers to an
 * immutable tree instead of holding its encoded bytes.
 *
 * @param epoch the {@link ValueLog#epoch} in which a member took the tree
 * @param onProgress is run after each piece that was written or verified
 * @param onSaved receives the size of the file, on the thread of the store
 */
public record SnapshotHandle(
    SnapshotMeta meta,
    SnapshotOwner owner,
    Tree tree,
    long epoch,
    Runnable onProgress,
    LongConsumer onSaved) {
  public SnapshotHandle(SnapshotMeta meta, SnapshotOwner owner, Tree tree) {
    this(meta, owner, tree, 0);
  }

  SnapshotHandle(SnapshotMeta meta, SnapshotOwner owner, Tree tree, long epoch) {
    this(meta, owner, tree, epoch, () -> {}, bytes -> {});
  }

  /** Encodes the tree when the store is ready for it, on a thread that may block. */
  @FunctionalInterface
  public interface Tree {
    /** Passes the encoded tree to {@code pieces}, in pieces of any length, or until that throws. */
    void writeTo(Pieces pieces);

    static Tree of(KeySpace tree) {
      return pieces -> {
        TreeCodec.write(tree, FileOrder.ofKeys(tree), pieces, pieces::large);
        if (!TreeCodec.separatesValues(tree)) {
          TreeCodec.forEachLarge(tree, pieces::copied);
        }
      };
    }
  }

  /** Receives an encoded tree. */
  public interface Pieces extends Consumer<Bytes> {
    /** Receives a large value that the next pieces refer to. */
    void large(Value value);

    /**
     * Receives a large value that is inside the pieces, and that the tree in the heap still needs.
     */
    void copied(Value value);
  }
}
