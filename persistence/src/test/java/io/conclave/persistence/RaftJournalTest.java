package io.conclave.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.member.ExitCode;
import io.conclave.member.Journal;
import io.conclave.member.loop.MemberPort;
import io.conclave.metrics.Metrics;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.journal.JournalFixture;
import io.conclave.persistence.snapshot.SnapshotDirectory;
import io.conclave.persistence.snapshot.SnapshotName;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.SnapshotMeta;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the journal actor on real files: after a restart it recovers what it was sent. */
final class RaftJournalTest extends JournalRig {
  @Test
  void freshJournalHoldsNothing() {
    Journal.Recovered recovered = start();
    assertEquals(HardState.INITIAL, recovered.state().hardState());
    assertEquals(Optional.empty(), recovered.state().snapshot());
    assertEquals(List.of(), recovered.state().entries());
    assertEquals(0, recovered.durableSeq());
  }

  @Test
  void everythingAppendedIsRecovered() {
    start();
    assertEquals(1, appendEntries(1, LogPosition.ORIGIN, 3, 100));
    assertEquals(2, appendEntries(1, new LogPosition(1, 3), 5, 100));
    assertEquals(3, append(new JournalEvent.HardStateSaved(hardState(2, 4))));
    Journal.Recovered recovered = restart();
    assertEquals(hardState(2, 4), recovered.state().hardState());
    assertEquals(LogPosition.ORIGIN, recovered.state().before());
    assertEquals(5, recovered.state().entries().size());
    assertEquals(entry(1, 4, 100), recovered.state().entries().get(3));
    assertEquals(3, recovered.durableSeq());
  }

  @Test
  void whatIsWrittenIsCounted() {
    start();
    appendEntries(1, LogPosition.ORIGIN, 3, 1000);
    append(new JournalEvent.HardStateSaved(hardState(2, 3)));
    saved(new LogPosition(1, 3), 4);
    assertEquals(2, metric("etcd_wal_fsync_durations_seconds_count"));
    assertEquals(1, metric("etcd_snapshot_save_total_durations_seconds_count"));
    long bytes = metric("etcd_journal_appended_bytes_total");
    assertTrue(bytes > 3000 && bytes < 4000, bytes + " bytes");
    assertEquals(3, metric("etcd_wal_last_index_saved"));
    restart();
    assertEquals(3, metric("etcd_wal_last_index_saved"));
  }

  private long metric(String name) {
    String value =
        Metrics.of(system)
            .toString()
            .lines()
            .filter(line -> line.startsWith(name + " "))
            .findFirst()
            .orElseThrow();
    return (long) Double.parseDouble(value.substring(name.length() + 1));
  }

  @Test
  void laterAppendReplacesAConflictingTail() {
    start();
    appendEntries(1, LogPosition.ORIGIN, 5, 10);
    appendEntries(2, new LogPosition(1, 3), 4, 10);
    Journal.Recovered recovered = restart();
    assertEquals(4, recovered.state().entries().size());
    assertEquals(new LogPosition(2, 4), recovered.state().entries().getLast().position());
  }

  @Test
  void noteRaisesCommit() {
    start();
    appendEntries(1, LogPosition.ORIGIN, 5, 10);
    tell(new Journal.Note(4));
    tell(new Journal.Note(3));
    append(new JournalEvent.HardStateSaved(hardState(1, 0)));
    Journal.Recovered recovered = restart();
    assertEquals(4, recovered.state().hardState().commit());
  }

  @Test
  void snapshotKeepsTheTailThatFollowersNeed() {
    start();
    appendOneByOne(1, 20, 50);
    saved(new LogPosition(1, 15), 11);
    appendOneByOne(21, 22, 50);
    Journal.Recovered recovered = restart();
    assertEquals(Optional.of(meta(new LogPosition(1, 15))), recovered.state().snapshot());
    assertEquals(Optional.of(tree(15)), recovered.tree());
    assertEquals(new LogPosition(1, 10), recovered.state().before());
    assertEquals(12, recovered.state().entries().size());
    assertEquals(22, recovered.durableSeq());
  }

  @Test
  void appendsGoOnWhileASnapshotIsWritten() {
    start();
    appendOneByOne(1, 3, 50);
    Journal.Reply first = saveTwice();
    while (first instanceof Journal.SnapshotSaved) { // before the second one was asked for
      first = saveTwice();
    }
    assertEquals("another snapshot is being written", ((Journal.SnapshotFailed) first).reason());
    appendOneByOne(4, 5, 50);
  }

  /** Requests two snapshots and returns the first reply. One of the two is saved in any case. */
  private Journal.Reply saveTwice() {
    save(new LogPosition(1, 3), 4);
    save(new LogPosition(1, 3), 4);
    Journal.Reply first = member.receiveMessage();
    member.expectMessageClass(Journal.SnapshotSaved.class);
    return first;
  }

