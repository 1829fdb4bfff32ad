package io.conclave.persistence.snapshot;

import io.conclave.base.Bytes;
import io.conclave.base.HeapTooSmall;
import io.conclave.keyspace.DiskValue;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.values.Handle;
import io.conclave.persistence.values.ValueLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Builds the tree of a snapshot file for a tool, and writes nothing. Large values stay where they
 * are: in the file itself, or in the value files of the data directory that holds it. These files
 * are open once the snapshot has been read, so a running member may delete them afterwards. They
 * are closed when the tree is garbage collected.
 */
public final class InPlaceLoader implements SnapshotReader.Parts {
  private final TreeCodec.Reader reader = new TreeCodec.Reader();
  private final ValueLog contained;
  private final Path file;
  private Optional<ValueLog> referred = Optional.empty();

  private InPlaceLoader(Path file) throws IOException {
    this.file = file;
    this.contained = ValueLog.forReading(ValueDirectory.ofOneFile(file));
  }

  /**
   * Loads the tree of {@code file}, which {@code source} reads.
   *
   * @throws HeapTooSmall if the keys do not fit the heap
   */
  public static <T> TreeLoader.Result<T> load(Path file, SnapshotReader.Source<T> source)
      throws IOException {
    try {
      return new InPlaceLoader(file).build(source);
    } catch (HeapRoom.Exhausted full) {
      throw HeapRoom.refusal(source, true);
    }
  }

  private <T> TreeLoader.Result<T> build(SnapshotReader.Source<T> source) throws IOException {
    T read = source.readInto(this);
    return new TreeLoader.Result<>(read, finish(), () -> {});
  }

  @Override
  public void beginPiece() {
    HeapRoom.require(reader.unbuiltBytes());
  }

  @Override
  public void tree(Bytes piece) {
    reader.accept(piece);
  }

  @Override
  public void value(Bytes bytes, long offset) throws IOException {
    reader.acceptLarge(contained.resolve(new Handle(0, offset, bytes.length(), bytes.checksum())));
  }

  @Override
  public void handle(Handle handle) throws IOException {
    if (referred.isEmpty()) {
      Path snapshots = file.toAbsolutePath().getParent();
      referred =
          Optional.of(
              ValueLog.forReading(ValueDirectory.beside(snapshots, DiskReserve.of(snapshots, 0))));
    }
    reader.acceptLarge(referred.get().resolve(handle));
  }

  /**
   * Returns the tree, after the file has been read.
   *
   * @throws IOException if a value file is missing or too short
   */
  private KeySpace finish() throws IOException {
    List<DiskValue> damaged = referred.map(ValueLog::damaged).orElse(List.of());
    if (!damaged.isEmpty()) {
      throw new IOException(
          "the snapshot needs the value file %s, which is missing or truncated; a member's snapshot is complete only inside its data directory"
              .formatted(damaged.getFirst().file()));
    }
    return reader.finish();
  }
}
