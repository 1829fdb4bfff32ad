package io.conclave.keyspace.tree;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import java.util.Arrays;

/** Orders the values of one sort by their bytes, with few reads of those that are on disk. */
final class ValueOrder {
  private static final int REFERENCE_BYTES_MAX = 4 << 10;
  private static final int RANKED_BYTES = 6;

  /** A sort compares one value with several others in a row, and each with two bounds. */
  private static final int RECENT_MAX = 3;

  /** The stored values that were read last, the most recently used one first. */
  private final Read[] recent = new Read[RECENT_MAX];

  /** The start of the first value that was ranked, or null. */
  private byte[] referenceOrNull;

  private record Read(Value value, Bytes bytes) {}

  /**
   * Returns a number such that a value with a lower number is the lower value. Values often begin
   * alike, so the number consists of the position at which the value differs from a reference, and
   * of its bytes from there on.
   */
  long rank(Value value) {
    byte[] bytes = read(value).unsafeArray();
    if (referenceOrNull == null) {
      referenceOrNull = Arrays.copyOf(bytes, Math.min(bytes.length, REFERENCE_BYTES_MAX));
    }
    int mismatch = Arrays.mismatch(bytes, referenceOrNull);
    int common = mismatch < 0 ? bytes.length : mismatch;
    boolean isBelow = Arrays.compareUnsigned(bytes, referenceOrNull) < 0;
    long rank = isBelow ? common : 2L * referenceOrNull.length - common;
    for (int at = common; at < common + RANKED_BYTES; at++) {
      rank = rank << Byte.SIZE | (at < bytes.length ? Byte.toUnsignedInt(bytes[at]) : 0);
    }
    return rank;
  }

  /** Compares all bytes, for values of the same rank. */
  int compare(Value one, Value other) {
    return read(one).compareTo(read(other));
  }

  /** Frees the bytes that were kept for further comparisons. */
  void forgetRecent() {
    Arrays.fill(recent, null);
  }

  private Bytes read(Value value) {
    if (value instanceof Bytes bytes) {
      return bytes;
    }
    int slot = 0;
    while (slot < RECENT_MAX - 1 && !holds(slot, value)) {
      slot++;
    }
    Read used = holds(slot, value) ? recent[slot] : new Read(value, value.read());
    System.arraycopy(recent, 0, recent, 1, slot);
    recent[0] = used;
    return used.bytes;
  }

  private boolean holds(int slot, Value value) {
    return recent[slot] != null && recent[slot].value == value;
  }
}
