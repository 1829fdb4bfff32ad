package io.conclave.keyspace;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import java.util.List;

/** Where a member keeps its large values. Thread-safe. */
@FunctionalInterface
public interface ValueStore {
  /** Keeps all values in the heap. */
  ValueStore IN_HEAP = (bytes, logIndex) -> bytes.trimmed();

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

  /** Whether {@code value} is among {@link #damaged}. Never blocks. */
  default boolean isDamaged(DiskValue value) {
    return false;
  }

  /** Counts how often a value was added to {@link #damaged}. Never blocks. */
  default long findings() {
    return 0;
  }

  /** Describes the last damage that was found in a {@linkplain DiskValue#file file}. */
  default String finding(String file) {
    return "";
  }

  /**
   * Returns for how many values damage has ended since the last call, in whatever way. Never
   * blocks.
   */
  default long takeHealed() {
    return 0;
  }

  /** Removes values that are no longer needed from {@link #damaged}. Never blocks. */
  default void forget(List<DiskValue> unused) {}

  /** Returns damaged values that a reader has asked for since the last call. Never blocks. */
  default List<DiskValue> takeAwaited() {
    return List.of();
  }

  /**
   * Returns the files that a read found damaged since the last call, or that were deleted, replaced
   * or truncated meanwhile. All their values should be {@linkplain DiskValue#verify verified}. May
   * block.
   */
  default List<String> takeSuspectedFiles() {
    return List.of();
  }

  /**
   * Blocks until all repaired values have left the heap, and returns false if they can't be
   * written.
   */
  default boolean writeRepaired() {
    return true;
  }

  /**
   * Whether a snapshot would help to return disk space or to record a repair. Never blocks.
   *
   * @param liveBytes an estimate of the size of all values that are still needed
   */
  default boolean wantsSnapshot(long liveBytes) {
    return false;
  }

  /**
   * Keeps the current values readable until the result is run, even after a compaction, unless the
   * disk needs their space.
   */
  default Runnable holdWhileRoom() {
    return () -> {};
  }

  /** Whether a transfer or a backup is reading all values, or preparing to do so. */
  default boolean isExporting() {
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
