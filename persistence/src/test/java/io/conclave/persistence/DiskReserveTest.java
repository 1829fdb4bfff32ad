package io.conclave.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.conclave.persistence.disk.DamagedData;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.disk.NoSpace;
import io.conclave.persistence.disk.PersistenceSettings;
import io.conclave.persistence.journal.JournalFixture;
import io.conclave.persistence.journal.SegmentedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import scala.concurrent.ExecutionContext;

final class DiskReserveTest {
  @TempDir Path directory;

  @Test
  void isLowBelowTheReserveOnly() throws IOException {
    DiskReserve small = DiskReserve.of(directory, 1);
    assertTrue(small.usableBytes() > 0);
    assertFalse(small.isLow());
    assertTrue(DiskReserve.of(directory, Long.MAX_VALUE).isLow());
  }

  @Test
  void eatingIntoTheReserveIsPossibleWhileThereIsSpace() throws IOException {
    DiskReserve large = DiskReserve.of(directory, Long.MAX_VALUE);
    assertTrue(large.fits(1));
    assertFalse(large.fits(Long.MAX_VALUE));
  }

  @Test
  void watchesTheJournalsDiskAsWell() throws IOException {
    Path memory = Path.of("/dev/shm");
    assumeTrue(Files.isWritable(memory), "needs a second file system");
    Path other = Files.createTempDirectory(memory, "journal");
    try {
      PersistenceSettings settings = settings(0, other);
      long least =
          Math.min(
              Files.getFileStore(directory).getUsableSpace(),
              Files.getFileStore(other).getUsableSpace());
      long tolerance = least / 10;
      assertEquals(
          least,
          DiskReserve.of(settings.directory(), settings.journalDirectory(), 1).usableBytes(),
          tolerance);
    } finally {
      DurableFiles.deleteTree(other);
    }
  }

  @Test
  void aNewJournalDoesNotStartBelowTheReserve() throws IOException {
    IOException refused =
        assertThrows(IOException.class, () -> JournalFixture.open(settings(Long.MAX_VALUE)));
    assertTrue(refused.getMessage().startsWith("No space: "), refused.getMessage());
    assertFalse(refused instanceof DamagedData);
    assertEquals(0, DurableFiles.list(settings(0).journalDirectory()).size());
  }

  @Test
  void journalWithoutReserveStillNeedsRoomForASegment() throws IOException {
    PersistenceSettings none = settings(0);
    var disk = new FreeSpace(1 << 20);
    IOException refused = assertThrows(IOException.class, () -> open(none, disk));
    assertTrue(refused.getMessage().startsWith("No space: "), refused.getMessage());
  }

  @Test
  void aJournalWithDataStartsWithinTheReserve() throws IOException {
    PersistenceSettings usual = settings(64 << 20);
    DurableFiles.createDirectories(usual.journalDirectory());
    for (long free : List.of(1L << 30, 8L << 20)) {
      try (SegmentedLog log = open(usual, new FreeSpace(free))) {
        JournalFixture.write(log, 1, 1, 100);
      }
    }
    assertEquals(2, JournalFixture.read(usual));
  }

  @Test
  void sealWaitsForRoom() throws IOException {
    PersistenceSettings none = settings(0);
    var disk = new FreeSpace(1 << 30);
    DurableFiles.createDirectories(none.journalDirectory());
    try (SegmentedLog log = open(none, disk)) {
      JournalFixture.write(log, 1, 1, 100);
      disk.usable = 0;
      assertFalse(log.seal());
      disk.usable = 1 << 30;
      assertTrue(log.seal());
      JournalFixture.write(log, 1, 1, 100);
      disk.usable = 0;
    }
    assertEquals(2, JournalFixture.read(none));
  }

  @Test
  void appendRefusesWhatMayNotFitAndTakesItLater() throws IOException {
    PersistenceSettings none = settings(0);
    var disk = new FreeSpace(1 << 30);
    DurableFiles.createDirectories(none.journalDirectory());
    try (SegmentedLog log = open(none, disk)) {
      JournalFixture.write(log, 1, 1, 100);
      disk.usable = 1 << 20;
      NoSpace full = assertThrows(NoSpace.class, () -> JournalFixture.write(log, 1, 1, 100));
      assertTrue(full.getMessage().startsWith("No space "), full.getMessage());
      assertEquals(1, log.last());
      disk.usable = 1 << 30;
      JournalFixture.write(log, 1, 1, 100);
    }
    assertEquals(2, JournalFixture.read(none));
  }

  /** Reporting a full disk would send the operator looking for the wrong cause. */
  @Test
  void aDirectoryThatWasDeletedIsNoFullDisk() throws IOException {
    Path data = Files.createDirectory(directory.resolve("data"));
    DiskReserve reserve = DiskReserve.of(data, 1);
    assertEquals(Optional.empty(), reserve.missingDirectory());
    Files.delete(data);
    assertTrue(reserve.isLow());
    assertEquals(Optional.of(data.toString()), reserve.missingDirectory());
  }

  private static SegmentedLog open(PersistenceSettings settings, FreeSpace disk)
      throws IOException {
    var reserve = new DiskReserve(List.of(disk), settings.diskReserveBytes());
    return SegmentedLog.open(settings, ExecutionContext.fromExecutor(Runnable::run), reserve);
  }

  private PersistenceSettings settings(long diskReserveBytes) {
    return settings(diskReserveBytes, directory.resolve("journal"));
  }

  private PersistenceSettings settings(long diskReserveBytes, Path journal) {
    return new PersistenceSettings(
        directory,
        journal,
        "auto",
        JournalFixture.SEGMENT_BYTES,
        diskReserveBytes,
        5,
        JournalFixture.VALUES);
  }
}
