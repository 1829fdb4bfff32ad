package io.conclave.keyspace.tree;

import io.conclave.raft.core.HeapArray;

/**
 * What parts of the tree take of the heap, as estimated with compact object headers and pointers;
 * measured trees of small keys are within a few percent of it. All but the root's own objects.
 */
final class HeapBytes {
  /** An entry's share of the arrays that an {@link OrderedMap} is made of. */
  private static final int PLACE_BYTES = 12;

  /** The object, its map of children and the first array of that, without the name. */
  private static final int DIRECTORY_BYTES = 120;

  /** The objects of a file and its value when that has an array of its own. */
  private static final int SHARED_BYTES = 32;

  /** View, path and value with the heads of their arrays, and places in two lists. */
  private static final int VIEW_BYTES = 192;

  /** The objects of an {@link ExpiryIndex} that is not empty, without its entries. */
  static final int EXPIRY_INDEX_BYTES = 44;

  /** Of a lease without its keys: the object, its map of keys, and its entries by id and end. */
  static final int LEASE_BYTES = 176;

  private HeapBytes() {}

  /** Without a value that it shares. */
  static long ofFile(int packedLength) {
    return HeapArray.bytesOf(packedLength) + PLACE_BYTES;
  }

  /** What a value adds to its file; a shared one counts as if nobody else held it. */
  static long ofValue(int length) {
    return length < FileNode.SHARED_BYTES_MIN ? length : SHARED_BYTES + HeapArray.bytesOf(length);
  }

  /** Without what is in it. */
  static long ofDirectory(int nameLength) {
    return DIRECTORY_BYTES + HeapArray.bytesOf(nameLength);
  }

  /** Of a key's place with its lease. */
  static long ofLeasedKey(int length) {
    return HeapArray.bytesOf(length) + PLACE_BYTES;
  }

  /** Of the view of a node in a listing, with its place there. */
  static long ofListed(Node node) {
    int copied =
        node instanceof FileNode file && file.valueLength() < FileNode.SHARED_BYTES_MIN
            ? file.valueLength()
            : 0;
    return VIEW_BYTES + node.nameLength() + copied;
  }

  /** Of the entry of a node with a TTL in the {@link ExpiryIndex} of its directory. */
  static long ofDeadline(int nameLength) {
    return HeapArray.bytesOf(Long.BYTES + (long) nameLength) + PLACE_BYTES;
  }
}
