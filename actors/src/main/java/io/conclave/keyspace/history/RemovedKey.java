package io.conclave.keyspace.history;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.tree.FileNode;
import java.util.Optional;

/** A key of a bulk removal, with its last state unless a compaction has dropped that. */
sealed interface RemovedKey {
  Bytes key();

  /** Returns the last state, whose value may be on disk. Never blocks. */
  Optional<KeyValue> last();

  /** Whether the key had a v2 TTL. */
  boolean expires();

  /** Returns the last state, which must be known, as a node of a tree. It may block. */
  FileNode file();

  /** Whether {@link #file} takes heap that the history does not share. */
  default boolean isDecoded() {
    return !(this instanceof InTree);
  }

  /** A key that is still in the removed subtree. */
  record InTree(Bytes key, FileNode file) implements RemovedKey {
    @Override
    public Optional<KeyValue> last() {
      return Optional.of(file.toKeyValue(key));
    }

    @Override
    public boolean expires() {
      return file.expires();
    }
  }

  /** A key of {@link PackedKeys}. */
  record Packed(
      Bytes key, Optional<KeyValue> last, long createdIndex, long modifiedIndex, long deadline)
      implements RemovedKey {
    @Override
    public boolean expires() {
      return deadline != Deadline.NEVER;
    }

    @Override
    public FileNode file() {
      KeyValue state = last.orElseThrow();
      Value value = state.content() instanceof ValueSlice small ? small.read() : state.content();
      return FileNode.of(
          FlatKey.name(key),
          value,
          createdIndex,
          modifiedIndex,
          deadline,
          state.revisions(),
          state.lease());
    }
  }
}
