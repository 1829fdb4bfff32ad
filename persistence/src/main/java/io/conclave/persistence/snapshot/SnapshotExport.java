package io.conclave.persistence.snapshot;

import static java.nio.file.StandardOpenOption.READ;

import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.persistence.values.Handle;
import io.conclave.persistence.values.ValueLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.NavigableMap;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * The self-contained form of a snapshot file, for other members. It is never written to disk: each
 * part is produced when it is requested, with the bytes of the values in place of their handles.
 * The result does not depend on where the values are, so a transfer can be resumed. Not
 * thread-safe.
 */
final class SnapshotExport {
  /** Several followers may fetch at once, each at its own offset. */
  private static final int RENDERED_MAX = 4;

  private final FileChannel channel;
  private final UnchangedFile source;
  private final SnapshotFile file;
  private final ValueLog values;
  private final Runnable hold;

  /** The pieces of the file by their offset in the export; empty if the file is sent as it is. */
  private final NavigableMap<Long, Piece> pieces = new TreeMap<>();

  private final SequencedMap<Long, Bytes> rendered = new LinkedHashMap<>();
  private SnapshotOffer offer;

  /**
   * @param ordinal that of the first piece that it becomes in the export
   */
  private record Piece(byte kind, long fileOffset, int length, long ordinal) {}

  private SnapshotExport(
      FileChannel channel, UnchangedFile source, SnapshotFile file, ValueLog values) {
    this.channel = channel;
    this.source = source;
    this.file = file;
    this.values = values;
    this.hold = values.hold(file.values().files());
    this.offer = file.offer();
  }

  /**
   * Verifies a snapshot and all its values. They stay readable until {@link #close}, even if newer
   * snapshots replace them.
   */
  static SnapshotExport open(Path path, ValueLog values) throws IOException {
    FileChannel channel = FileChannel.open(path, READ);
    SnapshotExport export = null;
    try {
      // The checksums come first, so that they describe the bytes that are then verified.
      var source = new UnchangedFile(path, channel);
      export = new SnapshotExport(channel, source, SnapshotReader.verify(path), values);
      if (!export.file.values().files().isEmpty()) {
        export.index();
      }
      return export;
    } catch (IOException | RuntimeException failed) {
      if (export != null) {
        export.hold.run();
      }
      channel.close();
      throw failed;
    }
  }

  private void index() throws IOException {
    CRC32C crc = new CRC32C();
    long size = 0;
    long ordinal = 0;
    for (long at = SnapshotFile.BEGIN; at < SnapshotFile.BEGIN + file.offer().sizeBytes(); ) {
      ByteBuffer header = source.read(at, SnapshotFile.HEADER_BYTES).asBuffer();
      Piece piece = new Piece(header.get(), at + header.limit(), header.getInt(), ordinal);
      pieces.put(size, piece);
      List<Bytes> parts = render(piece);
      for (Bytes part : parts) {
        crc.update(part.unsafeArray());
        size += part.length();
      }
      ordinal += parts.size() / 2;
      at = piece.fileOffset + piece.length;
    }
    offer = new SnapshotOffer(file.meta(), size, (int) crc.getValue());
  }

  /** Returns the header and the content of each piece that {@code piece} becomes. */
  private List<Bytes> render(Piece piece) throws IOException {
    Bytes content = source.read(piece.fileOffset, piece.length);
    List<Bytes> parts = new ArrayList<>();
    switch (piece.kind) {
      case SnapshotFile.HANDLES -> {
        for (Handle handle : SnapshotFile.handles(content)) {
          add(piece.ordinal + parts.size() / 2, SnapshotFile.VALUE, readValue(handle), parts);
        }
      }
      case SnapshotFile.TREE_END -> {
        long treeBytes = content.asBuffer().getLong(Long.BYTES);
        Bytes end = Bytes.copyOf(SnapshotFile.treeEnd(piece.ordinal, treeBytes));
        add(piece.ordinal, piece.kind, end, parts);
      }
      default -> add(piece.ordinal, piece.kind, content, parts);
    }
    return parts;
  }

  private static void add(long ordinal, byte kind, Bytes content, List<Bytes> parts) {
    ByteBuffer header = SnapshotFile.header(ordinal, kind, ByteBuffer.wrap(content.unsafeArray()));
    parts.add(Bytes.copyOf(header));
    parts.add(content);
  }

  private Bytes readValue(Handle handle) throws IOException {
    try {
      return values.read(handle);
    } catch (UnreadableValue unreadable) {
      throw new IOException(unreadable.getMessage(), unreadable);
    }
  }

  SnapshotOffer offer() {
    return offer;
  }

  /** Returns {@code length} bytes from {@code offset} on, or fewer at the end. */
  Bytes read(long offset, int length) throws IOException {
    long end = Math.min(offset + length, offer.sizeBytes());
    if (pieces.isEmpty()) {
      return source.read(SnapshotFile.BEGIN + offset, (int) (end - offset));
    }
    ByteBuffer chunk = ByteBuffer.allocate((int) (end - offset));
    while (chunk.hasRemaining()) {
      long at = offset + chunk.position();
      long begin = pieces.floorKey(at);
      Bytes whole = rendered(begin);
      int from = (int) (at - begin);
      chunk.put(whole.unsafeArray(), from, Math.min(chunk.remaining(), whole.length() - from));
    }
    return Bytes.adopt(chunk.array());
  }

  private Bytes rendered(long begin) throws IOException {
    Bytes bytes = rendered.get(begin);
    if (bytes == null) {
      bytes = Bytes.join(render(pieces.get(begin)));
    }
    rendered.putLast(begin, bytes);
    if (rendered.size() > RENDERED_MAX) {
      rendered.pollFirstEntry();
    }
    return bytes;
  }

  void close() throws IOException {
    hold.run();
    channel.close();
  }
}
