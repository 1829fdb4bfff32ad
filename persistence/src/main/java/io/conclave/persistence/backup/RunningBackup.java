package io.conclave.persistence.backup;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;

import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.PersistenceSettings;
import io.conclave.persistence.snapshot.SnapshotHandle;
import io.conclave.persistence.snapshot.SnapshotReader;
import io.conclave.persistence.snapshot.SnapshotWriter;
import io.conclave.persistence.snapshot.ValueWorker;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.LogPosition;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/** Makes the {@link Backup} that a client downloads from a running member. */
public final class RunningBackup {
  private RunningBackup() {}

  /**
   * Writes the tree of a running member to a temporary backup in its data directory. The file is
   * read back and verified, but not synced.
   *
   * @return the file, open for reading; it is already unlinked, and disappears when it is closed
   */
  public static FileChannel write(
      KeySpace tree, LogPosition position, ClusterOrigin origin, ClassicActorSystemProvider member)
      throws IOException {
    PersistenceSettings settings = PersistenceSettings.of(member);
    Path directory = settings.directory();
    Path file = DataFile.UNSENT_BACKUP.in(directory);
    DiskReserve reserve = DiskReserve.of(directory, settings.diskReserveBytes());
    Runnable hold = holdValues(member);
    try {
      SnapshotHandle handle = Backup.handle(tree, position, HardState.INITIAL, origin);
      SnapshotWriter.write(file, handle, Backup.spaceCheck(directory, reserve), false);
      SnapshotReader.verify(file);
      return FileChannel.open(file, READ, DELETE_ON_CLOSE);
    } catch (IOException failed) {
      Files.deleteIfExists(file);
      throw failed;
    } finally {
      hold.run();
    }
  }

  /** Keeps the member's value files readable until the result is run, even if they are deleted. */
  public static Runnable holdValues(ClassicActorSystemProvider member) {
    return ValueWorker.logOf(member).hold();
  }

  /**
   * Deletes the temporary file of a process that ended while making a backup. Called at startup.
   */
  public static void deleteUnsent(Path directory) {
    DataFile.UNSENT_BACKUP.in(directory).toFile().delete();
  }
}
