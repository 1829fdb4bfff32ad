package io.conclave.keyspace.tree;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.FlatKey;
import java.util.Iterator;

/**
 * Passes the TTL of a v2 directory on to its deleted keys. The history keeps no directories, so an
 * undo would otherwise take such keys for permanent ones.
 */
public final class InheritedTtl {
  private InheritedTtl() {}

  /** Returns the deadline of the highest directory above a key that has one, or else none. */
  public static long deadlineAbove(Directory root, Bytes key) {
    if (root.earliestDeadline() == Deadline.NEVER) {
      return Deadline.NEVER;
    }
    Node at = root;
    Iterator<byte[]> names = FlatKey.names(key);
    while (names.hasNext() && at instanceof Directory directory) {
      if (directory.expires()) {
        return directory.deadline();
      }
      at = directory.childOrNull(names.next());
    }
    return Deadline.NEVER;
  }

  /** Returns the file with the TTL of its directories, unless it has a TTL or a lease itself. */
  public static FileNode applyTo(FileNode file, Directory root, Bytes key) {
    long deadline = deadlineAbove(root, key);
    return deadline == Deadline.NEVER || file.expires() || file.hasLease()
        ? file
        : FileNode.of(
            file.name(),
            file.content(),
            file.createdIndex(),
            file.modifiedIndex(),
            deadline,
            file.revisions());
  }

  /** Whether a directory of {@code root} has a TTL and is above one of the {@code deleted} keys. */
  public static boolean appliesToAny(Directory root, Directory deleted) {
    if (root.expires() || root.earliestDeadline() == Deadline.NEVER) {
      return root.expires();
    }
    for (Iterator<Node> children = deleted.children(); children.hasNext(); ) {
      if (children.next() instanceof Directory below
          && root.childOrNull(below.name()) instanceof Directory whole
          && appliesToAny(whole, below)) {
        return true;
      }
    }
    return false;
  }
}
