package io.conclave.persistence.backup;

import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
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
import java.util.Arrays;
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
      Iterator<Value> copies = copyValues(tree, load, progress).iterator();
      SnapshotHandle.Tree withCopies =
          pieces -> TreeCodec.write(tree, pieces, value -> pieces.large(copies.next()));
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

  /** Returns the copies in the order in which a snapshot refers to the values. */
  private static List<Value> copyValues(KeySpace tree, SnapshotLoad load, Consumer<String> lines)
      throws IOException {
    List<Value> values = new ArrayList<>();
    Progress progress = new Progress("storing the values", tree.storedBytes(), lines);
    try {
      TreeCodec.forEachLarge(tree, values::add);
      for (long place : places(values)) {
        int number = (int) (place & Integer.MAX_VALUE);
        Value value = values.get(number);
        values.set(number, load.keep(value.read()));
        progress.add(value.length());
      }
    } catch (UncheckedIOException unwritten) {
      throw unwritten.getCause();
    } catch (UnreadableValue unreadable) {
      throw new IOException(unreadable.getMessage(), unreadable);
    }
    load.finish();
    return values;
  }

  /**
   * Returns the positions in {@code values} in the order of the values' offsets, so that the source
   * is read from its start to its end. Each is in the lower 31 bits, below the offset in KiB.
   * Values without an offset keep their order.
   */
  private static long[] places(List<Value> values) {
    long[] places = new long[values.size()];
    for (int number = 0; number < places.length; number++) {
      long kibibytes = values.get(number) instanceof PlacedValue placed ? placed.offset() >> 10 : 0;
      places[number] = (kibibytes << 31) | number;
    }
    Arrays.sort(places);
    return places;
  }
}
