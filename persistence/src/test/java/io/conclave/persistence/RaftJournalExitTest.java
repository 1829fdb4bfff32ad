package io.conclave.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.member.ExitCode;
import io.conclave.member.Journal;
import io.conclave.member.loop.MemberPort;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.disk.PersistenceSettings;
import io.conclave.persistence.journal.JournalFixture;
import io.conclave.persistence.journal.WitnessNote;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Stamp;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests when the journal actor ends the process, and with which exit code. */
@Tag("slow")
final class RaftJournalExitTest extends JournalRig {
  @Test
  @Tag("gate")
  void commitBehindTheLogIsDamageAndStaysNoted() throws Exception {
    start();
    appendEntries(1, LogPosition.ORIGIN, 5, 10);
    stop();
    WitnessNote note = new WitnessNote(1, 9);
    note.write(settings.path(DataFile.WITNESS));
    launch();
    Exit exit = exit();
    assertEquals(ExitCode.DAMAGED_DATA, exit.code());
    assertTrue(exit.reason().contains("commit is 9, the log ends at 5"), exit.reason());
    member.expectNoMessage(Duration.ofMillis(100));
    stop();
    assertEquals(Optional.of(note), WitnessNote.read(settings.path(DataFile.WITNESS)));
  }

  @Test
  void missingJournalBehindASnapshotIsDamage() throws Exception {
    start();
    appendOneByOne(1, 5, 10);
    saved(new LogPosition(1, 5), 6);
    stop();
    DurableFiles.deleteTree(settings.journalDirectory());
    Files.delete(settings.path(DataFile.WITNESS));
    launch();
    Exit exit = exit();
    assertEquals(ExitCode.DAMAGED_DATA, exit.code());
    assertTrue(exit.reason().contains("a snapshot covers events up to 5"), exit.reason());
  }

  @Test
  void aSnapshotOfALaterVersionIsNoDamage() throws Exception {
    start();
    appendOneByOne(1, 5, 10);
    LogPosition position = new LogPosition(1, 5);
    KeySpaceBatch batch = KeySpace.initial(10).batch();
    batch.applyBootstrap(meta(position).membership(), Stamp.ZERO);
    for (MemberId id : meta(position).membership().members().keySet()) {
      batch.apply(new Command.Publish(id, "", List.of(), 200), Stamp.ZERO);
    }
    tell(
        new Journal.SaveSnapshot(
            new MemberPort.Snapshot(meta(position), batch.seal(), 6, () -> {}), member.ref()));
    member.expectMessageClass(Journal.SnapshotSaved.class);
    stop();
    launch();
    Exit exit = exit();
    assertEquals(ExitCode.START_REFUSED, exit.code());
    assertTrue(exit.reason().contains("commands of version 200"), exit.reason());
  }

  @Test
  void refusesToStartWhenTheDiskIsNearlyFull() throws Exception {
    PersistenceSettings usual = JournalFixture.settings(directory);
    launch(
        new PersistenceSettings(
            usual.directory(),
            usual.journalDirectory(),
            usual.engine(),
            usual.segmentBytes(),
            Long.MAX_VALUE,
            usual.maxSnapshots(),
            usual.values()));
    Exit exit = exit();
    assertEquals(ExitCode.START_REFUSED, exit.code());
    assertTrue(exit.reason().contains("No space"), exit.reason());
    member.expectNoMessage(Duration.ofMillis(100));
  }

  @Test
  void failedWriteEndsTheProcess() throws Exception {
    start();
    LogEntry large = entry(1, 1, 40 << 20);
    tell(
        new Journal.Append(
            new JournalEvent.Appended(hardState(1, 0), LogPosition.ORIGIN, List.of(large)),
            member.ref()));
    assertEquals(ExitCode.JOURNAL_FAILED, exit().code());
    member.expectNoMessage(Duration.ofMillis(100));
  }

  @Test
  void stopsAtAnyExceptionAndWritesNothingThatItWouldRefuse() {
    start();
    appendEntries(1, LogPosition.ORIGIN, 5, 10);
    var watcher = probe(Object.class);
    tell(
        new Journal.Append(
            new JournalEvent.Appended(
                hardState(1, 0), new LogPosition(1, 41), List.of(entry(1, 42, 1))),
            member.ref()));
    watcher.expectTerminated(Adapter.toTyped(journal));
    assertTrue(exits.isEmpty());
    assertEquals(5, restart().state().entries().size());
  }
}
