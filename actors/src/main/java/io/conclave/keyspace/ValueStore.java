package io.conclave.keyspace;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import java.util.List;

/** Where a member keeps its large values. Thread-safe. */
@FunctionalInterface
public interface ValueStore {
  /** Keeps all values in the heap. */
  ValueStore IN_HEAP = (bytes, logIndex) -> bytes;

  /**
   * Returns a value with these bytes, which are written to the disk later. Never blocks.
   *
   * @param logIndex the index of the entry that adds the value. Only a snapshot at this index or a
   *     later one can show that the value is no longer needed
   */
  Value keep(Bytes bytes, long logIndex);

  /** Returns the values that were found damaged and are not repaired yet. Never blocks. */
  default List<DiskValue> damaged() {
    return List.of();
  }

  /**
   * Whether a snapshot would help to return disk space or to record a repair. Never blocks.
   *
   * @param liveBytes an estimate of the size of all values that are still needed
   */
  default boolean wantsSnapshot(long liveBytes) {
    return false;
  }

  /** Returns the current figures of the store. Never blocks. */
  default Usage usage() {
    return new Usage(0, 0);
  }

  /**
   * The state of the value files.
   *
   * @param diskBytes the size of all files, including values that are no longer needed
   * @param damagedValues the number of needed values that are damaged and not repaired yet
   */
  record Usage(long diskBytes, long damagedValues) {}
}
