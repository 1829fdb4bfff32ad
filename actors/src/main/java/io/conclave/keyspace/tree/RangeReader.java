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
  /** Ranges with more keys count as the whole store when the memory for a sort is estimated. */
  private static final int COUNTED_KEYS_MAX = 256;

  private RangeReader() {}

  /**
   * @param root must not change while the result is in use
   * @param copiedBytesMax a result that would take more heap is lazy
   */
  public static Found read(Directory root, Range range, long copiedBytesMax) {
    if (range.keys().isOneKey()) {
      return readOne(root, range);
    }
    long count = new FlatWalk(root, range.keys()).countRest();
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

  /** Returns an upper bound of the heap that sorting the result takes, in constant time. */
  public static long sortBytes(Directory root, Range range) {
    if (!isSorted(range) || range.countOnly() || range.keys().isOneKey()) {
      return 0;
    }
    long counted = sum(root, range.keys(), walk -> 1, COUNTED_KEYS_MAX);
    long keys = counted > COUNTED_KEYS_MAX ? root.keys() : counted;
    return SortedKeys.heapBytes(range.limit() > 0 ? Math.min(range.limit(), keys) : keys);
  }

  /**
   * Returns the size of all keys and values in a range, with a fixed overhead for each key.
   *
   * @param bytesMax counting stops above this size
   */
  public static long bytes(Directory root, KeyRange keys, long bytesMax) {
    return sum(
        root,
        keys,
        walk -> HistoryLimits.EVENT_BYTES + walk.key().length() + (long) walk.file().valueLength(),
        bytesMax);
  }

  /** Like {@link #bytes}, but without the values that a result shares with the tree. */
  public static long copiedBytes(Directory root, KeyRange keys, long bytesMax) {
    return sum(
        root,
        keys,
        walk -> KeyValue.copiedBytes(walk.key().length(), walk.file().valueLength()),
        bytesMax);
  }

  private static long sum(Directory root, KeyRange keys, ToLongFunction<FlatWalk> each, long max) {
    FlatWalk walk = new FlatWalk(root, keys);
    long sum = 0;
    while (sum <= max && walk.next()) {
      sum += each.applyAsLong(walk);
    }
    return sum;
  }
}
