package io.conclave.persistence.backup;

import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
import io.conclave.keyspace.FileOrder;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.snapshot.SnapshotHandle;
import io.conclave.persistence.snapshot.SnapshotName;
import io.conclave.persistence.snapshot.SnapshotWriter;
import io.conclave.persistence.snapshot.ValueDirectory;
import io.conclave.persistence.values.SnapshotLoad;
import io.conclave.persistence.values.ValueLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Writes the first snapshot of a restored member. The large values go straight into the member's
 * value files. In a self-contained snapshot they would be written twice, and need twice the space.
 */
final class RestoredSnapshot {

  private static final ValueLog.Options OPTIONS = new ValueLog.Options(32 << 20, 0, 0);

  private RestoredSnapshot() {}

  /**
   * @param handle the snapshot of {@code tree}, which must {@linkplain TreeCodec#separatesValues
   *     separate its values}
   * @param snapshots the member's directory of snapshots
   */
  static void write(KeySpace tree, SnapshotHandle handle, Path snapshots, Consumer<String> progress)
      throws IOException {
    DiskReserve reserve = DiskReserve.of(snapshots, 0);
    SnapshotWriter.SpaceCheck space = Backup.spaceCheck(snapshots, reserve);
    space.require(tree.storedBytes());
    ValueLog values =
        new ValueLog(
            ValueDirectory.beside(snapshots, reserve), OPTIONS, System::nanoTime, () -> {});
    long index = handle.meta().position().index();
    SnapshotLoad load = values.beginLoad(index, 0);
    boolean saved = false;
    try {
      List<Value> found = new ArrayList<>();
      TreeCodec.forEachLarge(tree, found::add);
      List<Value> all = FileOrder.sorted(found);
      var copied = new Progress("storing the values", tree.storedBytes(), progress);
      Iterator<Value> copies = copy(all, load, copied).iterator();
      SnapshotHandle.Tree withCopies =
          pieces -> TreeCodec.write(tree, all, pieces, value -> pieces.large(copies.next()));
      SnapshotWriter.save(
          SnapshotName.of(handle.meta(), handle.owner()).in(snapshots),
          new SnapshotHandle(handle.meta(), handle.owner(), withCopies),
          space,
          Optional.of(values.beginSave(index, values.epoch())));
      saved = true;
    } finally {
      if (!saved) {
        load.abandon();
      }
      values.close();
    }
  }

  private static List<Value> copy(List<Value> values, SnapshotLoad load, Progress progress)
      throws IOException {
    List<Value> copies = new ArrayList<>(values.size());
    try {
      for (Value value : values) {
        copies.add(load.keep(value.read()));
        progress.add(value.length());
      }
    } catch (UncheckedIOException unwritten) {
      throw unwritten.getCause();
    } catch (UnreadableValue unreadable) {
      throw new IOException(unreadable.getMessage(), unreadable);
    }
    load.finish();
    return copies;
  }
}
