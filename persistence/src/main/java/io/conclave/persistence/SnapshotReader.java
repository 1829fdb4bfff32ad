package io.conclave.persistence;

import static java.nio.file.StandardOpenOption.READ;

import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.raft.codec.EntryCodec;
import io.conclave.raft.core.SnapshotMeta;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/** Reads one {@link SnapshotFile} from front to back, holding one piece of it in memory. */
final class SnapshotReader {
  private final Path path;
  private final FileChannel channel;
  private final CRC32C transferred = new CRC32C();

  /** Number of pieces read so far. {@code kind} and {@code content} describe the latest one. */
  private long pieces;

  private byte kind;
  private final ByteBuffer content = ByteBuffer.allocate(SnapshotFile.CONTENT_BYTES_MAX);

  private SnapshotReader(Path path, FileChannel channel) {
    this.path = path;
    this.channel = channel;
  }

  /**
   * Reads all of {@code path} and verifies every byte.
   *
   * @throws DamagedData if the file differs from what was written
   */
  static SnapshotFile verify(Path path) throws IOException {
    return read(path, piece -> {});
  }

  /**
   * Like {@link #verify}, but also passes on the encoded tree. The caller may use the tree only
   * after this method has returned, because the rest of the file is verified afterwards.
   *
   * @param tree receives the pieces of the tree in order
   */
  static SnapshotFile read(Path path, Consumer<Bytes> tree) throws IOException {
    try (FileChannel channel = FileChannel.open(path, READ)) {
      var reader = new SnapshotReader(path, channel);
      SnapshotOffer sent = reader.readTransferablePart(tree);
      return new SnapshotFile(path, sent, reader.readOwner(sent));
    } catch (MalformedData | BufferUnderflowException e) {
      throw damage(path, "its content is malformed, " + e.getMessage());
    }
  }

  /**
   * The transferable part of a snapshot file, as received from another member.
   *
   * @param pieces the number of pieces in that part
   */
  record TransferablePart(Path path, SnapshotOffer offer, long pieces) {}

  /** Reads only the transferable part of a file, which may end there. */
  static TransferablePart readTransferablePart(Path path, Consumer<Bytes> tree) throws IOException {
    try (FileChannel channel = FileChannel.open(path, READ)) {
      var reader = new SnapshotReader(path, channel);
      SnapshotOffer offer = reader.readTransferablePart(tree);
      return new TransferablePart(path, offer, reader.pieces);
    } catch (MalformedData | BufferUnderflowException e) {
      throw damage(path, "its content is malformed, " + e.getMessage());
    }
  }

  private SnapshotOffer readTransferablePart(Consumer<Bytes> tree) throws IOException {
    ByteBuffer magic = ByteBuffer.allocate(SnapshotFile.BEGIN);
    fill(magic);
    check(magic.equals(SnapshotFile.magic()), "this version can't read it");
    next(SnapshotFile.META);
    SnapshotMeta meta = EntryCodec.decodeSnapshotMeta(Bytes.copyOf(content));
    readTree(tree);
    long length = channel.position() - SnapshotFile.BEGIN;
    return new SnapshotOffer(meta, length, (int) transferred.getValue());
  }

  private void readTree(Consumer<Bytes> tree) throws IOException {
    long bytes = 0;
    next();
    while (kind == SnapshotFile.TREE) {
      bytes += content.remaining();
      tree.accept(Bytes.copyOf(content));
      next();
    }
    expect(SnapshotFile.TREE_END);
    check(content.getLong() == pieces - 1 && content.getLong() == bytes, "chunks are missing");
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
    check(channel.position() == channel.size(), "bytes follow the manifest");
    return owner;
  }

  private void next(byte expected) throws IOException {
    next();
    expect(expected);
  }

  private void next() throws IOException {
    ByteBuffer header = ByteBuffer.allocate(SnapshotFile.HEADER_BYTES);
    fill(header);
    transferred.update(header.duplicate());
    kind = header.get();
    int length = header.getInt();
    if (length < 0 || length > content.capacity()) {
      throw new DamagedData("Piece " + pieces + " of a snapshot has an invalid length.");
    }
    fill(content.clear().limit(length));
    transferred.update(content.duplicate());
    if (SnapshotFile.crc(pieces, kind, content) != header.getInt()) {
      throw new DamagedData("Piece " + pieces + " of a snapshot has a wrong checksum.");
    }
    pieces++;
  }

  private void fill(ByteBuffer buffer) throws IOException {
    while (buffer.hasRemaining()) {
      if (channel.read(buffer) < 0) {
        throw new DamagedData("A snapshot file ends too early.");
      }
    }
    buffer.flip();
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
