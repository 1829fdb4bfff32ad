package io.conclave.keyspace.history;

import io.conclave.base.BinaryReader;
import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The places of the changes in the blob of a {@link Page} without bulk removals, sorted by their
 * keys. With them, a watch decodes its own changes and never looks at the others.
 */
final class PageRows {
  private static final int OVERHEAD_BYTES = 128;

  /** The numbers of a {@link Row}. */
  private static final int WIDTH = 4;

  private final int[] rows;

  /**
   * The place of one change.
   *
   * @param offset where its flags are in the blob
   * @param large the number of large values before it
   * @param revision the distance of its revision from the first one of the page
   * @param lastIndex the distance from its revision to the last index of that
   */
  record Row(int offset, int large, int revision, int lastIndex) {}

  PageRows(Page page, Bytes blob) {
    List<Row> sorted = PageCodec.rowsOf(page, blob);
    sorted.sort(Comparator.comparing(row -> keyAt(blob, row.offset)));
    rows = new int[WIDTH * sorted.size()];
    int at = 0;
    for (Row row : sorted) {
      rows[at++] = row.offset;
      rows[at++] = row.large;
      rows[at++] = row.revision;
      rows[at++] = row.lastIndex;
    }
  }

  private static Bytes keyAt(Bytes blob, int offset) {
    return new BinaryReader(blob.borrow(offset + 1, blob.length())).readBorrowed();
  }

  long heapBytes() {
    return OVERHEAD_BYTES + (long) Integer.BYTES * rows.length;
  }

  /** Returns the changes of some keys, oldest first, and without their origins. */
  List<RevisionChanges> decode(Page page, Bytes blob, KeyRange keys) {
    List<Row> wanted = new ArrayList<>();
    for (int at = WIDTH * firstReaching(keys.key(), blob);
        at < rows.length && keys.contains(keyAt(blob, rows[at]));
        at += WIDTH) {
      wanted.add(new Row(rows[at], rows[at + 1], rows[at + 2], rows[at + 3]));
    }
    wanted.sort(Comparator.comparingInt(Row::offset));
    return PageCodec.decode(page, blob, wanted);
  }

  private int firstReaching(Bytes key, Bytes blob) {
    int low = 0;
    for (int high = rows.length / WIDTH; low < high; ) {
      int middle = (low + high) >>> 1;
      if (keyAt(blob, rows[WIDTH * middle]).compareTo(key) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
