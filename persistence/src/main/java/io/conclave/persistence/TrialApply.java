package io.conclave.persistence;

import io.conclave.base.Bytes;
import io.conclave.base.HeapArray;
import io.conclave.base.Value;
import io.conclave.keyspace.AppliedTree;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.snapshot.HeapRoom;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.SnapshotMeta;
import java.util.List;

/**
 * Finds out whether the keys that a recovered log adds will fit the heap, by applying it to a tree
 * that is thrown away. The size of the log does not show that: it may add keys or replace them.
 */
final class TrialApply {
  /** An upper bound of the heap that a byte of the log adds to the tree. */
  private static final int GROWTH_FACTOR = 4;

  private static final int BATCH_ENTRIES = 16;

  /**
   * A large value, which the member will keep on disk. It reads as zeros, so a comparison with it
   * may take the other branch; that only makes the trial less exact.
   */
  private record Dropped(int length) implements Value {
    @Override
    public Bytes cachedOrNull() {
      return null;
    }

    @Override
    public Bytes read() {
      return Bytes.adopt(new byte[length]);
    }
  }

  private TrialApply() {}

  /** Throws {@link HeapRoom.Exhausted} if the heap can't hold the result. */
  static void run(KeySpace tree, RecoveredState state) {
    LogPosition covered = state.snapshot().map(SnapshotMeta::position).orElse(LogPosition.ORIGIN);
    List<LogEntry> entries =
        state.entries().stream().filter(entry -> entry.index() > covered.index()).toList();
    long logBytes = entries.stream().mapToLong(TrialApply::commandBytes).sum();
    if (GROWTH_FACTOR * logBytes <= HeapRoom.unusedBytes()) {
      return;
    }
    long wastedBytes = wastedBytes(state.entries());
    var applied = new AppliedTree(tree, covered, (bytes, logIndex) -> new Dropped(bytes.length()));
    for (int done = 0; done < entries.size(); ) {
      int end = Math.min(done + BATCH_ENTRIES, entries.size());
      try {
        done += applied.apply(entries.subList(done, end)).outcomes().size();
      } catch (RuntimeException undecided) {
        return; // the entry has a fault that the member will report
      }
      HeapRoom.require(wastedBytes);
    }
  }

  /** Returns the heap that is lost beside large entries, which the JVM does not report as used. */
  static long wastedBytes(List<LogEntry> entries) {
    return entries.stream()
        .mapToLong(TrialApply::commandBytes)
        .map(length -> HeapArray.bytesOf(length) - HeapArray.objectBytesOf(length))
        .sum();
  }

  private static long commandBytes(LogEntry entry) {
    return entry.payload() instanceof LogEntry.Payload.Command(Bytes bytes)
        ? bytes.retainedBytes()
        : 0;
  }
}
