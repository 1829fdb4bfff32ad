package io.conclave.reading;

import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/**
 * The ways in which a response gets the bytes of a {@link Value}. They are {@linkplain
 * Bytes#trimmed trimmed}, because a response may wait for its client, and its budget counts only
 * their length.
 */
@FunctionalInterface
public interface ValueReads {
  /** Takes only bytes that are in the heap. It never blocks. */
  ValueReads CACHED =
      value -> {
        Bytes cached = value.cachedOrNull();
        return cached == null ? null : cached.trimmed();
      };

  /** Reads past the cache, for scans. */
  ValueReads UNCACHED = value -> value.read().trimmed();

  /** Reads through the cache, for values that other clients are likely to need soon. */
  ValueReads SHARED = value -> value.readAndCache().trimmed();

  /** Returns the bytes of a value. Only {@link #CACHED} returns null. */
  Bytes bytesOrNull(Value value);

  /**
   * Returns the bytes of a key's value. Only {@link #CACHED} returns null.
   *
   * @throws UnreadableValue with the key in its message
   */
  default Bytes bytesOrNull(Bytes key, Value value) {
    try {
      return bytesOrNull(value);
    } catch (UnreadableValue unreadable) {
      throw unreadable.ofKey(key);
    }
  }

  /**
   * Returns the length of a value that may be on disk, and 0 for one that is always in the heap.
   */
  static int storedBytes(Value value) {
    return value instanceof Bytes ? 0 : value.length();
  }

  /** Whether a future failed because a value was compacted away. */
  static boolean isReleased(Throwable failure) {
    return unreadable(failure)
        .filter(value -> value.reason() == UnreadableValue.Reason.RELEASED)
        .isPresent();
  }

  /** Returns the unreadable value that made a future fail, if that is the cause. */
  static Optional<UnreadableValue> unreadable(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof UnreadableValue value ? Optional.of(value) : Optional.empty();
  }
}
