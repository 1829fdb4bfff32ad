package io.conclave.keyspace.history;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import java.util.ArrayList;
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

  static PageKeys unionOf(List<PageKeys> parts) {
    List<Bytes> all = new ArrayList<>();
    for (PageKeys part : parts) {
      for (int i = 1; i < part.starts.length; i++) {
        all.add(Bytes.adopt(Arrays.copyOfRange(part.keys, part.starts[i - 1], part.starts[i])));
      }
    }
    return new PageKeys(all);
  }

  long heapBytes() {
    return OVERHEAD_BYTES + keys.length + (long) Integer.BYTES * starts.length;
  }

  boolean hasAnyOf(KeyRange range) {
    byte[] first = range.key().unsafeArray();
    int count = starts.length - 1;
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
