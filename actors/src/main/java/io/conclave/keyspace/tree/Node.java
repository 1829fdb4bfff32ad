package io.conclave.keyspace.tree;

import io.conclave.raft.core.Bytes;
import io.conclave.raft.core.Stamp;
import java.util.Iterator;
import java.util.List;

/**
 * A file or a directory of one version of the tree; immutable, and knows its name only. What a
 * directory keeps for it is its {@link #entry}.
 */
abstract sealed class Node permits FileNode, Directory {
  private static final byte HIDDEN = '_';

  /** What its directory keeps, see {@link Directory}. */
  abstract Object entry();

  /** The last component of the path; empty for the root. */
  abstract byte[] name();

  abstract boolean isDirectory();

  /** Empty for a directory. */
  abstract Bytes value();

  /** The key of v3 at this place, or null if there are only others below it. */
  abstract FileNode fileOrNull();

  /** Whether this or a key below has one; of a directory it may be that they only had. */
  abstract boolean hasLease();

  abstract long createdIndex();

  abstract long modifiedIndex();

  /** Milliseconds of cluster time, or {@link Deadline#NEVER}. */
  abstract long deadline();

  /** That of this node or of one below it, whichever comes first. */
  abstract long earliestDeadline();

  /** Estimated, with all below it. */
  abstract long heapBytes();

  abstract int nameLength();

  /** The first byte of the name, or -1 if that is empty. */
  abstract int firstByte();

  final boolean expires() {
    return deadline() != Deadline.NEVER;
  }

  /**
   * Whether v2 shows it in the listing of its parent.
   *
   * @param hidden also what begins with an underscore
   */
  final boolean isListed(boolean hidden) {
    return switch (firstByte()) {
      case HIDDEN -> hidden;
      case -1, '.', '/' -> FlatKey.isOfV2(name());
      default -> true;
    };
  }

  /**
   * The node at the end of a path, or null if there is none.
   *
   * @param names that lead there from this one
   */
  final Node descendantOrNull(Iterator<byte[]> names) {
    Node at = this;
    while (at != null && names.hasNext()) {
      at = at instanceof Directory directory ? directory.childOrNull(names.next()) : null;
    }
    return at;
  }

  /** As events and answers of v2 show it, without children. A lease looks like a TTL. */
  final NodeView view(KeyPath key, Stamp now, Leases leases) {
    return view(key, now, leases, List.of());
  }

  final NodeView view(KeyPath key, Stamp now, Leases leases, List<NodeView> children) {
    long lease = this instanceof FileNode file ? file.lease() : 0;
    long deadline = lease == 0 ? deadline() : leases.clock().deadline(leases.findOrNull(lease));
    boolean expires = deadline != Deadline.NEVER;
    return new NodeView(
        key,
        !isDirectory(),
        value(),
        isDirectory(),
        expires,
        expires ? deadline + now.wallOffset() : 0,
        expires ? Deadline.secondsLeft(deadline, now.clusterTime()) : 0,
        children,
        modifiedIndex(),
        createdIndex());
  }
}
