package io.conclave.persistence.values;

import io.conclave.base.Bytes;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Keeps the bytes of the values that were written or read last in the heap, up to a limit. The
 * oldest are evicted first, so reading a cached value takes no lock.
 */
final class ValueCache {
  private final long bytesMax;
  private final Deque<Cached> oldestFirst = new ArrayDeque<>();
  private long bytes;

  /** The bytes may be a view, which counts with all that it keeps alive. */
  private record Cached(StoredValue value, int bytes) {}

  ValueCache(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Caches the bytes of a value that has been written. */
  synchronized void add(StoredValue value, Bytes content) {
    if (value.length() > bytesMax / 2) {
      value.cache(null);
      return;
    }
    value.cache(content);
    oldestFirst.add(new Cached(value, content.retainedBytes()));
    bytes += content.retainedBytes();
    while (bytes > bytesMax) {
      Cached evicted = oldestFirst.remove();
      evicted.value.cache(null);
      bytes -= evicted.bytes;
    }
  }
}
