package io.conclave.keyspace.tree;

import io.conclave.collection.LazyList;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyOperation.Order;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.SortTarget;
import io.conclave.keyspace.command.KeyResult.Found;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.key.KeyRange;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.ToLongFunction;

/**
 * Reads v3 ranges from a tree. A small result is copied. A large one is a {@link LazyList} that
 * reads the tree again when the response is sent, so no result is too large for the heap.
 */
public final class RangeReader {
  private RangeReader() {}

  /**
   * @param root must not change while the result is in use
   * @param copiedBytesMax a result that would take more heap is lazy
   */
  public static Found read(Directory root, Range range, long copiedBytesMax) {
    if (range.keys().isOneKey()) {
      return readOne(root, range);
    }
    long count = KeyCount.of(root, range.keys());
    if (range.countOnly()) {
      return new Found(List.of(), false, count);
    }
    long limit = range.limit() > 0 ? Math.min(range.limit(), count) : count;
    long matches = range.isFiltered() ? countMatches(root, range, limit + 1) : count;
    int size = (int) Math.min(limit, matches);
    // With a sort target but neither an order nor a filter, etcd sorts only what it has fetched.
    long scannedMax = range.order() == Order.NONE && !range.isFiltered() ? limit + 1 : count;
    List<KeyValue> keys =
        new LazyList<>(
            size,
            () ->
                isSorted(range)
                    ? new SortedKeys(root, range, size, scannedMax)
                    : inKeyOrder(root, range, size));
    return new Found(copiedIfSmall(keys, copiedBytesMax), matches > limit, count);
  }

  private static Found readOne(Directory root, Range range) {
    FileNode file = root.keyOrNull(range.keys().key());
    return file == null || range.countOnly() || !file.matches(range)
        ? new Found(List.of(), false, file == null ? 0 : 1)
        : new Found(List.of(file.toKeyValue(range.keys().key(), !range.keysOnly())), false, 1);
  }

  private static long countMatches(Directory root, Range range, long matchesMax) {
    FlatWalk walk = new FlatWalk(root, range.keys());
    long matches = 0;
    while (matches < matchesMax && walk.next()) {
      matches += walk.file().matches(range) ? 1 : 0;
    }
    return matches;
  }

  private static boolean isSorted(Range range) {
    return range.target() != SortTarget.KEY || range.order() == Order.DESCEND;
  }

  private static Iterator<KeyValue> inKeyOrder(Directory root, Range range, int size) {
    FlatWalk walk = new FlatWalk(root, range.keys());
    return new Iterator<>() {
      private int remaining = size;

      @Override
      public boolean hasNext() {
        return remaining > 0;
      }

      @Override
      public KeyValue next() {
        while (remaining > 0 && walk.next()) {
          if (walk.file().matches(range)) {
            remaining--;
            return walk.file().toKeyValue(walk.key(), !range.keysOnly());
          }
        }
        throw new NoSuchElementException();
      }
    };
  }

  private static List<KeyValue> copiedIfSmall(List<KeyValue> lazy, long bytesMax) {
    if (lazy.size() > bytesMax / HistoryLimits.EVENT_BYTES) {
      return lazy;
    }
    List<KeyValue> copy = new ArrayList<>(lazy.size());
    long bytes = 0;
    for (KeyValue each : lazy) {
      bytes += each.copiedBytes();
      if (bytes > bytesMax) {
        return lazy;
      }
      copy.add(each);
    }
    return copy;
  }

  /** Returns an upper bound of the heap that sorting the result takes, in logarithmic time. */
  public static long sortBytes(Directory root, Range range) {
    if (!isSorted(range) || range.countOnly() || range.keys().isOneKey()) {
      return 0;
    }
    long keys = KeyCount.of(root, range.keys());
    return SortedKeys.heapBytes(range.limit() > 0 ? Math.min(range.limit(), keys) : keys);
  }

  /**
   * Returns the size of all keys and values in a range, with a fixed overhead for each key.
   *
   * @param bytesMax counting stops above this size
   */
  public static long bytes(Directory root, KeyRange keys, long bytesMax) {
    return sum(root, keys, RangeReader::bytesOfCurrent, Long.MAX_VALUE, bytesMax);
  }

  /**
   * Like {@link #bytes}, but only of the keys that {@link #read} visits. A page in key order visits
   * just its own keys, and a count costs about as much as one key.
   */
  public static long scannedBytes(Directory root, Range range, long bytesMax) {
    boolean isPage = range.limit() > 0 && !isSorted(range) && !range.isFiltered();
    long keysMax = range.countOnly() ? 1 : isPage ? range.limit() : Long.MAX_VALUE;
    return sum(root, range.keys(), RangeReader::bytesOfCurrent, keysMax, bytesMax);
  }

  private static long bytesOfCurrent(FlatWalk walk) {
    return HistoryLimits.EVENT_BYTES + walk.key().length() + (long) walk.file().valueLength();
  }

  /** Like {@link #bytes}, but without the values that a result shares with the tree. */
  public static long copiedBytes(Directory root, KeyRange keys, long bytesMax) {
    return sum(
        root,
        keys,
        walk -> KeyValue.copiedBytes(walk.key().length(), walk.file().valueLength()),
        Long.MAX_VALUE,
        bytesMax);
  }

  private static long sum(
      Directory root, KeyRange keys, ToLongFunction<FlatWalk> each, long keysMax, long max) {
    FlatWalk walk = new FlatWalk(root, keys);
    long sum = 0;
    for (long visited = 0; visited < keysMax && sum <= max && walk.next(); visited++) {
      sum += each.applyAsLong(walk);
    }
    return sum;
  }
}
