package io.conclave.keyspace.tree;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.command.NodeView;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.raft.core.Stamp;
import java.util.Iterator;
import java.util.List;

/**
 * An immutable file or directory in one version of the tree. A node stores only its own name, not
 * its path.
 */
public abstract sealed class Node permits FileNode, Directory {
  private static final byte HIDDEN = '_';

  /** Returns the object that the parent {@link Directory} stores for this node. */
  abstract Object entry();

  /** The last component of the path; empty for the root. */
  abstract byte[] name();

  public abstract boolean isDirectory();

  /** Returns the value of a file; empty for a directory. */
  public abstract Value content();

  /** Returns the bytes of {@link #content}, which may read the disk. */
  public final Bytes value() {
    return content().read();
  }

  /** Returns the v3 key at this path: the file itself, or a directory's own key if it has one. */
  public abstract FileNode fileOrNull();

  /**
   * Whether this key or one below it has a lease. For a directory it may stay true after the last
   * such key is gone.
   */
  public abstract boolean hasLease();

  public abstract long createdIndex();

  public abstract long modifiedIndex();

  /** Returns when the node expires, in milliseconds of cluster time, or {@link Deadline#NEVER}. */
  public abstract long deadline();

  /** Returns the earliest deadline of this node and its descendants. */
  abstract long earliestDeadline();

  /**
   * Returns the estimated size of this node and its descendants with all their values, as if these
   * were in the heap.
   */
  public abstract long dataBytes();

  /** Returns the part of {@link #dataBytes} that is in large values, which can leave the heap. */
  public abstract long largeValueBytes();

  abstract int nameLength();

  /** The first byte of the name, or -1 if that is empty. */
  abstract int firstByte();

  public final boolean expires() {
    return deadline() != Deadline.NEVER;
  }

  /**
   * Whether v2 shows this node in the listing of its parent.
   *
   * @param hidden whether names that begin with an underscore are listed
   */
  final boolean isListed(boolean hidden) {
    return switch (firstByte()) {
      case HIDDEN -> hidden;
      case -1, '.', '/' -> FlatKey.isV2Name(name());
      default -> true;
    };
  }

  /**
   * Returns the node at the end of a path, or null if there is none.
   *
   * @param names the components of the path, relative to this node
   */
  public final Node descendantOrNull(Iterator<byte[]> names) {
    Node at = this;
    while (at != null && names.hasNext()) {
      at = at instanceof Directory directory ? directory.childOrNull(names.next()) : null;
    }
    return at;
  }

  /**
   * Returns the node as v2 responses and events show it, without children. A lease is shown as a
   * TTL.
   */
  public final NodeView view(KeyPath key, Stamp now, Leases leases) {
    return view(key, now, leases, List.of());
  }

  final NodeView view(KeyPath key, Stamp now, Leases leases, List<NodeView> children) {
    long lease = this instanceof FileNode file ? file.lease() : 0;
    long deadline = lease == 0 ? deadline() : leases.clock().deadline(leases.findOrNull(lease));
    boolean expires = deadline != Deadline.NEVER;
    return new NodeView(
        key,
        !isDirectory(),
        content(),
        isDirectory(),
        expires,
        expires ? deadline + now.wallOffset() : 0,
        expires ? Deadline.secondsLeft(deadline, now.clusterTime()) : 0,
        children,
        modifiedIndex(),
        createdIndex());
  }
}
