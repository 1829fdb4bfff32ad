package io.conclave.keyspace.history;

import io.conclave.base.Bytes;

/**
 * Sums sizes by name in a fixed table, without keeping the names. A slot has 32 bits of a name's
 * hash and a sum, which stops at 4 GiB.
 *
 * <p>The sums are exact while the table is up to about half full, except for rare equal hashes.
 * When a name finds no free slot nearby, it takes over the slot with the smallest sum, and that sum
 * (the Space-Saving algorithm). So large sums stay, and are at most a little too high.
 */
final class SizeSketch {
  private static final int PROBES_MAX = 64;
  private static final long SUM_MASK = 0xFFFF_FFFFL;

  private final long[] slots;

  SizeSketch(long slotsMax) {
    this.slots = new long[Integer.highestOneBit(Math.clamp(slotsMax, PROBES_MAX, 1 << 30))];
  }

  void add(Bytes name, long bytes) {
    long hash = hash(name);
    int at = find(hash);
    slots[at] = tag(hash) | Math.min((slots[at] & SUM_MASK) + bytes, SUM_MASK);
  }

  /** Returns the sum of a name and resets it to 0. */
  long take(Bytes name) {
    long hash = hash(name);
    int at = find(hash);
    long slot = slots[at];
    if ((slot & ~SUM_MASK) != tag(hash)) {
      return 0;
    }
    slots[at] = tag(hash);
    return slot & SUM_MASK;
  }

  /** Returns the largest sum. It visits all slots. */
  long largest() {
    long largest = 0;
    for (long slot : slots) {
      largest = Math.max(largest, slot & SUM_MASK);
    }
    return largest;
  }

  /** Returns the slot of this hash, or else a free one, or else the one with the smallest sum. */
  private int find(long hash) {
    int smallest = (int) hash & slots.length - 1;
    for (int probe = 0; probe < PROBES_MAX; probe++) {
      int at = (int) hash + probe & slots.length - 1;
      if (slots[at] == 0 || (slots[at] & ~SUM_MASK) == tag(hash)) {
        return at;
      }
      smallest = (slots[at] & SUM_MASK) < (slots[smallest] & SUM_MASK) ? at : smallest;
    }
    return smallest;
  }

  /** The top bit is set, so that a used slot is never 0. */
  private static long tag(long hash) {
    return hash & ~SUM_MASK | Long.MIN_VALUE;
  }

  private static long hash(Bytes name) {
    long hash = name.length();
    for (byte next : name.unsafeArray()) {
      hash = (hash ^ next) * 0x9E37_79B9_7F4A_7C15L;
    }
    hash = (hash ^ hash >>> 32) * 0x9E37_79B9_7F4A_7C15L;
    return hash ^ hash >>> 32;
  }
}
