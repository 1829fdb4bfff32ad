package io.conclave.keyspace.key;

import io.conclave.base.Bytes;
import io.conclave.base.Value;

/**
 * Takes over the large values that a command adds to the key space, so that they can leave the
 * heap.
 */
@FunctionalInterface
public interface ValueKeeper {
  /** Keeps all values in the heap. */
  ValueKeeper IN_HEAP = Bytes::trimmed;

  /**
   * Returns a value with these bytes, however short they are. They may be {@linkplain Bytes#borrow
   * borrowed} from a log entry. Never blocks.
   */
  Value keep(Bytes bytes);

  /** Keeps {@code value} if it is large and not kept yet, and otherwise returns it as it is. */
  default Value keepIfLarge(Value value) {
    return value instanceof Bytes bytes && bytes.length() >= HeapBytes.SHARED_VALUE_BYTES_MIN
        ? keep(bytes)
        : value;
  }
}
