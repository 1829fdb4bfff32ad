package io.conclave.raft.core;

import static io.conclave.raft.core.JournalDamage.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Folds journal events into the Raft state that they describe, and computes the <i>cut</i>: the
 * sequence number of the last event that a snapshot makes obsolete. The journal keeps one instance
 * for its whole life: it replays into it, and then adds each event that becomes durable.
 *
 * <p>Sequence numbers are the journal's own, ascending without gaps. Every {@link JournalDamage}
 * means that the disk has lost or changed something.
 */
public final class JournalFold {
  private HardState hardState;
  private Optional<SnapshotMeta> snapshot;
  private long lastSeq;
  private long cut;
  private LogPosition before;
  private boolean begun;
  private long committedByEvents;
  private final List<LogEntry> entries = new ArrayList<>();
  private boolean keepEntries = true;
  private long lastIndex;

  /** Maps the first index of each event that holds live entries to the event's sequence number. */
  private final TreeMap<Long, Long> liveEvents = new TreeMap<>();

  /**
   * @param snapshot the newest snapshot that passes verification, or empty
   * @param snapshotHardState the hard state saved with that snapshot, {@link HardState#INITIAL} if
   *     there is none
   * @param cut sequence number of the last event that replay skips (S), 0 for none
   */
  public JournalFold(Optional<SnapshotMeta> snapshot, HardState snapshotHardState, long cut) {
    this.snapshot = snapshot;
    this.hardState = snapshotHardState;
    this.cut = cut;
    this.lastSeq = cut;
    this.before = snapshot.map(SnapshotMeta::position).orElse(LogPosition.ORIGIN);
    this.lastIndex = before.index();
  }

  /** Adds the next event, in journal order. */
  public void add(long seq, JournalEvent event) {
    check(seq == lastSeq + 1, "event %d follows %d", seq, lastSeq);
    lastSeq = seq;
    switch (event) {
      case JournalEvent.Appended appended -> append(seq, appended);
      case JournalEvent.Restored(HardState ignored, SnapshotMeta meta) -> restore(seq, meta);
      case JournalEvent.HardStateSaved ignored -> {}
    }
    merge(event.hardState());
    committedByEvents = Math.max(committedByEvents, event.hardState().commit());
  }

  private void append(long seq, JournalEvent.Appended appended) {
    if (!begun) {
      begin(appended.before());
    }
    LogPosition at = appended.before();
    check(
        at.index() >= before.index() && at.index() <= lastIndex,
        "event %d appends at %d, the log holds %d to %d",
        seq,
        at.index() + 1,
        before.index() + 1,
        lastIndex);
    check(
        at.index() == lastIndex || at.index() >= committedByEvents,
        "event %d discards entries from %d on, %d are committed",
        seq,
        at.index() + 1,
        committedByEvents);
    if (keepEntries) {
      check(at.equals(positionAt(at.index())), "event %d does not join the log at %s", seq, at);
      entries.subList((int) (at.index() - before.index()), entries.size()).clear();
      entries.addAll(appended.entries());
    }
    liveEvents.tailMap(at.index() + 1, true).clear();
    liveEvents.put(at.index() + 1, seq);
    lastIndex = at.index() + appended.entries().size();
  }

  /** Restarts the log after the snapshot, which replaces all events up to this one. */
  private void restore(long seq, SnapshotMeta meta) {
    check(
        meta.position().index() > committedByEvents,
        "event %d restores a snapshot at %s, but %d entries are committed",
        seq,
        meta.position(),
        committedByEvents);
    snapshot = Optional.of(meta);
    cut = seq;
    before = meta.position();
    lastIndex = before.index();
    begun = true;
    entries.clear();
    liveEvents.clear();
  }

  /**
   * Sets the start of the retained log from the first append after the cut. It is at or below the
   * snapshot.
   */
  private void begin(LogPosition first) {
    check(
        first.index() <= before.index(),
        "the log starts at %d, the snapshot covers only %d",
        first.index() + 1,
        before.index());
    begun = true;
    before = first;
    lastIndex = first.index();
  }

