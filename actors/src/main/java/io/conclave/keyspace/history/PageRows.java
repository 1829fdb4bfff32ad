package io.conclave.keyspace.history;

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

  private final PageKeys keys;

  /** For each of the {@link #keys}, the position of its first row, and then the number of rows. */
  private final int[] firstRows;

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

  /** Sorts the changes of a page by counting them for each of its keys. */
  PageRows(Page page, Bytes blob, PageKeys keys) {
    List<Bytes> changed = new ArrayList<>();
    List<Row> unsorted = PageCodec.rowsOf(page, blob, changed);
    this.keys = keys;
    firstRows = new int[keys.count() + 1];
    int[] positions = new int[changed.size()];
    for (int i = 0; i < positions.length; i++) {
      positions[i] = keys.firstReaching(changed.get(i));
      firstRows[positions[i]]++;
    }
    for (int key = 1; key < firstRows.length; key++) {
      firstRows[key] += firstRows[key - 1];
    }
    rows = new int[WIDTH * positions.length];
    for (int i = positions.length - 1; i >= 0; i--) {
      Row row = unsorted.get(i);
      int at = WIDTH * --firstRows[positions[i]];
      rows[at] = row.offset;
      rows[at + 1] = row.large;
      rows[at + 2] = row.revision;
      rows[at + 3] = row.lastIndex;
    }
  }

  long heapBytes() {
    return OVERHEAD_BYTES + (long) Integer.BYTES * (rows.length + firstRows.length);
  }

  /** Returns the changes of some keys, in the order of the blob. */
  List<Row> of(KeyRange range) {
    int first = keys.firstReaching(range.key());
    int end = keys.endOf(range, first);
    List<Row> wanted = new ArrayList<>(firstRows[end] - firstRows[first]);
    for (int at = WIDTH * firstRows[first]; at < WIDTH * firstRows[end]; at += WIDTH) {
      wanted.add(new Row(rows[at], rows[at + 1], rows[at + 2], rows[at + 3]));
    }
    if (end - first > 1) {
      wanted.sort(Comparator.comparingInt(Row::offset));
    }
    return wanted;
  }
}
