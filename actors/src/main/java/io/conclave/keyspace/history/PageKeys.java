package io.conclave.keyspace.history;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The keys that the blobs of one or several {@link Page}s change, sorted, in one array. The union
 * of several parts also knows which of them have each key, so one search finds all pages of a key.
 */
final class PageKeys {
  /** The heap of this object, its arrays' headers, and its entry in a {@link ChangeIndex}. */
  private static final int OVERHEAD_BYTES = 128;

  /** A range with more keys than this is assumed to have some in every part. */
  private static final int VISITED_KEYS_MAX = 64;

  /** The result of {@link #partsWith} that excludes no part. */
  static final int ALL_PARTS = Character.MAX_VALUE;

  private final byte[] keys;

  /** The offset of each key, and then the end of the last one. */
  private final int[] starts;

  /** For each key, a bit for each part that has it. */
  private final char[] parts;

  /** Returns the keys of one page, which is its own only part. It sorts {@code changed}. */
  static PageKeys of(List<Bytes> changed) {
    changed.sort(null);
    List<Bytes> distinct = new ArrayList<>(changed.size());
    int[] starts = new int[changed.size() + 1];
    for (Bytes key : changed) {
      if (distinct.isEmpty() || !key.equals(distinct.getLast())) {
        starts[distinct.size() + 1] = starts[distinct.size()] + key.length();
        distinct.add(key);
      }
    }
    return inPart(
        0, Bytes.join(distinct).unsafeArray(), Arrays.copyOf(starts, distinct.size() + 1));
  }

  private static PageKeys inPart(int part, byte[] keys, int[] starts) {
    char[] parts = new char[starts.length - 1];
    Arrays.fill(parts, (char) (1 << part));
    return new PageKeys(keys, starts, parts);
  }

  private PageKeys(byte[] keys, int[] starts, char[] parts) {
    this.keys = keys;
    this.starts = starts;
    this.parts = parts;
  }

  /** Merges 1 to 16 parts, without an object for each key. */
  static PageKeys unionOf(List<PageKeys> parts) {
    return unionOf(parts, 0, parts.size());
  }

  private static PageKeys unionOf(List<PageKeys> parts, int from, int to) {
    int middle = (from + to) >>> 1;
    return middle == from
        ? inPart(from, parts.get(from).keys, parts.get(from).starts)
        : unionOf(parts, from, middle).mergedWith(unionOf(parts, middle, to));
  }

  private PageKeys mergedWith(PageKeys other) {
    int ownCount = parts.length;
    int theirCount = other.parts.length;
    byte[] merged = new byte[keys.length + other.keys.length];
    int[] offsets = new int[ownCount + theirCount + 1];
    char[] bits = new char[ownCount + theirCount];
    int rows = 0;
    for (int own = 0, theirs = 0; own < ownCount || theirs < theirCount; rows++) {
      int order = own == ownCount ? 1 : theirs == theirCount ? -1 : compare(own, other, theirs);
      PageKeys from = order <= 0 ? this : other;
      int row = order <= 0 ? own : theirs;
      int length = from.starts[row + 1] - from.starts[row];
      System.arraycopy(from.keys, from.starts[row], merged, offsets[rows], length);
      offsets[rows + 1] = offsets[rows] + length;
      int ownBits = order <= 0 ? parts[own++] : 0;
      int theirBits = order >= 0 ? other.parts[theirs++] : 0;
      bits[rows] = (char) (ownBits | theirBits);
    }
    return new PageKeys(
        Arrays.copyOf(merged, offsets[rows]),
        Arrays.copyOf(offsets, rows + 1),
        Arrays.copyOf(bits, rows));
  }

  private int compare(int row, PageKeys other, int theirs) {
    return Arrays.compareUnsigned(
        keys,
        starts[row],
        starts[row + 1],
        other.keys,
        other.starts[theirs],
        other.starts[theirs + 1]);
  }

  long heapBytes() {
    return OVERHEAD_BYTES + keys.length + (long) (Integer.BYTES + Character.BYTES) * starts.length;
  }

  /**
   * Returns a bit for each part that may have a key of the range, with the first part in the lowest
   * bit. The result is 0 exactly if no part has one.
   */
  int partsWith(KeyRange range) {
    int first = firstReaching(range.key());
    int end = endOf(range, first);
    if (end - first > VISITED_KEYS_MAX) {
      return ALL_PARTS;
    }
    int found = 0;
    for (int row = first; row < end; row++) {
      found |= parts[row];
    }
    return found;
  }

  int count() {
    return parts.length;
  }

  /** Returns the position of the first key that is not less than {@code key}. */
  int firstReaching(Bytes key) {
    byte[] wanted = key.unsafeArray();
    int low = 0;
    for (int high = parts.length; low < high; ) {
      int middle = (low + high) >>> 1;
      if (compare(middle, wanted) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Returns the position after the last key of a range, given that of its first key. */
  int endOf(KeyRange range, int first) {
    if (range.isOneKey()) {
      boolean isFound = first < parts.length && compare(first, range.key().unsafeArray()) == 0;
      return isFound ? first + 1 : first;
    }
    return range.hasEnd() ? Math.max(first, firstReaching(range.end())) : parts.length;
  }

  private int compare(int row, byte[] key) {
    return Arrays.compareUnsigned(keys, starts[row], starts[row + 1], key, 0, key.length);
  }
}