  private LogPosition positionAt(long index) {
    return index == before.index()
        ? before
        : entries.get((int) (index - before.index() - 1)).position();
  }

  private void merge(HardState other) {
    HardState mine = hardState;
    long commit = Math.max(mine.commit(), other.commit());
    if (other.term() != mine.term()) {
      HardState later = other.term() > mine.term() ? other : mine;
      hardState = new HardState(later.term(), later.vote(), commit);
      return;
    }
    check(
        mine.vote().isNone() || other.vote().isNone() || mine.vote().equals(other.vote()),
        "votes for %s and %s in term %d",
        mine.vote(),
        other.vote(),
        mine.term());
    MemberId vote = mine.vote().isNone() ? other.vote() : mine.vote();
    hardState = new HardState(mine.term(), vote, commit);
  }

  /**
   * Ends the replay; from here on only sequence numbers are kept, no entries.
   *
   * @param notedCommit commit index of the witness note, 0 if there is none
   */
  public RecoveredState recovered(long notedCommit) {
    long covered = snapshot.map(meta -> meta.position().index()).orElse(0L);
    check(
        lastIndex >= covered, "the log ends at %d, before the snapshot at %d", lastIndex, covered);
    snapshot.ifPresent(meta ->
        check(
            meta.position().equals(positionAt(covered)),
            "the log has %s where the snapshot has %s",
            positionAt(covered),
            meta.position()));
    long commit = Math.max(Math.max(hardState.commit(), notedCommit), covered);
    check(commit <= lastIndex, "commit is %d, the log ends at %d", commit, lastIndex);
    merge(new HardState(0, MemberId.NONE, commit));
    RecoveredState state = new RecoveredState(hardState, snapshot, before, List.copyOf(entries));
    entries.clear();
    keepEntries = false;
    return state;
  }

  /**
   * Returns the cut for a snapshot after which entry {@code firstKept} must be retained: the
   * sequence number of the last event that replay may skip. An event without entries is never a
   * reason to cut further.
   */
  public long cutFor(long firstKept) {
    var holder = liveEvents.floorEntry(firstKept);
    if (firstKept > lastIndex || holder == null) {
      return firstKept > lastIndex ? Math.max(cut, lastSeq) : cut;
    }
    return Math.max(cut, holder.getValue() - 1);
  }

  /**
   * Records that a snapshot with the cut {@code newCut} is durable and was read back.
   *
   * @return the cut of the previous snapshot, up to which events may be deleted: if the newest file
   *     turns out to be damaged, the older one and the events after it still hold everything. The
   *     result is 0 if there is no previous snapshot, or if a newer one from another member has
   *     made this one obsolete
   */
  public long snapshotSaved(SnapshotMeta meta, long newCut) {
    if (meta.position().index() < snapshot.map(last -> last.position().index()).orElse(0L)) {
      return 0;
    }
    check(newCut >= cut && newCut <= lastSeq, "cut %d is not in %d..%d", newCut, cut, lastSeq);
    long older = cut;
    cut = newCut;
    snapshot = Optional.of(meta);
    liveEvents.values().removeIf(seq -> seq <= newCut);
    return older;
  }

  /** Sequence number of the last event that the newest snapshot makes obsolete. */
  public long cut() {
    return cut;
  }

  /** The newest term and vote, and the highest commit, of all events; kept beside snapshots. */
  public HardState hardState() {
    return hardState;
  }

  /**
   * Returns whether a closed segment can be deleted because no recovery needs it.
   *
   * @param lastSeq last sequence number in the segment
   * @param olderVerifiedCut the cut that {@link #snapshotSaved} returned
   * @param newestSeq highest sequence number in all segments; the segment that holds it is kept
   */
  public static boolean isObsolete(long lastSeq, long olderVerifiedCut, long newestSeq) {
    return lastSeq <= olderVerifiedCut && lastSeq < newestSeq;
  }

  public long lastSeq() {
    return lastSeq;
  }

  public long lastIndex() {
    return lastIndex;
  }
}
