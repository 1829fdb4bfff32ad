package io.conclave.keyspace.key;

import io.conclave.base.HeapArray;

/**
 * Estimates the heap size of the parts of the tree, assuming compact object headers and compressed
 * pointers. Measured trees of small keys are within a few percent of the estimate. The root's own
 * objects are not covered.
 */
public final class HeapBytes {
  /**
   * A value of this size or more is stored beside its file and shared instead of copied. Here two
   * more objects cost less than a copy for each event.
   */
  public static final int SHARED_VALUE_BYTES_MIN = 1 << 10;

  /**
   * Size of the handle of a value in a value file. {@link #ofValue} counts the header of an array
   * instead, which is about 24 bytes less. It stays so because all members must count alike.
   */
  public static final int HANDLE_BYTES = 40;

  /** An entry's share of the arrays that an {@code OrderedMap} is made of. */
  public static final int MAP_ENTRY_BYTES = 12;

  /**
   * Size of a directory object, its map of children and that map's first array, without the name.
   */
  private static final int DIRECTORY_BYTES = 120;

  /** Size of the extra objects of a file whose value has an array of its own. */
  private static final int SHARED_BYTES = 32;

  /**
   * Size of a view, its path and its value with their array headers, and its slots in two lists.
   */
  private static final int VIEW_BYTES = 192;

  /** Size of the objects of a non-empty {@code ExpiryIndex}, without its entries. */
  public static final int EXPIRY_INDEX_BYTES = 44;

  /**
   * Size of a lease without its keys: the object, its map of keys, and its entries in the indexes
   * by id and by deadline.
   */
  public static final int LEASE_BYTES = 176;

  private HeapBytes() {}

  /** Returns the size of a file, not counting a shared value. */
  public static long ofFile(int packedLength) {
    return HeapArray.bytesOf(packedLength) + MAP_ENTRY_BYTES;
  }

  /**
   * Returns the size that a value adds to its file. A shared value is counted in full, but without
   * rounding up to heap regions, because it is kept on disk.
   */
  public static long ofValue(int length) {
    return length < HeapBytes.SHARED_VALUE_BYTES_MIN
        ? length
        : SHARED_BYTES + HeapArray.objectBytesOf(length);
  }

  /** Returns the size of a directory without its children. */
  public static long ofDirectory(int nameLength) {
    return DIRECTORY_BYTES + HeapArray.bytesOf(nameLength);
  }

  /** Returns the size of a key's entry in its lease. */
  public static long ofLeasedKey(int length) {
    return HeapArray.bytesOf(length) + MAP_ENTRY_BYTES;
  }

  /**
   * Returns the size of a node's view in a listing, including its slot there.
   *
   * @param valueLength 0 for a directory
   */
  public static long ofListed(int nameLength, int valueLength) {
    return VIEW_BYTES + nameLength + (valueLength < SHARED_VALUE_BYTES_MIN ? valueLength : 0);
  }

  /** Returns the size of a node's entry in the {@code ExpiryIndex} of its directory. */
  public static long ofDeadline(int nameLength) {
    return HeapArray.bytesOf(Long.BYTES + (long) nameLength) + MAP_ENTRY_BYTES;
  }
}
