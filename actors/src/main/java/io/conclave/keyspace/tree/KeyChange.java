package io.conclave.keyspace.tree;

import io.conclave.keyspace.tree.KeyResult.KeyValue;
import io.conclave.raft.core.Bytes;
import java.util.Optional;

/**
 * One change of one key, as v3 tells it.
 *
 * @param revision at which it was made
 * @param now empty if the key was deleted
 * @param previous empty if the key was created
 */
public record KeyChange(
    Bytes key, long revision, Optional<KeyValue> now, Optional<KeyValue> previous) {
  static KeyChange of(long revision, Bytes key, FileNode afterOrNull, FileNode beforeOrNull) {
    return new KeyChange(key, revision, told(key, afterOrNull), told(key, beforeOrNull));
  }

  private static Optional<KeyValue> told(Bytes key, FileNode fileOrNull) {
    return Optional.ofNullable(fileOrNull).map(file -> KeyValue.of(key, file));
  }
}
