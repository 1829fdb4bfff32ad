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
  private final Deque<StoredValue> oldestFirst = new ArrayDeque<>();
  private long bytes;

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
    oldestFirst.add(value);
    bytes += value.length();
    while (bytes > bytesMax) {
      StoredValue evicted = oldestFirst.remove();
      evicted.cache(null);
      bytes -= evicted.length();
    }
  }
}
