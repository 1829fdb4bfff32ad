package io.conclave.persistence.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.Stamp;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The files of a leader's backlog. */
final class BacklogFilesTest {
  private static final Effect.WriteBacklog PART =
      new Effect.WriteBacklog(
          new LogPosition(2, 6),
          List.of(
              new LogEntry(
                  new LogPosition(2, 7),
                  RequestId.NONE,
                  Stamp.ZERO,
                  new LogEntry.Payload.Command(Bytes.utf8("command")))));
  private static final Effect.ReadBacklog READ = new Effect.ReadBacklog(7);
  private static final Optional<Input.BacklogRead> LOST =
      Optional.of(new Input.BacklogRead(7, List.of()));

  @TempDir Path directory;

  @Test
  void aPartIsReadUntilItIsDeleted() throws IOException {
    var files = new BacklogFiles(directory, DiskReserve.of(directory, 0));
    assertEquals(Optional.empty(), files.carryOut(PART));
    files.carryOut(new Effect.DeleteBacklog(7));
    assertEquals(PART.entries(), files.carryOut(READ).orElseThrow().entries());
    files.carryOut(new Effect.DeleteBacklog(8));
    assertEquals(List.of(), DurableFiles.list(directory));
  }

  @Test
  void aDamagedPartIsLost() throws IOException {
    var files = new BacklogFiles(directory, DiskReserve.of(directory, 0));
    files.carryOut(PART);
    Path file = DurableFiles.list(directory).getFirst();
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length - 1] ^= 1;
    Files.write(file, bytes);
    assertEquals(LOST, files.carryOut(READ));
  }

  @Test
  void theReserveIsNotUsed() throws IOException {
    assertEquals(
        LOST, new BacklogFiles(directory, DiskReserve.of(directory, 1L << 60)).carryOut(PART));
  }
}
