package io.conclave.keyspace.history;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Expansion;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.FileNode;
import io.conclave.keyspace.tree.TreeEdit;

/** Builds {@link OldKeys} by replacing keys in a copy of the current tree, within a heap limit. */
final class Rollback {
  private final Directory live;
  private final long revision;
  private final long heapBytesMax;
  private final TreeEdit tree;
  private long edits;

  /** The size of the files that were decoded from pages, which no other tree shares. */
  private long decodedBytes;

  /** The size of the directories of deep keys, which each edit creates or copies. */
  private long directoryBytes;

  private Bytes lastKey = Bytes.EMPTY;

  /** Ends a rollback that exceeds its heap limit. */
  static final class TooLarge extends RuntimeException {
    private static final long serialVersionUID = 1;

    private TooLarge() {
      super(null, null, false, false);
    }
  }

  Rollback(Directory live, long revision, long heapBytesMax) {
    this.live = live;
    this.revision = revision;
    this.heapBytesMax = heapBytesMax;
    this.tree = new TreeEdit(live);
  }

  Directory live() {
    return live;
  }

  /** The revision to roll back to. */
  long revision() {
    return revision;
  }

  /**
   * Reverts the changes of one revision in {@code range}. Later revisions must be reverted first.
   *
   * @param decoded whether the changes were decoded from a page for this rollback
   */
  void undo(RevisionChanges changes, KeyRange range, boolean decoded) {
    for (RevisionChanges.Part part : changes.parts().reversed()) {
      switch (part) {
        case RevisionChanges.Changed changed -> {
          if (range.contains(changed.key())) {
            restore(changed.key(), changed.beforeOrNull(), decoded);
          }
        }
        case RevisionChanges.Removed removed -> {
          for (RemovalWalk walk = new RemovalWalk(removed, range); walk.next(); ) {
            RemovedKey key = walk.current();
            restore(key.key(), key.file(), key.isDecoded());
          }
        }
      }
    }
  }

  /** Sets a key to a former state; null if it did not exist. */
  void restore(Bytes key, FileNode fileOrNull, boolean decoded) {
    if (fileOrNull != null) {
      tree.putKey(key, fileOrNull, revision);
      decodedBytes += decoded ? fileOrNull.dataBytes() - fileOrNull.largeValueBytes() : 0;
    } else if (tree.root().keyOrNull(key) != null) {
      tree.removeKey(key);
    }
    edits++;
    directoryBytes += Expansion.bytesOf(key, lastKey);
    lastKey = key;
    requireRoomFor(0);
  }

  /** Throws {@link TooLarge} unless the tree and {@code temporaryBytes} are within the limit. */
  void requireRoomFor(long temporaryBytes) {
    if (heapBytes() + temporaryBytes > heapBytesMax) {
      throw new TooLarge();
    }
  }

  /** An edit copies a path of the tree, until all arrays of references have been copied. */
  private long heapBytes() {
    long referenceBytes = (long) Long.BYTES * tree.root().keys();
    long treeBytes = tree.root().dataBytes() - tree.root().largeValueBytes();
    return decodedBytes
        + Math.min(edits * HistoryLimits.EVENT_BYTES, referenceBytes)
        + Math.min(directoryBytes, treeBytes);
  }

  OldKeys finish() {
    return new OldKeys(tree.root(), heapBytes());
  }
}
