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
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.SnapshotMeta;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ConflictsTest {
  private static final long OFFSET = 1000;

  @Test
  void onlyWritesOfTheSameLeaderWithinTheCommittedLogAreIncluded() {
    Ancestry log = log(3, 1, 1, 2, 2);
    assertTrue(log.includes(new Mark(1, OFFSET, 2, 2)));
    assertTrue(log.includes(new Mark(2, OFFSET, 3, 3)));
    assertFalse(log.includes(new Mark(2, OFFSET, 4, 3)), "it is not committed here");
    assertFalse(log.includes(new Mark(1, OFFSET, 3, 3)), "this log was rolled back");
    assertFalse(log.includes(new Mark(2, OFFSET + 1, 3, 3)), "another side had this term too");
    assertFalse(log.includes(Mark.UNKNOWN));
  }

  @Test
  void aTailThatAnElectionReplacedIsNoLossUnlessItsMemberObjects() {
    Conflict tail = conflict(1, new Mark(1, OFFSET, 4, 2));
    assertTrue(new Conflicts(List.of(), log(3, 1, 1, 2)::includes).merge(tail).isSettled());
    assertFalse(
        new Conflicts(List.of(), log(3, 1, 1, 2)::includes).merge(tail.asCommitted()).isSettled());
  }

  @Test
  void aFurtherWriteOfARunningSideIsNoNewConflict() {
    Conflict first = conflict(1, new Mark(2, OFFSET, 4, 4));
    Conflict other = conflict(2, first.newest());
    var conflicts = new Conflicts(List.of(first, other), mark -> false);
    conflicts.merge(conflict(1, new Mark(2, OFFSET, 5, 5)));
    assertEquals(2, conflicts.reported().size());
    assertEquals(List.of(other), conflicts.reportedSince(List.of(first)));
  }

  @Test
  void theTermsThatASnapshotSkippedAreUnknown() {
    Ancestry log = log(2, 1, 1, 2);
    var snapshot =
        new SnapshotMeta(new LogPosition(3, 9), Membership.EMPTY, 1, new Stamp(0, OFFSET));
    log.persisting(new JournalEvent.Restored(new HardState(3, MemberId.NONE, 9), snapshot));
    assertFalse(log.includes(new Mark(2, OFFSET, 3, 2)));
    assertTrue(log.includes(new Mark(3, OFFSET, 7, 7)));
  }

  @Test
  void aChoiceCoversNoLaterWrite() {
    var conflicts = new Conflicts(List.of(), log(1, 1)::includes);
    Conflict first = conflict(1, new Mark(5, OFFSET, 8, 8));
    conflicts.merge(first);
    assertEquals(List.of(first.settled()), conflicts.giveUp(any -> true));
    assertTrue(conflicts.merge(first).isSettled());

    Conflict later = conflict(1, new Mark(5, OFFSET, 9, 9));
    conflicts.merge(later);
    conflicts.merge(first.settled());
    assertEquals(List.of(later), conflicts.all());
  }

  @Test
  void aSettledRecordCoversNoOtherBranchOfItsDirectory() {
    var conflicts = new Conflicts(List.of(), log(3, 1, 7, 8)::includes);
    Conflict harmless = conflict(1, new Mark(7, OFFSET, 3, 2));
    assertTrue(conflicts.merge(harmless).isSettled());
    assertFalse(conflicts.merge(conflict(1, new Mark(3, OFFSET, 2, 2))).isSettled());
    assertFalse(conflicts.merge(conflict(1, Mark.UNKNOWN)).isSettled());
    assertFalse(conflicts.merge(harmless.asCommitted()).isSettled());
  }

  @Test
  void settledRecordsDoNotEvictAnOpenOne() {
    var conflicts = new Conflicts(List.of(Conflict.UNREADABLE), log(1, 1)::includes);
    for (int member = 1; member < 100; member++) {
      conflicts.merge(conflict(member, new Mark(1, OFFSET, 1, 1)));
    }
    assertEquals(List.of(Conflict.UNREADABLE), conflicts.reported());
    assertEquals(32, conflicts.all().size());
  }

  @Test
  void aNewConflictDisplacesOnlyTheOldestSettledRecord() {
    List<Conflict> stored =
        IntStream.rangeClosed(1, 32).mapToObj(member -> missing(member, 8).settled()).toList();
    var conflicts = new Conflicts(stored, log(1, 1)::includes);
    conflicts.merge(missing(33, 8));
    assertEquals(List.of(missing(33, 8)), conflicts.open());
    assertEquals(stored.subList(1, 32), conflicts.all().subList(0, 31));
  }

  @Test
  void openConflictsAreLimitedToo() {
    List<Conflict> stored =
        IntStream.rangeClosed(1, 32).mapToObj(member -> missing(member, 8)).toList();
    var conflicts = new Conflicts(stored, log(1, 1)::includes);
    assertFalse(conflicts.merge(missing(33, 8)).isSettled());
    assertEquals(stored, conflicts.all());
  }

  @Test
  void aConflictIsReportedAfterThreeTicksEvenIfItsWritesGrow() {
    var conflicts = new Conflicts(List.of(), log(1, 1)::includes);
    for (int tick = 0; tick < 3; tick++) {
      conflicts.merge(missing(1, 8 + tick));
      assertEquals(List.of(), conflicts.reported());
      conflicts.tick();
    }
    assertEquals(List.of(missing(1, 10)), conflicts.reported());
  }

  @Test
  void laterWritesOfASettledDirectoryAreInquiredAgain() {
    var conflicts = new Conflicts(List.of(missing(1, 8).settled()), log(1, 1)::includes);
    conflicts.merge(missing(1, 9));
    assertEquals(List.of(missing(1, 9)), conflicts.open());
    assertEquals(List.of(), conflicts.reported());
  }

  @Test
  void aTickSettlesOnlyTheConflictsWhoseWritesHaveArrived() {
    Ancestry log = log(1, 1, 1);
    Conflict arriving = conflict(1, new Mark(1, OFFSET, 2, 2));
    var conflicts = new Conflicts(List.of(arriving, missing(2, 8)), log::includes);
    log.applied(2);
    conflicts.tick();
    assertEquals(List.of(missing(2, 8)), conflicts.open());
    assertEquals(List.of(missing(2, 8), arriving.settled()), conflicts.all());
  }

  /** Returns a conflict about writes of a leader that no log of these tests has. */
  private static Conflict missing(int member, long index) {
    return conflict(member, new Mark(5, OFFSET, index, index));
  }

  @Test
  void theFormatsStay() {
    List<Conflict> conflicts = List.of(conflict(1, new Mark(2, 3, 5, 4)).settled());
    Bytes stored =
        bytes("01 0000000000000001 0000000000000007 03613a31 02 0000000000000003 050401");
    assertEquals(stored, Conflict.encode(conflicts));
    assertEquals(conflicts, Conflict.decode(stored));

    List<Span> spans = List.of(new Span(2, 3, 4, 5));
    assertEquals(bytes("01 02 0000000000000003 0405"), Ancestry.encode(spans));
    assertEquals(spans, Ancestry.decode(Ancestry.encode(spans)));
  }

  private static Bytes bytes(String hex) {
    return Bytes.adopt(HexFormat.of().parseHex(hex.replace(" ", "")));
  }

  private static Conflict conflict(int member, Mark newest) {
    return Conflict.open(new MemberId(member), 7, "a:1", newest);
  }

  private static Ancestry log(long commit, long... terms) {
    List<LogEntry> entries = new ArrayList<>();
    for (long term : terms) {
      entries.add(
          new LogEntry(
              new LogPosition(term, entries.size() + 1L),
              RequestId.NONE,
              new Stamp(0, OFFSET),
              new LogEntry.Payload.Empty()));
    }
    var state = new HardState(entries.getLast().term(), MemberId.NONE, commit);
    return new Ancestry(
        List.of(), new RecoveredState(state, Optional.empty(), LogPosition.ORIGIN, entries));
  }
}
