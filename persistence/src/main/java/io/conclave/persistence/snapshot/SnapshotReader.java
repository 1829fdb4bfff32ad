package io.conclave.persistence.snapshot;

import static java.nio.file.StandardOpenOption.READ;

import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.persistence.disk.DamagedData;
import io.conclave.persistence.values.Handle;
import io.conclave.raft.codec.EntryCodec;
import io.conclave.raft.core.SnapshotMeta;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/** Reads one {@link SnapshotFile} from front to back, holding one piece of it in memory. */
public final class SnapshotReader {
  private static final int BUFFER_BYTES = 128 << 10;

  private final Path path;
  private final InputStream in;
  private final long size;
  private final CRC32C transferred = new CRC32C();
  private final Set<Long> valueFiles = new TreeSet<>();
  private long containedBytes;
  private long position;
  private LongConsumer onProgress = position -> {};
  private BiConsumer<Byte, Bytes> onPiece = (kind, content) -> {};

  /** Number of pieces read so far. {@code kind} and {@code content} describe the latest one. */
  private long pieces;

  private byte kind;
  private ByteBuffer content;

  /** Receives the parts of a snapshot in order. */
  @FunctionalInterface
  public interface Parts {
    default void meta(SnapshotMeta meta) {}

    /** Is called before the tree, value or handles of each piece. */
    default void beginPiece() {}

    void tree(Bytes piece);

    /** Receives a large value that the file contains at {@code offset}. */
    default void value(Bytes bytes, long offset) throws IOException {}

    /** Receives a large value that is in a value file. */
    default void handle(Handle handle) throws IOException {}
  }

  /** Reads a file into the given parts, and throws if the file is not the expected one. */
  public interface Source<T> {
    T readInto(Parts parts) throws IOException;
  }

  private SnapshotReader(Path path, FileChannel channel) throws IOException {
    this.path = path;
    this.size = channel.size();
    this.in = new BufferedInputStream(Channels.newInputStream(channel), BUFFER_BYTES);
  }

  /**
   * Reads all of {@code path}, verifies every byte, and passes on the encoded tree. The caller may
   * use the tree only after this method has returned, because the rest of the file is verified
   * afterwards.
   *
   * @param tree receives the parts of the file in order
   * @throws DamagedData if the file differs from what was written
   */
  public static SnapshotFile read(Path path, Parts tree) throws IOException {
    return read(path, tree, position -> {});
  }

  /** Like {@link #read(Path, Parts)}, and reports the position in the file after each piece. */
  public static SnapshotFile read(Path path, Parts tree, LongConsumer onProgress)
      throws IOException {
    try (FileChannel channel = FileChannel.open(path, READ)) {
      var reader = new SnapshotReader(path, channel);
      reader.onProgress = onProgress;
      return reader.readWhole(tree);
    }
  }

  /** Verifies an open file, and visits each piece of its transferable part. */
  static SnapshotFile verify(Path path, FileChannel channel, BiConsumer<Byte, Bytes> visitor)
      throws IOException {
    var reader = new SnapshotReader(path, channel);
    reader.onPiece = visitor;
    return reader.readWhole(piece -> {});
  }

  private SnapshotFile readWhole(Parts tree) throws IOException {
    try {
      SnapshotOffer sent = readTransferablePart(tree);
      return new SnapshotFile(path, sent, readOwner(sent), largeValues());
    } catch (MalformedData | BufferUnderflowException e) {
      throw damage(path, "its content is malformed, " + e.getMessage());
    }
  }

  /**
   * The transferable part of a snapshot file, as received from another member.
   *
   * @param pieces the number of pieces in that part
   */
  public record TransferablePart(
      Path path, SnapshotOffer offer, long pieces, SnapshotFile.LargeValues values) {}

  /** Reads only the transferable part of a file, which may end there. */
  public static TransferablePart readTransferablePart(Path path, Parts tree) throws IOException {
    try (FileChannel channel = FileChannel.open(path, READ)) {
      var reader = new SnapshotReader(path, channel);
      SnapshotOffer offer = reader.readTransferablePart(tree);
      return new TransferablePart(path, offer, reader.pieces, reader.largeValues());
    } catch (MalformedData | BufferUnderflowException e) {
      throw damage(path, "its content is malformed, " + e.getMessage());
    }
  }

  /** Receives a piece, and returns whether to continue. */
  interface PieceVisitor {
    boolean visit(byte kind, Bytes content) throws IOException;
  }

