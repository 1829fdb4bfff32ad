package io.conclave.keyspace.key;

import io.conclave.base.Bytes;

/**
 * A use of a large value in the replicated state. A name means the same bytes on every member that
 * has the value, which a checksum can't guarantee: a client can craft two values with equal CRCs.
 */
public sealed interface ValueName {
  /**
   * The current value of a key.
   *
   * @param revision a revision at which the key had this value, for members that are further ahead
   */
  record OfKey(Bytes key, long modifiedIndex, long revision) implements ValueName {}

  /**
   * A value that the change at {@code revision} wrote or replaced, unless a page's blob lists it.
   */
  record OfChange(Bytes key, long modifiedIndex, long revision) implements ValueName {}

  /**
   * A part of the history page with the revisions {@code first} to {@code last}.
   *
   * @param ordinal 0 for the blob; its large values are counted from 1
   */
  record OfPage(long first, long last, long ordinal) implements ValueName {}

  /** The value of the node, or of the previous node, of a v2 event. */
  record OfEvent(long index, boolean previous) implements ValueName {}

  /** Returns the length of the key in this name; 0 if it has none. */
  default int keyBytes() {
    return switch (this) {
      case OfKey name -> name.key.length();
      case OfChange name -> name.key.length();
      case OfPage page -> 0;
      case OfEvent event -> 0;
    };
  }
}
