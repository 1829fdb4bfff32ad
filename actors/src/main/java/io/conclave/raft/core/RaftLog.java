package io.conclave.raft.core;

import static io.conclave.base.Require.require;

import io.conclave.base.Bytes;
import io.conclave.base.HeapArray;
import io.conclave.raft.core.LogEntry.Payload;
import java.util.ArrayList;
import java.util.List;

/**
 * The in-memory log since the last compaction, and the indexes that advance along it:
 *
 * <pre>
 *   before &lt;= applied &lt;= applying &lt;= commit    persisted &lt;= handed &lt;= last
 * </pre>
 *
 * <i>handed</i> is the last index submitted to the journal, and <i>persisted</i> the last that it
 * has confirmed. Likewise, <i>applying</i> is the last index submitted to the key space, and
 * <i>applied</i> the last that it has confirmed. Committed entries never change.
 */
final class RaftLog {
  private static final int ENTRY_OVERHEAD_BYTES = 48;
  private static final int CONFIGURATION_BYTES = 4096;

  /** Heap overhead of one entry: the objects around its command, and its slot in the list. */
  private static final int ENTRY_HEAP_BYTES = 192;

  private LogPosition before;
  private final ArrayList<LogEntry> entries;
  private Stamp stampBefore;
  private long persisted;
  private long handed;
  private long commit;
  private long applying;
  private long applied;
  private long heapBytes;

  /** Creates a log that is entirely durable, and applied up to {@code applied}. */
  RaftLog(
      LogPosition before, Stamp stampBefore, List<LogEntry> entries, long commit, long applied) {
    this.before = before;
    this.stampBefore = stampBefore;
    this.entries = new ArrayList<>(entries);
    this.heapBytes = heapBytesOf(entries);
    this.persisted = lastIndex();
    this.handed = persisted;
    this.commit = commit;
    this.applied = applied;
    this.applying = applied;
    require(
        before.index() <= applied && applied <= commit && commit <= persisted,
        "inconsistent log: from %d to %d, applied %d, commit %d",
        before.index(),
        persisted,
        applied,
        commit);
  }

  /** Returns the size in bytes with which an entry counts against limits. */
  static int sizeOf(LogEntry entry) {
    return ENTRY_OVERHEAD_BYTES
        + switch (entry.payload()) {
          case Payload.Empty() -> 0;
          case Payload.Command(Bytes bytes) -> bytes.length();
          case Payload.Bootstrap ignored -> CONFIGURATION_BYTES;
          case Payload.Reconfigure ignored -> CONFIGURATION_BYTES;
        };
  }

  /** Returns the estimated heap size of an entry, in bytes. */
  static long heapBytesOf(LogEntry entry) {
    long payloadBytes =
        entry.payload() instanceof Payload.Command(Bytes bytes)
            ? bytes.retainedBytes()
            : sizeOf(entry) - ENTRY_OVERHEAD_BYTES;
    return HeapArray.bytesOf(payloadBytes) + ENTRY_HEAP_BYTES;
  }

  private static long heapBytesOf(List<LogEntry> entries) {
    long bytes = 0;
    for (LogEntry entry : entries) {
      bytes += heapBytesOf(entry);
    }
    return bytes;
  }

  /** Estimated heap size of all entries, in bytes. */
  long heapBytes() {
    return heapBytes;
  }

  /** Estimated heap size of the entries from {@code from} to {@code to}, both inclusive. */
  long heapBytes(long from, long to) {
    return from > to
        ? 0
        : heapBytesOf(entries.subList((int) (from - firstIndex()), (int) (to - firstIndex()) + 1));
  }

  LogPosition before() {
    return before;
  }

  long firstIndex() {
    return before.index() + 1;
  }

  long lastIndex() {
    return before.index() + entries.size();
  }

  LogPosition last() {
    return entries.isEmpty() ? before : entries.get(entries.size() - 1).position();
  }

  /** Stamp of the last entry, even if that entry has been compacted. */
  Stamp lastStamp() {
    return entries.isEmpty() ? stampBefore : entries.get(entries.size() - 1).stamp();
  }

  long persisted() {
    return persisted;
  }

  long handed() {
    return handed;
  }

  long commit() {
    return commit;
  }

  long applied() {
    return applied;
  }

  long applying() {
    return applying;
  }

  /** Whether the term of {@code index} is known here. */
  boolean holds(long index) {
    return index >= before.index() && index <= lastIndex();
  }

  long termAt(long index) {
    return positionAt(index).term();
  }

  LogPosition positionAt(long index) {
    require(holds(index), "no entry %d in %d..%d", index, firstIndex(), lastIndex());
    return index == before.index() ? before : entry(index).position();
  }

  LogEntry entry(long index) {
    return entries.get((int) (index - firstIndex()));
  }

  /** Returns the stamp at {@code index}, which is in the log or directly before its first entry. */
  Stamp stampAt(long index) {
    return index == before.index() ? stampBefore : entry(index).stamp();
  }

  boolean matches(LogPosition position) {
    return holds(position.index()) && termAt(position.index()) == position.term();
  }

  /** Whether a log that ends at {@code other} is at least as up to date as this one (§5.4.1). */
  boolean isUpToDate(LogPosition other) {
    return other.compareTo(last()) >= 0;
  }

