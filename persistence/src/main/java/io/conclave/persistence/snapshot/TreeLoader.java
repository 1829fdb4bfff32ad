package io.conclave.persistence.snapshot;

import io.conclave.base.Bytes;
import io.conclave.base.HeapTooSmall;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.disk.NoSpace;
import io.conclave.persistence.values.Handle;
import io.conclave.persistence.values.SnapshotLoad;
import io.conclave.persistence.values.ValueLog;
import io.conclave.raft.core.SnapshotMeta;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * Builds the tree of a snapshot file for a running member. Handles are looked up in its value
 * files, and the values that the snapshot contains are copied there.
 */
public final class TreeLoader implements SnapshotReader.Parts {
  /** A member that serves keeps this part of its heap free for requests and entries. */
  private static final int SERVING_DIVISOR = 8;

  private final ValueLog values;
  private final long freeBytesMin;
  private SnapshotLoad copies;
  private TreeCodec.Reader reader;

  /**
   * A tree with the description of its file.
   *
   * @param copies deletes the value files that the load has written, if the tree is not used
   */
  public record Result<T>(T file, KeySpace tree, Closeable copies) {}

  private TreeLoader(ValueLog values, long freeBytesMin) {
    this.freeBytesMin = freeBytesMin;
    this.values = values;
  }

  /**
   * Loads a tree. A failure leaves no value file behind.
   *
   * @throws NoSpace if the values fit neither the disk nor the heap
   * @throws HeapTooSmall if the keys do not fit the heap
   */
  static <T> Result<T> load(ValueLog values, SnapshotReader.Source<T> source) throws IOException {
    return load(values, 0, source);
  }

  /** Like {@link #load(ValueLog, SnapshotReader.Source)}, beside the work of a started member. */
  static <T> Result<T> loadWhileServing(ValueLog values, SnapshotReader.Source<T> source)
      throws IOException {
    return load(values, Runtime.getRuntime().maxMemory() / SERVING_DIVISOR, source);
  }

  private static <T> Result<T> load(
      ValueLog values, long freeBytesMin, SnapshotReader.Source<T> source) throws IOException {
    try {
      return build(new TreeLoader(values, freeBytesMin), source);
    } catch (HeapRoom.Exhausted full) {
      throw HeapRoom.refusal(source, false);
    }
  }

  private static <T> Result<T> build(TreeLoader loader, SnapshotReader.Source<T> source)
      throws IOException {
    boolean loaded = false;
    try {
      T file = source.readInto(loader);
      KeySpace tree = loader.reader.finish();
      loader.copies.finish();
      loaded = true;
      return new Result<>(file, tree, loader.copies::abandon);
    } catch (UncheckedIOException unwritten) {
      throw new NoSpace(
          "The values of a snapshot can't be copied into value files, which needs as much free disk"
              + " space as the snapshot takes: "
              + unwritten.getCause().getMessage());
    } finally {
      if (!loaded && loader.copies != null) {
        loader.copies.abandon();
      }
    }
  }

  @Override
  public void meta(SnapshotMeta meta) {
    copies = values.beginLoad(meta.position().index(), Runtime.getRuntime().maxMemory() / 3);
    reader = new TreeCodec.Reader(copies);
  }

  @Override
  public void beginPiece() {
    HeapRoom.require(reader.unbuiltBytes() + freeBytesMin);
  }

  @Override
  public void tree(Bytes piece) {
    reader.accept(piece);
  }

  @Override
  public void value(Bytes bytes, long offset) {
    reader.acceptLarge(bytes);
  }

  @Override
  public void handle(Handle handle) throws IOException {
    reader.acceptLarge(values.resolve(handle));
  }
}
