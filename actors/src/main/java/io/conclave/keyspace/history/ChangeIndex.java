package io.conclave.keyspace.history;

import io.conclave.base.Bytes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which keys the pages of the history change. The first watch that resumes across a page
 * reads it, and all others skip it unless it has one of their keys. Runs of 16 and of 256 pages
 * know which of their parts have each key, so a watch finds its pages in a few steps. The index is
 * local to a member, and only speed depends on it. Thread-safe.
 */
public final class ChangeIndex {
  /** The index is dropped after this many calls of {@link #sweep} without a use. */
  private static final int IDLE_SWEEPS = 60;

  static final int TOP_LEVEL = 2;

  /** A run consists of this many runs of the level below. Those of level 0 are single pages. */
  static final int FAN_OUT = 16;

  /** A larger blob is not kept, because decoding it would hold up an event loop. */
  private static final int BLOB_BYTES_MAX = 256 << 10;

  private final long bytesMax;

  /**
   * For each level, the keys of the runs by their first pages. A page that every history has
   * released takes its entries with it.
   */
  private final List<Map<Page, PageKeys>> levels =
      List.of(new WeakHashMap<>(), new WeakHashMap<>(), new WeakHashMap<>());

  /** The places of the changes in the pages that a second watch has had to read. */
  private final Map<Page, PageRows> rows = new WeakHashMap<>();

  /**
   * The blobs of those pages, until the next {@link #sweep}. Watches that resume together then
   * share one read of each page, and need no thread that may block.
   */
  private final Map<Page, Loaded> loaded = new HashMap<>();

  /** The heap of the keys and rows, and that of the blobs. */
  private long bytes;

  private long blobBytes;
  private int idleSweeps;

  /** A blob with the places of its changes. */
  record Loaded(Bytes blob, PageRows rows) {}

  /** Creates an index that takes no further pages once it has {@code bytesMax} of heap. */
  public ChangeIndex(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  static long pagesOfRun(int level) {
    return Math.powExact(FAN_OUT, level);
  }

  synchronized @Nullable PageKeys keysOf(int level, Page first) {
    idleSweeps = 0;
    return levels.get(level).get(first);
  }

  /**
   * Adds the run that begins with page {@code first}, if all its parts are known. A run never has a
   * page with a bulk removal, whose keys are not in the blob.
   */
  @Nullable PageKeys addRun(int level, PagedHistory history, long first) {
    List<PageKeys> parts = new ArrayList<>();
    for (int i = FAN_OUT - 1; i >= 0; i--) {
      Page page = history.page(first + i * pagesOfRun(level - 1));
      PageKeys part = keysOf(level - 1, page);
      if (part == null || !page.removals().isEmpty() || !hasRoom()) {
        return null;
      }
      parts.add(part);
    }
    return add(level, history.page(first), PageKeys.unionOf(parts.reversed()));
  }

  synchronized @Nullable Loaded loaded(Page page) {
    idleSweeps = 0;
    return loaded.get(page);
  }

  /** Returns the rows of a page, unless it has a bulk removal, or the index has no room. */
  @Nullable PageRows rowsOf(Page page, Bytes blob, PageKeys keys) {
    PageRows known;
    synchronized (this) {
      known = rows.get(page);
      // The keys of further pages save more time, so they keep half of the room.
      if (known == null && (!page.removals().isEmpty() || bytes >= bytesMax / 2)) {
        return null;
      }
    }
    return add(page, new Loaded(blob, known != null ? known : new PageRows(page, blob, keys)));
  }

  private synchronized PageRows add(Page page, Loaded read) {
    bytes += rows.putIfAbsent(page, read.rows) == null ? read.rows.heapBytes() : 0;
    int size = read.blob.retainedBytes();
    boolean fits = size <= BLOB_BYTES_MAX && blobBytes + size <= (bytesMax - bytes) / 2;
    blobBytes += fits && loaded.putIfAbsent(page, read) == null ? size : 0;
    return read.rows;
  }

  synchronized boolean hasRoom() {
    return bytes() < bytesMax;
  }

  PageKeys add(Page page, List<Bytes> changed) {
    return add(0, page, PageKeys.of(changed));
  }

  private synchronized PageKeys add(int level, Page first, PageKeys keys) {
    if (hasRoom() && levels.get(level).putIfAbsent(first, keys) == null) {
      bytes += keys.heapBytes();
    }
    return keys;
  }

  /**
   * Frees the room of the blobs, of released pages, and of an unused index. Must be called every
   * second.
   */
  public synchronized void sweep() {
    loaded.clear();
    blobBytes = 0;
    if (++idleSweeps >= IDLE_SWEEPS) {
      idleSweeps = 0;
      levels.forEach(Map::clear);
      rows.clear();
    }
    bytes =
        levels.stream().flatMap(runs -> runs.values().stream()).mapToLong(PageKeys::heapBytes).sum()
            + rows.values().stream().mapToLong(PageRows::heapBytes).sum();
  }

  /** Returns the heap that the index takes. */
  public synchronized long bytes() {
    return bytes + blobBytes;
  }
}
