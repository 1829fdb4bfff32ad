package io.conclave.keyspace.history;

import static io.conclave.base.Require.require;

import io.conclave.keyspace.command.HistoryLimits;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.LongUnaryOperator;
import java.util.function.ToLongFunction;

/**
 * An immutable, bounded log of consecutively numbered values, on which both histories are built. An
 * append keeps the longest suffix that is within the limits, and always the newest value. So
 * members that reached the same state in different ways hold the same values.
 *
 * <p>The values are stored in closed chunks and a tail. An append copies the tail, which is short
 * however long the log is. The tail is closed when it is full or holds a sixteenth of the byte
 * limit. Dropped values stay in memory only as long as their chunk, so they never take more than
 * that.
 *
 * @param <T> the type of the values, which may be null
 */
final class BoundedLog<T> {
  private static final int CHUNK_VALUES = 64;

  /** A chunk is closed when it would exceed the byte limit divided by this number. */
  private static final int CHUNK_BYTES_DIVISOR = 16;

  private final HistoryLimits limits;
  private final ToLongFunction<T> bytesOf;

  /** Number of the newest value. */
  private final long newest;

  /** Number of values in the log. The chunks and the tail may still hold a few dropped ones. */
  private final int size;

  /** Total size of the values in the log, not counting dropped ones. */
  private final long bytes;

  /** The closed chunks, oldest first. Each holds at least one value that has not been dropped. */
  private final Chunk[] closed;

  private final Object[] tail;
  private final long tailBytes;

  private BoundedLog(
      HistoryLimits limits,
      ToLongFunction<T> bytesOf,
      long newest,
      int size,
      long bytes,
      Chunk[] closed,
      Object[] tail,
      long tailBytes) {
    this.limits = limits;
    this.bytesOf = bytesOf;
    this.newest = newest;
    this.size = size;
    this.bytes = bytes;
    this.closed = closed;
    this.tail = tail;
    this.tailBytes = tailBytes;
  }

  /** Consecutive values, of which the oldest has the number {@code first}. */
  private record Chunk(long first, Object[] values) {
    long last() {
      return first + values.length - 1;
    }
  }

  /** Returns an empty log whose next value has the number after {@code newest}. */
  static <T> BoundedLog<T> startingAfter(
      long newest, HistoryLimits limits, ToLongFunction<T> bytesOf) {
    return new BoundedLog<>(limits, bytesOf, newest, 0, 0, new Chunk[0], new Object[0], 0);
  }

  /** Returns an empty log that drops values only through {@link #from}. */
  static <T> BoundedLog<T> unlimited() {
    return startingAfter(0, HistoryLimits.ofEvents(Integer.MAX_VALUE), value -> 0);
  }

  HistoryLimits limits() {
    return limits;
  }

  /** Returns the total size of the values, as counted against the byte limit. */
  long bytes() {
    return bytes;
  }

  int size() {
    return size;
  }

  long newest() {
    return newest;
  }

  /** Number of the oldest value that is kept, or of the next value if the log is empty. */
  long oldest() {
    return newest - size + 1;
  }

  /** Returns the value with that number, which must still be in the log. */
  @SuppressWarnings("unchecked") // the arrays hold only appended values
  T at(long number) {
    require(number >= oldest() && number <= newest, "the log does not hold value %d", number);
    long fromNewest = newest - number;
    if (fromNewest < tail.length) {
      return (T) tail[tail.length - 1 - (int) fromNewest];
    }
    Chunk chunk = closed[chunkOf(number)];
    return (T) chunk.values[(int) (number - chunk.first)];
  }

