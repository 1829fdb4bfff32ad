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

  private record Cached(StoredValue value, Bytes content) {}

  ValueCache(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Caches the bytes of a value that has been written. */
  synchronized void add(StoredValue value, Bytes content) {
    if (value.length() > bytesMax / 2) {
      value.cache(null);
      return;
    }
    Bytes kept = content.retainedBytes() > bytesMax / 2 ? content.trimmed() : content;
    value.cache(kept);
    bytes += bytesBeside(kept, oldestFirst.peekLast());
    oldestFirst.add(new Cached(value, kept));
    while (bytes > bytesMax) {
      Cached evicted = oldestFirst.remove();
      evicted.value.cache(null);
      bytes -= bytesBeside(evicted.content, oldestFirst.peekFirst());
    }
  }

  /**
   * The values of a transaction are views of its log entry, which counts once, until the last of
   * them is evicted.
   */
  private static int bytesBeside(Bytes content, Cached neighbourOrNull) {
    return content.retainedBytesBeside(
        neighbourOrNull == null ? Bytes.EMPTY : neighbourOrNull.content);
  }
}
