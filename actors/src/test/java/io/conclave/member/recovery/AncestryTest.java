package io.conclave.member.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.member.recovery.Ancestry.Mark;
import io.conclave.member.recovery.Ancestry.Span;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogEntry.Payload;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.SnapshotMeta;
import io.conclave.raft.core.Stamp;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * A log that wrongly includes a mark gives up acknowledged writes silently. One that wrongly lacks
 * it keeps a member out of its cluster.
 */
final class AncestryTest {
  private static final long OFFSET = 1000;
  private static final Stamp STAMP = new Stamp(0, OFFSET);
  private static final Payload WRITE = new Payload.Command(Bytes.utf8("write"));

  @Test
  void appendedEntriesAreIncludedOnceTheyAreCommitted() {
    Ancestry log = log(1, empty(1, 1));
    log.persisting(appended(2, new LogPosition(1, 1), write(1, 2), write(1, 3)));
    assertTrue(log.includes(committed(1, 2)));
    assertFalse(log.includes(committed(1, 3)));
    log.applied(3);
    assertTrue(log.includes(committed(1, 3)));
  }

  @Test
  void entriesThatALeaderHasOverwrittenAreForgotten() {
    Ancestry log = log(1, empty(1, 1), write(1, 2), empty(2, 3), write(2, 4));
    log.persisting(appended(4, new LogPosition(1, 1), empty(3, 2), write(3, 3), write(3, 4)));
    assertTrue(log.includes(committed(1, 1)));
    assertFalse(log.includes(committed(1, 2)));
    assertFalse(log.includes(committed(2, 4)));
    assertTrue(log.includes(committed(3, 4)));
  }

  @Test
  void aReceivedSnapshotReplacesTheUncommittedEntries() {
    Ancestry log = log(1, empty(1, 1), write(1, 2));
    log.persisting(new JournalEvent.Restored(hardState(9), snapshot(3, 9)));
    assertTrue(log.includes(committed(1, 1)));
    assertFalse(log.includes(committed(1, 2)));
    assertFalse(log.includes(new Mark(1, OFFSET, 2, 1)), "the skipped entries may be forced ones");
  }

  @Test
  void aTailThatAForcedStartHasLeftOutIsNotIncluded() {
    var tail = new Mark(1, OFFSET, 3, 2);
    assertTrue(after(empty(2, 3)).includes(tail), "an election has replaced it");
    assertTrue(after(write(2, 3)).includes(tail), "a client's request is never forced");
    assertFalse(after(own(2, 3, WRITE)).includes(tail), "the term begins with a jump");
    var removal =
        new Payload.Reconfigure(Membership.EMPTY, new Membership.Change.Remove(new MemberId(2)));
    assertFalse(after(own(2, 3, removal)).includes(tail));
  }

  @Test
  void anotherLeaderOfTheSameTermWasNotElected() {
    var restarted =
        new LogEntry(
            new LogPosition(1, 3), RequestId.NONE, new Stamp(0, OFFSET + 1), new Payload.Empty());
    assertFalse(after(restarted).includes(new Mark(1, OFFSET, 3, 2)));
  }

  @Test
  void aLeadersOwnEntryWithinItsTermIsNotForced() {
    assertTrue(after(own(1, 3, WRITE)).includes(committed(1, 3)));
    assertTrue(log(1, own(1, 1, WRITE)).includes(committed(1, 1)));
  }

  @Test
  void theStoredSpansOutlastACompactionAndARestart() {
    List<Span> stored =
        log(4, empty(1, 1), write(1, 2), empty(2, 3), write(2, 4), empty(3, 5)).committed();
    assertEquals(List.of(new Span(1, OFFSET, 1, 2), new Span(2, OFFSET, 3, 3)), stored);

    var restarted = new Ancestry(stored, compacted(2, 6, write(2, 7)));
    assertTrue(restarted.includes(committed(1, 2)));
    assertTrue(restarted.includes(committed(2, 6)));
    assertFalse(restarted.includes(committed(2, 7)));
  }