  @Test
  void segmentsGoOnceTheSecondSnapshotIsVerified() throws IOException {
    start();
    appendOneByOne(1, 60, 5_000);
    saved(new LogPosition(1, 50), 41);
    assertEquals(1, JournalFixture.first(settings));
    appendOneByOne(61, 90, 5_000);
    saved(new LogPosition(1, 80), 71);
    long first = member.awaitAssert(() -> firstEventAfter(1));
    assertTrue(first <= 41, "first is " + first);
    Journal.Recovered recovered = restart();
    assertEquals(80, recovered.state().snapshot().orElseThrow().position().index());
    assertEquals(new LogPosition(1, 70), recovered.state().before());
    assertEquals(20, recovered.state().entries().size());
  }

  private long firstEventAfter(long sequenceNr) throws IOException {
    long first = JournalFixture.first(settings);
    assertTrue(first > sequenceNr, "first is " + first);
    return first;
  }

  @Test
  void damagedNewestSnapshotIsReplacedByTheOlderOne() throws IOException {
    start();
    appendOneByOne(1, 60, 5_000);
    saved(new LogPosition(1, 50), 41);
    appendOneByOne(61, 90, 5_000);
    saved(new LogPosition(1, 80), 71);
    stop();
    Path newest = DurableFiles.list(settings.path(DataFile.SNAPSHOTS)).getLast();
    byte[] bytes = Files.readAllBytes(newest);
    bytes[bytes.length / 2] ^= 4;
    Files.write(newest, bytes);
    Journal.Recovered recovered = start();
    assertEquals(50, recovered.state().snapshot().orElseThrow().position().index());
    assertEquals(90, recovered.state().entries().getLast().index());
  }

  @Test
  void onlyTheOwnerMayReadTheFiles() throws IOException {
    start();
    appendOneByOne(1, 60, 5_000);
    saved(new LogPosition(1, 50), 41);
    stop();
    assertTrue(Files.exists(settings.path(DataFile.WITNESS)));
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file :
          files.filter(any -> !any.startsWith(settings.path(DataFile.NATIVE))).toList()) {
        String mode = PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
        assertEquals(Files.isDirectory(file) ? "rwx------" : "rw-------", mode, file.toString());
      }
    }
  }

  private static final LogPosition RESTORED = new LogPosition(4, 1_000);

  /** Until the end of an empty log, and one entry behind the snapshot that takes its place. */
  private Path restoreTheLog() throws IOException {
    start();
    appendOneByOne(1, 5, 50);
    SnapshotMeta meta = receive(RESTORED);
    Path arrived = DurableFiles.list(settings.path(DataFile.SNAPSHOTS)).getLast();
    Path copy = Files.copy(arrived, directory.resolve(arrived.getFileName()));
    append(new JournalEvent.Restored(hardState(4, 1_000), meta));
    append(new JournalEvent.Appended(hardState(4, 1_000), RESTORED, List.of(entry(4, 1_001, 10))));
    assertFalse(Files.exists(arrived));
    assertEquals(1, SnapshotDirectory.names(settings.path(DataFile.SNAPSHOTS)).size());
    stop();
    return copy;
  }

  private void recoversBehindTheSnapshot() {
    Journal.Recovered recovered = start();
    assertEquals(Optional.of(tree(1_000)), recovered.tree());
    assertEquals(RESTORED, recovered.state().before());
    assertEquals(1, recovered.state().entries().size());
    assertEquals(hardState(4, 1_000), recovered.state().hardState());
  }

  @Test
  void aSnapshotFromAnotherMemberStartsTheLogAnew() throws IOException {
    restoreTheLog();
    recoversBehindTheSnapshot();
    stop();
    recoversBehindTheSnapshot();
  }

  /** A process may end between the event and the file's last bytes and name. */
  @Test
  void aSnapshotThatTheJournalNamesIsFoundWithoutItsOwnersPart() throws IOException {
    Path arrived = restoreTheLog();
    SnapshotName named = SnapshotDirectory.names(settings.path(DataFile.SNAPSHOTS)).getFirst();
    Files.delete(named.in(settings.path(DataFile.SNAPSHOTS)));
    Files.write(arrived, new byte[] {4, 0}, StandardOpenOption.APPEND);
    Files.move(arrived, settings.path(DataFile.SNAPSHOTS).resolve(arrived.getFileName()));
    recoversBehindTheSnapshot();
    assertEquals(List.of(named), SnapshotDirectory.names(settings.path(DataFile.SNAPSHOTS)));
    assertEquals(1, DurableFiles.list(settings.path(DataFile.SNAPSHOTS)).size());
    stop();
    recoversBehindTheSnapshot();
  }

  @Test
  void withoutTheSnapshotThatTheJournalNamesNothingIsServed() throws Exception {
    restoreTheLog();
    DurableFiles.deleteTree(settings.path(DataFile.SNAPSHOTS));
    launch();
    assertEquals(ExitCode.DAMAGED_DATA, exit().code());
  }

  @Test
  @Tag("gate")
  void aSaveReportsProgressWhileItWritesAndWhileItVerifies() {
    start();
    appendEntries(1, LogPosition.ORIGIN, 3, 100);
    var steps = new AtomicInteger();
    var snapshot =
        new MemberPort.Snapshot(meta(new LogPosition(1, 3)), tree(3), 4, steps::incrementAndGet);
    tell(new Journal.SaveSnapshot(snapshot, member.ref()));
    member.expectMessageClass(Journal.SnapshotSaved.class);
    assertTrue(steps.get() >= 2, steps + " steps");
  }
}
