package io.conclave.raft.core;

import io.conclave.base.Require;
import java.util.List;

/**
 * One atomic, synced write to the journal. On replay, an {@link Appended} whose first entry has
 * index <i>i</i> first discards everything from <i>i</i> on, after checking that {@code before}
 * matches the log; a {@link HardStateSaved} discards nothing; a {@link Restored} discards the whole
 * log.
 */
public sealed interface JournalEvent {
  HardState hardState();

  /**
   * Entries were appended to the log.
   *
   * @param before position of the entry that precedes {@code entries}
   * @param entries contiguous, not empty
   */
  record Appended(HardState hardState, LogPosition before, List<LogEntry> entries)
      implements JournalEvent {
    public Appended {
      entries = List.copyOf(entries);
      Require.require(!entries.isEmpty(), "the append after %s has no entries", before);
      long index = before.index();
      for (LogEntry entry : entries) {
        Require.require(entry.index() == ++index, "entry %s is not at %d", entry.position(), index);
      }
    }
  }

  record HardStateSaved(HardState hardState) implements JournalEvent {}

  /**
   * A snapshot from another member replaced the log, which restarts after it.
   *
   * @param snapshot the snapshot, whose file was complete and synced before this event
   */
  record Restored(HardState hardState, SnapshotMeta snapshot) implements JournalEvent {}
}
