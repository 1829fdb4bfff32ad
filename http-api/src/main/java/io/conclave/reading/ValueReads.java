package io.conclave.reading;

import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/** The ways in which a response gets the bytes of a {@link Value}. */
public enum ValueReads {
  /** Takes only bytes that are in the heap. It never blocks. */
  CACHED,

  /** Reads past the cache, for scans. */
  UNCACHED,

  /** Reads through the cache, for values that other clients are likely to need soon. */
  SHARED;

  /**
   * Returns the bytes of a key's value. Only {@link #CACHED} returns null.
   *
   * @throws UnreadableValue with the key in its message
   */
  public Bytes bytesOrNull(Bytes key, Value value) {
    try {
      return switch (this) {
        case CACHED -> value.cachedOrNull();
        case UNCACHED -> value.read();
        case SHARED -> value.readAndCache();
      };
    } catch (UnreadableValue unreadable) {
      throw unreadable.ofKey(key);
    }
  }

  /**
   * Returns the length of a value that may be on disk, and 0 for one that is always in the heap.
   */
  public static int storedBytes(Value value) {
    return value instanceof Bytes ? 0 : value.length();
  }

  /** Whether a future failed because a value was compacted away. */
  public static boolean isReleased(Throwable failure) {
    return unreadable(failure)
        .filter(value -> value.reason() == UnreadableValue.Reason.RELEASED)
        .isPresent();
  }

  /** Returns the unreadable value that made a future fail, if that is the cause. */
  public static Optional<UnreadableValue> unreadable(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof UnreadableValue value ? Optional.of(value) : Optional.empty();
  }
}
