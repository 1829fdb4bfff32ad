package io.conclave.keyspace.state;

import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.keyspace.history.AttributeChange;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.FileNode;
import io.conclave.keyspace.tree.Node;
import io.conclave.keyspace.tree.TreeEdit;
import io.conclave.raft.core.Stamp;

/**
 * Keeps the v2 directories and TTLs of a {@link KeySpaceImport} current while the changes after a
 * snapshot are applied to it. The import's cluster time begins at that snapshot.
 */
public final class V2Replay {
  /** A node outlives its deadline by at most this time while the cluster has a leader. */
  private static final long OVERDUE_MILLIS_MAX = 2000;

  private final TreeEdit tree;
  private final long start;
  private Stamp newest;

  V2Replay(TreeEdit tree, Stamp snapshot) {
    this.tree = tree;
    this.start = snapshot.clusterTime();
    this.newest = snapshot;
  }

  /** Lets the directories above an existing key outlast it, as each v2 write of the key does. */
  public void keepParents(Bytes key) {
    KeyPath path = FlatKey.pathOrNull(key);
    if (path != null && tree.findOrNull(path) instanceof FileNode file) {
      tree.put(path, file, file.modifiedIndex());
    }
  }

  /** Applies a change, after the changes of keys that have its revision. */
  public void apply(AttributeChange change) {
    newest = change.stamp();
    switch (change.effect()) {
      case AttributeChange.DirectorySet(KeyPath path, long deadline) -> {
        Node changed =
            tree.findOrNull(path) instanceof Directory found
                ? found.withDeadline(shifted(deadline))
                : Directory.empty(path.name().unsafeArray(), change.revision(), shifted(deadline));
        tree.put(path, changed, change.revision());
      }
      case AttributeChange.DirectoryRemoved(KeyPath path) -> {
        // A directory that v3 created may have gone with its last key.
        if (tree.findOrNull(path) != null) {
          tree.remove(path);
        }
      }
      case AttributeChange.KeyTtl(KeyPath path, long deadline) -> {
        if (!(tree.findOrNull(path) instanceof FileNode file)) {
          throw new MalformedData("revision " + change.revision() + " has a TTL without a key");
        }
        FileNode expiring =
            FileNode.of(
                path.name().unsafeArray(),
                file.content(),
                file.createdIndex(),
                file.modifiedIndex(),
                shifted(deadline),
                file.revisions());
        tree.put(path, expiring, change.revision());
      }
      case AttributeChange.Auth auth -> {}
      case AttributeChange.Quota quota -> {}
      case AttributeChange.Clock clock -> {}
    }
  }

  /**
   * Returns the import's cluster time at a wall time after the last change. If a TTL would have
   * ended before then, the time comes from a wrong clock, and the newest stamp counts instead.
   */
  public long clusterTimeAt(long wallTime) {
    long known = Math.max(0, newest.clusterTime() - start);
    long estimate = known + Math.max(0, wallTime - newest.wallTime());
    long earliest = tree.root().earliestDeadline();
    return earliest == Deadline.NEVER || estimate - OVERDUE_MILLIS_MAX > earliest
        ? known
        : estimate;
  }

  private long shifted(long deadline) {
    return deadline == Deadline.NEVER ? deadline : deadline - start;
  }
}