  /** Visits the pieces of an unfinished file, up to the first that is incomplete or damaged. */
  static void readIntactPieces(Path path, PieceVisitor visitor) throws IOException {
    try (FileChannel channel = FileChannel.open(path, READ)) {
      var reader = new SnapshotReader(path, channel);
      boolean continues = reader.fill(SnapshotFile.BEGIN).equals(SnapshotFile.magic());
      while (continues) {
        reader.next();
        continues =
            visitor.visit(reader.kind, Bytes.adopt(reader.content.array()))
                && reader.kind != SnapshotFile.TREE_END;
      }
    } catch (DamagedData | MalformedData | NoSuchFileException end) {
      // A crash, or the writer's next call, decides where the file ends.
    }
  }

  private SnapshotOffer readTransferablePart(Parts tree) throws IOException {
    ByteBuffer magic = fill(SnapshotFile.BEGIN);
    check(magic.equals(SnapshotFile.magic()), "this version can't read it");
    next(SnapshotFile.META);
    SnapshotMeta meta = EntryCodec.decodeSnapshotMeta(Bytes.copyOf(content));
    tree.meta(meta);
    readTree(tree);
    long length = position - SnapshotFile.BEGIN;
    return new SnapshotOffer(meta, length, (int) transferred.getValue());
  }

  private void readTree(Parts tree) throws IOException {
    long bytes = 0;
    for (next();
        kind == SnapshotFile.TREE || kind == SnapshotFile.VALUE || kind == SnapshotFile.HANDLES;
        next()) {
      Bytes piece = Bytes.adopt(content.array());
      tree.beginPiece();
      if (kind == SnapshotFile.TREE) {
        bytes += piece.length();
        tree.tree(piece);
      } else if (kind == SnapshotFile.VALUE) {
        containedBytes += piece.length();
        tree.value(piece, position - piece.length());
      } else {
        for (Handle handle : SnapshotFile.handles(piece)) {
          valueFiles.add(handle.file());
          tree.handle(handle);
        }
      }
    }
    expect(SnapshotFile.TREE_END);
    check(content.getLong() == pieces - 1 && content.getLong() == bytes, "chunks are missing");
  }

  private SnapshotFile.LargeValues largeValues() {
    return new SnapshotFile.LargeValues(valueFiles, containedBytes);
  }

  private SnapshotOwner readOwner(SnapshotOffer sent) throws IOException {
    next(SnapshotFile.OWNER);
    long cut = content.getLong();
    boolean installed = content.get() == 1;
    var owner =
        new SnapshotOwner(cut, EntryCodec.decodeHardState(Bytes.copyOf(content)), installed);
    next(SnapshotFile.MANIFEST);
    boolean named =
        content.getLong() == SnapshotFile.BEGIN
            && content.getLong() == sent.sizeBytes()
            && content.getInt() == sent.crc32c();
    check(named, "the manifest does not match the content");
    check(position == size, "bytes follow the manifest");
    return owner;
  }

  private void next(byte expected) throws IOException {
    next();
    expect(expected);
  }

  private void next() throws IOException {
    ByteBuffer header = fill(SnapshotFile.HEADER_BYTES);
    transferred.update(header.duplicate());
    kind = header.get();
    int length = header.getInt();
    if (length < 0 || length > SnapshotFile.contentBytesMax(kind)) {
      throw new DamagedData("Piece " + pieces + " of a snapshot has an invalid length.");
    }
    content = fill(length);
    transferred.update(content.duplicate());
    if (SnapshotFile.crc(pieces, kind, content) != header.getInt()) {
      throw new DamagedData("Piece " + pieces + " of a snapshot has a wrong checksum.");
    }
    pieces++;
    if (kind != SnapshotFile.OWNER && kind != SnapshotFile.MANIFEST) {
      onPiece.accept(kind, Bytes.adopt(content.array()));
    }
    onProgress.accept(position);
  }

  private ByteBuffer fill(int length) throws IOException {
    byte[] bytes = new byte[length <= size - position ? length : 0];
    if (in.readNBytes(bytes, 0, bytes.length) < length) {
      throw new DamagedData("A snapshot file ends too early.");
    }
    position += length;
    return ByteBuffer.wrap(bytes);
  }

  private void expect(byte expected) throws DamagedData {
    check(kind == expected, "piece " + (pieces - 1) + " is of kind " + kind);
  }

  private void check(boolean holds, String finding) throws DamagedData {
    if (!holds) {
      throw damage(path, finding);
    }
  }

  private static DamagedData damage(Path path, String finding) {
    return new DamagedData("Snapshot " + path + " is damaged: " + finding + ".");
  }
}
