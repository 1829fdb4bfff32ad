package io.conclave.keyspace.command;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.key.KeyPath;
import java.util.List;

/**
 * A node as a v2 response or event shows it (spec v2-keys §6). Fields that are absent in the JSON
 * are empty, zero or false here.
 *
 * @param key the full path; not written for the root
 * @param hasValue whether the value is written, even if it is empty
 * @param dir whether the node is a directory; written only if true
 * @param hasExpiration whether the node has a TTL
 * @param expiration Unix time in milliseconds; meaningless unless {@code hasExpiration}
 * @param ttl remaining whole seconds, rounded up while positive; not written if 0 or without TTL
 * @param nodes visible children of a directory, not written if empty
 * @param modifiedIndex not written if 0
 * @param createdIndex not written if 0
 */
public record NodeView(
    KeyPath key,
    boolean hasValue,
    Value content,
    boolean dir,
    boolean hasExpiration,
    long expiration,
    long ttl,
    List<NodeView> nodes,
    long modifiedIndex,
    long createdIndex) {
  public NodeView {
    nodes = List.copyOf(nodes);
  }

  /** Returns the bytes of {@link #content}, which may read the disk. */
  public Bytes value() {
    return content.read();
  }

  /** Returns this view with another modifiedIndex. */
  public NodeView modifiedAt(long index) {
    return new NodeView(
        key, hasValue, content, dir, hasExpiration, expiration, ttl, nodes, index, createdIndex);
  }

  /** Returns this view with other content and children. */
  public NodeView with(Value otherContent, List<NodeView> otherNodes) {
    return new NodeView(
        key,
        hasValue,
        otherContent,
        dir,
        hasExpiration,
        expiration,
        ttl,
        otherNodes,
        modifiedIndex,
        createdIndex);
  }

  /** Returns this view without its value and its children. */
  public NodeView withoutValue() {
    return new NodeView(
        key,
        false,
        Bytes.EMPTY,
        dir,
        hasExpiration,
        expiration,
        ttl,
        List.of(),
        modifiedIndex,
        createdIndex);
  }
}
