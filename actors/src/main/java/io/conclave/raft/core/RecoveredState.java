package io.conclave.raft.core;

import static io.conclave.base.Require.require;

import java.util.List;
import java.util.Optional;

/**
 * The Raft state that a member reads from its disk when it starts.
 *
 * @param snapshot the snapshot that the key space starts from, or empty for none
 * @param before position of the entry that precedes {@code entries}; at or below the snapshot
 * @param entries the log; contiguous, and either empty or reaching at least to the snapshot
 * @param clusterTime cluster time stored outside the log, in milliseconds, or 0. The first release
 *     stored it there, and wrote nothing to the log while clients were idle
 */
public record RecoveredState(
    HardState hardState,
    Optional<SnapshotMeta> snapshot,
    LogPosition before,
    List<LogEntry> entries,
    long clusterTime) {
  /** The empty state of a member that joins an existing cluster. */
  public static final RecoveredState NOTHING =
      new RecoveredState(HardState.INITIAL, Optional.empty(), LogPosition.ORIGIN, List.of());

  public RecoveredState {
    entries = List.copyOf(entries);
    long index = before.index();
    for (LogEntry entry : entries) {
      require(entry.index() == ++index, "damage: entry %s is not at %d", entry.position(), index);
    }
    long covered = snapshot.map(meta -> meta.position().index()).orElse(0L);
    require(
        before.index() <= covered && covered <= index,
        "damage: snapshot at %d, log from %d to %d",
        covered,
        before.index() + 1,
        index);
    require(hardState.commit() <= index, "damage: commit %d, log to %d", hardState.commit(), index);
  }

  public RecoveredState(
      HardState hardState,
      Optional<SnapshotMeta> snapshot,
      LogPosition before,
      List<LogEntry> entries) {
    this(hardState, snapshot, before, entries, 0);
  }

  /** Returns a copy with the cluster time that is stored outside the log. */
  public RecoveredState withClusterTime(long notedClusterTime) {
    return new RecoveredState(hardState, snapshot, before, entries, notedClusterTime);
  }

  /**
   * Position of the last entry. Of two logs, the one with the higher position is newer, as in
   * elections.
   */
  public LogPosition newest() {
    return entries.isEmpty() ? before : entries.getLast().position();
  }

  /** Position of the last entry in the snapshot, where the tree begins. */
  public LogPosition covered() {
    return snapshot.map(SnapshotMeta::position).orElse(LogPosition.ORIGIN);
  }

  /** The configuration in force at the end of the log. */
  public Membership membership() {
    return new Configurations(this).inForce();
  }

  /** Hash of the cluster's bootstrap entry; 0 for a joiner that has no log yet. */
  long bootstrapHash() {
    return snapshot
        .map(SnapshotMeta::bootstrapHash)
        .or(() -> entries.stream().findFirst().flatMap(RecoveredState::hashOf))
        .orElse(0L);
  }

  private static Optional<Long> hashOf(LogEntry first) {
    return first.payload() instanceof LogEntry.Payload.Bootstrap(Membership founders)
        ? Optional.of(BootstrapEntry.hash(founders))
        : Optional.empty();
  }
}