  /** Entries from {@code from} to {@code to}, both inclusive, cut by the limits; at least one. */
  List<LogEntry> slice(long from, long to, int entriesMax, int bytesMax) {
    if (from > to) {
      return List.of();
    }
    long end = Math.min(to, from + entriesMax - 1);
    long bytes = sizeOf(entry(from));
    long index = from;
    while (index < end) {
      bytes += sizeOf(entry(index + 1));
      if (bytes > bytesMax) {
        break;
      }
      index++;
    }
    int first = (int) (from - firstIndex());
    return List.copyOf(entries.subList(first, first + (int) (index - from) + 1));
  }

  /** Adds an entry directly after the last one, on a leader or on a follower. */
  void append(LogEntry entry) {
    require(
        entry.index() == lastIndex() + 1 && entry.term() >= last().term(),
        "entry %s can't follow %s",
        entry.position(),
        last());
    // A snapshot of the first release can carry a later cluster time than its last entry, so the
    // first entry after a snapshot is not checked.
    require(
        entries.isEmpty() || entry.stamp().clusterTime() >= lastStamp().clusterTime(),
        "entry %s turns cluster time back to %d",
        entry.position(),
        entry.stamp().clusterTime());
    entries.add(entry);
    heapBytes += heapBytesOf(entry);
  }

  /**
   * Returns the index of the first entry of {@code received} that this log lacks, or one past the
   * last of them if it has them all. The entry before {@code received} must match this log.
   */
  long firstNew(List<LogEntry> received) {
    for (LogEntry entry : received) {
      if (!matches(entry.position())) {
        return entry.index();
      }
    }
    return received.isEmpty() ? lastIndex() + 1 : received.getLast().index() + 1;
  }

  /** Discards the entries from {@code index} on, because they conflict with the leader's (§5.3). */
  void truncateFrom(long index) {
    require(index > commit, "can't discard entry %d, %d are committed", index, commit);
    require(index >= firstIndex() && index <= lastIndex() + 1, "nothing to discard at %d", index);
    forget(entries.subList((int) (index - firstIndex()), entries.size()));
    handed = Math.min(handed, index - 1);
    persisted = Math.min(persisted, index - 1);
  }

  /**
   * Returns the latest position at or below {@code index} whose term is at most {@code term}. Two
   * logs may match there, but not above it. Skipping whole terms finds the match in few round trips
   * (§5.3).
   */
  LogPosition latestWithTermAtMost(long index, long term) {
    long at = Math.min(index, lastIndex());
    while (at > before.index() && termAt(at) > term) {
      at--;
    }
    return positionAt(Math.max(at, before.index()));
  }

  void commitTo(long index) {
    require(
        index <= lastIndex(), "commit index %d is beyond the last index %d", index, lastIndex());
    commit = Math.max(commit, index);
  }

  /** Records that all entries up to {@code index} were submitted to the journal. */
  void handedTo(long index) {
    require(
        index >= handed && index <= lastIndex(),
        "can't submit up to %d to the journal, the log ends at %d",
        index,
        lastIndex());
    handed = index;
  }

  /** Records that the journal confirmed all entries up to {@code index}. */
  void persistedTo(long index) {
    require(index <= handed, "the journal confirmed %d, but only %d were submitted", index, handed);
    persisted = Math.max(persisted, index);
  }

  /**
   * Returns the next committed entries within the limits, and marks them as being applied.
   *
   * <p>A majority has a committed entry on disk, so up to {@code windowEntries} commands go ahead
   * of this member's journal. Other entries wait for it, so that the unsynced part has one term and
   * one membership.
   */
  List<LogEntry> nextToApply(int windowEntries, int bytesMax) {
    long limit = Math.min(commit, Math.min(applied, persisted) + windowEntries);
    long to = Math.max(applying, Math.min(limit, persisted));
    while (to < limit && entry(to + 1).payload() instanceof Payload.Command) {
      to++;
    }
    List<LogEntry> next = slice(applying + 1, to, windowEntries, bytesMax);
    applying += next.size();
    return next;
  }

  void appliedTo(long index) {
    require(index <= applying, "entry %d was applied, but only %d were submitted", index, applying);
    applied = Math.max(applied, index);
  }

  /** Forgets entries up to {@code index}, all of them applied and durable. */
  void compactTo(long index) {
    if (index <= before.index()) {
      return;
    }
    require(index <= applied, "can't compact to %d, only %d are applied", index, applied);
    require(index <= persisted, "can't compact to %d, only %d are durable", index, persisted);
    LogPosition newBefore = positionAt(index);
    stampBefore = stampAt(index);
    forget(entries.subList(0, (int) (index - before.index())));
    before = newBefore;
  }

  private void forget(List<LogEntry> part) {
    heapBytes -= heapBytesOf(part);
    part.clear();
  }

  /**
   * Restarts the log after a snapshot from another member. The snapshot counts as applied. Until
   * the journal has confirmed it, a crash brings back the previous log, whose committed part is
   * still valid.
   */
  void restore(LogPosition position, Stamp stamp) {
    require(position.index() > commit, "snapshot %s is not after commit %d", position, commit);
    forget(entries);
    before = position;
    stampBefore = stamp;
    persisted = Math.min(persisted, commit);
    handed = position.index();
    commit = handed;
    applied = handed;
    applying = handed;
  }
}
