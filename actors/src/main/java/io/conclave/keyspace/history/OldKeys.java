package io.conclave.keyspace.history;

import io.conclave.keyspace.tree.Directory;

/**
 * A tree in which some ranges of v3 keys were rolled back to an older revision. Keys outside these
 * ranges must not be read from it.
 *
 * @param heapBytes an estimate of the heap that it does not share with the tree it was made from
 */
public record OldKeys(Directory root, long heapBytes) {
  /** Returns the heap of the whole tree, including the parts that it shares. */
  public long wholeHeapBytes() {
    return root.dataBytes() - root.largeValueBytes();
  }
}
