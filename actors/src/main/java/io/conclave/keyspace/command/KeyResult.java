package io.conclave.keyspace.command;

import io.conclave.base.Bytes;
import io.conclave.base.ShortLists;
import io.conclave.base.Value;
import io.conclave.collection.LazyList;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.Revisions;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/** The result of a {@link KeyOperation}. */
public sealed interface KeyResult {
  /** The weight in {@link #bytes} of a part that is lazy or deferred, and so of unknown size. */
  long UNREAD_BYTES = 1 << 20;

  /**
   * A key with its value and metadata, as v3 returns it.
   *
   * @param lease the id of the key's lease, or 0 for none
   */
  record KeyValue(Bytes key, Value content, Revisions revisions, long lease) {
    /** Returns the bytes of {@link #content}, which may read the disk. */
    public Bytes value() {
      return content.read();
    }

    private long bytes() {
      return HistoryLimits.EVENT_BYTES + key.length() + (long) content.length();
    }

    public long copiedBytes() {
      return copiedBytes(key.length(), content.length());
    }

    /** Returns the heap that one key takes in addition to the tree, which shares a long value. */
    public static long copiedBytes(int keyLength, int valueLength) {
      return HistoryLimits.EVENT_BYTES
          + keyLength
          + (valueLength < HeapBytes.SHARED_VALUE_BYTES_MIN ? valueLength : 0L);
    }
  }

  /**
   * The result of a range.
   *
   * @param keys the returned keys; a {@link LazyList} if there are many
   * @param more whether the limit cut off further keys
   * @param count the number of all keys in the range, ignoring limit and filters
   */
  record Found(List<KeyValue> keys, boolean more, long count) implements KeyResult {}

  /** The result of a put, with the previous key if it existed and was requested. */
  record Written(Optional<KeyValue> previous) implements KeyResult {}

  /**
   * The result of a delete.
   *
   * @param previous the deleted keys, empty unless requested; a {@link LazyList} if there are many
   */
  record Deleted(long count, List<KeyValue> previous) implements KeyResult {}

  /**
   * The result of a transaction.
   *
   * @param results the results of the branch that was executed
   */
  record Decided(boolean succeeded, List<KeyResult> results) implements KeyResult {}

  /**
   * A large range within a write. Every member applies the write, but only the one that responds
   * needs the keys. It reads them later, outside the apply loop, from the tree of that moment.
   */
  record Deferred(Supplier<KeyResult> read) implements KeyResult {}

  /** Returns this result with all {@link Deferred} parts read, which may take long. */
  default KeyResult resolved() {
    return switch (this) {
      case Deferred deferred -> deferred.read.get();
      case Decided(boolean succeeded, List<KeyResult> results) ->
          new Decided(succeeded, ShortLists.map(results, KeyResult::resolved));
      default -> this;
    };
  }

  /** Returns the size of the keys and values in it, which it may share with the tree. */
  default long bytes() {
    return sum(KeyValue::bytes, UNREAD_BYTES);
  }

  /** Returns the heap that this result takes in addition to the tree. */
  default long copiedBytes() {
    return sum(KeyValue::copiedBytes, 0);
  }

  private long sum(ToLongFunction<KeyValue> each, long unread) {
    return HistoryLimits.EVENT_BYTES
        + switch (this) {
          case Found found -> sum(found.keys, each, unread);
          case Written written -> written.previous.map(each::applyAsLong).orElse(0L);
          case Deleted deleted -> sum(deleted.previous, each, unread);
          case Decided decided ->
              ShortLists.sum(decided.results, result -> result.sum(each, unread));
          case Deferred deferred -> unread;
        };
  }

  private static long sum(List<KeyValue> keys, ToLongFunction<KeyValue> each, long unread) {
    return keys instanceof LazyList ? unread : ShortLists.sum(keys, each);
  }
}