  @Test
  void aSnapshotDoesNotMakeAKnownForcedEntryThatOfALeader() {
    List<Span> stored = after(own(2, 3, WRITE)).committed();
    assertFalse(new Ancestry(stored, compacted(2, 3)).includes(committed(2, 3)));
  }

  @Test
  void aLogThatIsOnlyASnapshotIncludesThatSnapshot() {
    assertTrue(new Ancestry(List.of(), compacted(2, 6)).includes(committed(2, 6)));
    assertEquals(List.of(), new Ancestry(List.of(), RecoveredState.NOTHING).committed());
  }

  @Test
  void entriesBeforeTheSnapshotAddToWhatIsKnown() {
    var state =
        new RecoveredState(
            hardState(3),
            Optional.of(snapshot(2, 3)),
            new LogPosition(1, 1),
            List.of(write(1, 2), empty(2, 3)));
    assertTrue(new Ancestry(List.of(), state).includes(committed(1, 2)));
    List<Span> stored = List.of(new Span(1, OFFSET, 1, 2), new Span(2, OFFSET, 3, 3));
    assertEquals(stored, new Ancestry(stored, state).committed());
  }

  @Test
  void theMarkNamesTheNewestWriteAndHowMuchOfItIsCommitted() {
    Ancestry log = log(3, empty(1, 1), write(1, 2), empty(2, 3), write(2, 4));
    assertEquals(Optional.of(committed(1, 2)), log.markOf(writtenAt(2)));
    assertEquals(Optional.of(new Mark(2, OFFSET, 4, 3)), log.markOf(writtenAt(4)));
    assertEquals(Optional.empty(), log.markOf(Holdings.of(NewestWrite.NONE)));
  }

  @Test
  void aWriteOfAnUnknownLeaderStillHasAMark() {
    assertEquals(
        Optional.of(committed(2, 6)),
        new Ancestry(List.of(), compacted(2, 6)).markOf(writtenAt(2)));
    assertEquals(
        Optional.of(Mark.UNKNOWN),
        new Ancestry(List.of(), RecoveredState.NOTHING).markOf(writtenAt(2)));
  }

  @Test
  void theLast1024TermsAreKnown() {
    Ancestry log =
        log(
            1025,
            LongStream.rangeClosed(1, 1025).mapToObj(at -> empty(at, at)).toArray(LogEntry[]::new));
    assertFalse(log.includes(committed(1, 1)));
    assertTrue(log.includes(committed(2, 2)));
  }

  /** Returns a committed log with two entries of term 1, and then this one. */
  private static Ancestry after(LogEntry third) {
    return log(3, empty(1, 1), write(1, 2), third);
  }

  private static Ancestry log(long commit, LogEntry... entries) {
    return new Ancestry(
        List.of(),
        new RecoveredState(
            hardState(commit), Optional.empty(), LogPosition.ORIGIN, List.of(entries)));
  }

  private static RecoveredState compacted(long term, long index, LogEntry... entries) {
    return new RecoveredState(
        hardState(0),
        Optional.of(snapshot(term, index)),
        new LogPosition(term, index),
        List.of(entries));
  }

  private static JournalEvent appended(long commit, LogPosition before, LogEntry... entries) {
    return new JournalEvent.Appended(hardState(commit), before, List.of(entries));
  }

  private static HardState hardState(long commit) {
    return new HardState(2000, MemberId.NONE, commit);
  }

  private static SnapshotMeta snapshot(long term, long index) {
    return new SnapshotMeta(new LogPosition(term, index), Membership.EMPTY, 1, STAMP);
  }

  private static LogEntry empty(long term, long index) {
    return own(term, index, new Payload.Empty());
  }

  /** Returns an entry that no client has requested. */
  private static LogEntry own(long term, long index, Payload payload) {
    return new LogEntry(new LogPosition(term, index), RequestId.NONE, STAMP, payload);
  }

  private static LogEntry write(long term, long index) {
    return new LogEntry(
        new LogPosition(term, index), new RequestId(new MemberId(1), 1, index), STAMP, WRITE);
  }

  private static Holdings writtenAt(long index) {
    return Holdings.of(new NewestWrite(1, index));
  }

  private static Mark committed(long term, long index) {
    return new Mark(term, OFFSET, index, index);
  }
}
