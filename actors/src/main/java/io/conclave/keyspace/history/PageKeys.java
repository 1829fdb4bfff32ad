package io.conclave.keyspace.history;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import java.util.Arrays;
import java.util.List;

/** The keys that the blobs of one or several {@link Page}s change, sorted, in one array. */
final class PageKeys {
  /** The heap of this object, its arrays' headers, and its entry in a {@link ChangeIndex}. */
  private static final int OVERHEAD_BYTES = 128;

  private final byte[] keys;

  /** The offset of each key, and then the end of the last one. */
  private final int[] starts;

  PageKeys(List<Bytes> changed) {
    List<Bytes> sorted = changed.stream().sorted().distinct().toList();
    starts = new int[sorted.size() + 1];
    for (int i = 0; i < sorted.size(); i++) {
      starts[i + 1] = starts[i] + sorted.get(i).length();
    }
    keys = Bytes.join(sorted).unsafeArray();
  }

  private PageKeys(byte[] keys, int[] starts) {
    this.keys = keys;
    this.starts = starts;
  }

  /** Merges at least one part, without an object for each key. */
  static PageKeys unionOf(List<PageKeys> parts) {
    int half = parts.size() / 2;
    return half == 0
        ? parts.getFirst()
        : unionOf(parts.subList(0, half)).mergedWith(unionOf(parts.subList(half, parts.size())));
  }

  private PageKeys mergedWith(PageKeys other) {
    byte[] merged = new byte[keys.length + other.keys.length];
    int[] offsets = new int[count() + other.count() + 1];
    int rows = 0;
    for (int own = 0, theirs = 0; own < count() || theirs < other.count(); rows++) {
      int order = own == count() ? 1 : theirs == other.count() ? -1 : compare(own, other, theirs);
      PageKeys from = order <= 0 ? this : other;
      int row = order <= 0 ? own : theirs;
      int length = from.starts[row + 1] - from.starts[row];
      System.arraycopy(from.keys, from.starts[row], merged, offsets[rows], length);
      offsets[rows + 1] = offsets[rows] + length;
      own += order <= 0 ? 1 : 0;
      theirs += order >= 0 ? 1 : 0;
    }
    return new PageKeys(Arrays.copyOf(merged, offsets[rows]), Arrays.copyOf(offsets, rows + 1));
  }

  private int count() {
    return starts.length - 1;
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
    return OVERHEAD_BYTES + keys.length + (long) Integer.BYTES * starts.length;
  }

  boolean hasAnyOf(KeyRange range) {
    byte[] first = range.key().unsafeArray();
    int count = count();
    int low = 0;
    for (int high = count; low < high; ) {
      int middle = (low + high) >>> 1;
      if (compare(middle, first) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    if (low == count) {
      return false;
    }
    return range.isOneKey()
        ? compare(low, first) == 0
        : !range.hasEnd() || compare(low, range.end().unsafeArray()) < 0;
  }

  private int compare(int row, byte[] key) {
    return Arrays.compareUnsigned(keys, starts[row], starts[row + 1], key, 0, key.length);
  }
}