  private int chunkOf(long number) {
    int low = 0;
    int high = closed.length - 1;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (closed[middle].last() < number) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Returns an {@linkplain #unlimited unlimited} log with one of its values replaced. */
  BoundedLog<T> with(long number, T value) {
    Chunk[] chunks = closed.clone();
    Object[] newestValues = tail.clone();
    if (newest - number < tail.length) {
      newestValues[tail.length - 1 - (int) (newest - number)] = value;
    } else {
      int at = chunkOf(number);
      chunks[at] = new Chunk(closed[at].first, closed[at].values.clone());
      chunks[at].values[(int) (number - chunks[at].first)] = value;
    }
    return new BoundedLog<>(limits, bytesOf, newest, size, bytes, chunks, newestValues, tailBytes);
  }

  /** Returns a copy of the values, oldest first. */
  List<T> toList() {
    List<T> values = new ArrayList<>(size);
    for (long number = oldest(); number <= newest; number++) {
      values.add(at(number));
    }
    return values;
  }

  /**
   * Returns the number of the first value whose key is at least {@code wanted}, or the next number
   * if there is none. The keys must ascend.
   */
  long firstReaching(long wanted, ToLongFunction<T> keyOf) {
    // Fast path: watches that are up to date request the newest value or the next.
    long from = size > 2 && keyOf.applyAsLong(at(newest - 1)) < wanted ? newest : oldest();
    return firstReaching(wanted, from, newest + 1, number -> keyOf.applyAsLong(at(number)));
  }

  /**
   * Returns the first number from {@code from} on whose key is at least {@code wanted}, or {@code
   * end} if there is none before it. The keys must be ascending.
   */
  static long firstReaching(long wanted, long from, long end, LongUnaryOperator keyOf) {
    long low = from;
    long high = end;
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (keyOf.applyAsLong(middle) < wanted) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Returns the log with {@code value} appended, and with old values dropped to fit the limits. */
  BoundedLog<T> append(T value) {
    long added = bytesOf.applyAsLong(value);
    int kept = size;
    long keptBytes = bytes;
    while (kept > 0 && !limits.allow(kept + 1, keptBytes + added)) {
      keptBytes -= bytesOf.applyAsLong(at(newest - kept + 1));
      kept--;
    }
    boolean closes =
        tail.length == CHUNK_VALUES
            || tail.length > 0 && tailBytes + added > limits.bytesMax() / CHUNK_BYTES_DIVISOR;
    Chunk[] chunks = chunksFrom(newest - kept + 1, closes);
    Object[] values = closes ? new Object[1] : Arrays.copyOf(tail, tail.length + 1);
    values[values.length - 1] = value;
    long inTail = (closes ? 0 : tailBytes) + added;
    return new BoundedLog<>(
        limits, bytesOf, newest + 1, kept + 1, keptBytes + added, chunks, values, inTail);
  }

  /**
   * Returns the chunks that hold values from {@code oldest} on, including the tail if it closes.
   */
  private Chunk[] chunksFrom(long oldest, boolean tailCloses) {
    int forgotten = 0;
    while (forgotten < closed.length && closed[forgotten].last() < oldest) {
      forgotten++;
    }
    boolean closesTail = tailCloses && oldest <= newest;
    if (forgotten == 0 && !closesTail) {
      return closed;
    }
    int count = closed.length - forgotten;
    Chunk[] chunks = Arrays.copyOfRange(closed, forgotten, closed.length + (closesTail ? 1 : 0));
    if (closesTail) {
      chunks[count] = new Chunk(newest - tail.length + 1, tail);
    }
    return chunks;
  }

  /** Returns the log with other limits. Values that were already dropped do not come back. */
  BoundedLog<T> resized(HistoryLimits changed) {
    long first = Math.max(oldest(), newest - changed.eventsMax() + 1);
    BoundedLog<T> resized = startingAfter(first - 1, changed, bytesOf);
    for (long number = first; number <= newest; number++) {
      resized = resized.append(at(number));
    }
    return resized;
  }

  /**
   * Returns the log without the values before {@code first}, which must be in the log or the next
   * number. The result does not refer to them any more.
   */
  BoundedLog<T> from(long first) {
    long rest = bytes;
    for (long number = oldest(); number < first; number++) {
      rest -= bytesOf.applyAsLong(at(number));
    }
    int kept = (int) (newest - first + 1);
    Chunk[] chunks = chunksFrom(first, false).clone();
    if (chunks.length > 0 && chunks[0].first < first) {
      chunks[0] = new Chunk(first, lastOf(chunks[0].values, (int) (chunks[0].last() - first + 1)));
    }
    Object[] values = lastOf(tail, Math.min(kept, tail.length));
    return new BoundedLog<>(
        limits, bytesOf, newest, kept, rest, chunks, values, Math.min(tailBytes, rest));
  }

  private static Object[] lastOf(Object[] values, int count) {
    return Arrays.copyOfRange(values, values.length - count, values.length);
  }

  /** True if both hold the same values under the same numbers, and have the same count limit. */
  @Override
  public boolean equals(Object other) {
    if (!(other instanceof BoundedLog<?> that)
        || limits.eventsMax() != that.limits.eventsMax()
        || newest != that.newest
        || size != that.size) {
      return false;
    }
    for (long number = oldest(); number <= newest; number++) {
      if (!Objects.equals(at(number), that.at(number))) {
        return false;
      }
    }
    return true;
  }

  @Override
  public int hashCode() {
    return Objects.hash(limits.eventsMax(), newest, size);
  }
}
