package io.conclave.persistence.snapshot;

import static java.nio.file.StandardOpenOption.READ;
import static java.util.Objects.requireNonNull;

import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.keyspace.DiskValue;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.persistence.values.Handle;
import io.conclave.persistence.values.ValueLog;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The self-contained form of a snapshot file, for other members and for backups. It is never
 * written to disk: each part is produced shortly before it is requested, with the bytes of the
 * values in place of their handles. The result does not depend on where the values are, so a
 * transfer can be resumed. Not thread-safe.
 */
public final class SnapshotExport implements Closeable {
  /** A part ends with the piece that gives it this size in the export. */
  private static final int PART_BYTES = 128 << 10;

  private final Path path;
  private final FileChannel channel;
  private final ValueLog values;

  /** The parts by their offsets in the export. */
  private final NavigableMap<Long, Part> parts = new TreeMap<>();

  private final SnapshotOffer offer;
  private final Bytes ending;
  private final Runnable hold;
  private final ReadAhead rendered;

  /** Consecutive pieces of the file. */
  private static final class Part {
    private final long fileOffset;

    /** The ordinal of the first piece in the file. */
    private final long fileOrdinal;

    /** The ordinal of the first piece in the export. */
    private final long ordinal;

    private int length;
    private int pieces;

    private Part(long fileOffset, long fileOrdinal, long ordinal) {
      this.fileOffset = fileOffset;
      this.fileOrdinal = fileOrdinal;
      this.ordinal = ordinal;
    }

    private Part next(long nextOrdinal) {
      return new Part(fileOffset + length, fileOrdinal + pieces, nextOrdinal);
    }
  }

  private SnapshotExport(Path path, FileChannel channel, ValueLog values) throws IOException {
    this.path = path;
    this.channel = channel;
    this.values = values;
    var sum = new ExportSum();
    parts.put(0L, new Part(SnapshotFile.BEGIN, 0, 0));
    SnapshotFile file =
        SnapshotReader.verify(path, channel, (kind, content) -> index(kind, content, sum));
    this.offer = new SnapshotOffer(file.meta(), sum.bytes(), sum.crc());
    this.ending = SnapshotFile.ending(sum.pieces(), sum.bytes(), sum.crc(), file.owner());
    readSuspects(values.suspectAmong(file.values().files()));
    NavigableSet<Long> bounds = new TreeSet<>(parts.keySet());
    bounds.add(offer.sizeBytes());
    this.rendered = new ReadAhead(bounds, this::render);
    this.hold = values.hold(file.values().files());
  }

  /**
   * Verifies a snapshot file, for which it reads the file once. Its values stay readable until
   * {@link #close}, even if newer snapshots replace them. Each is verified when it is read.
   *
   * @throws IOException also if a value is known to be damaged
   */
  public static SnapshotExport open(Path path, ValueLog values) throws IOException {
    FileChannel channel = FileChannel.open(path, READ);
    Runnable whileOpening = values.hold();
    try {
      return new SnapshotExport(path, channel, values);
    } catch (IOException | RuntimeException failed) {
      channel.close();
      throw failed;
    } finally {
      whileOpening.run();
    }
  }

  private void index(byte kind, Bytes content, ExportSum sum) {
    if (sum.bytes() - parts.lastKey() >= PART_BYTES) {
      parts.put(sum.bytes(), parts.lastEntry().getValue().next(sum.pieces()));
    }
    Part part = parts.lastEntry().getValue();
    part.length += SnapshotFile.HEADER_BYTES + content.length();
    part.pieces++;
    sum.addStored(kind, content);
  }

  /** Reads the values in suspect files, so that no transfer begins which would fail again. */
  private void readSuspects(Set<Long> suspect) throws IOException {
    if (suspect.isEmpty()) {
      return;
    }
    for (Part part : parts.values()) {
      for (Piece piece : readPieces(part)) {
        if (piece.kind == SnapshotFile.HANDLES) {
          for (Handle handle : SnapshotFile.handles(piece.content)) {
            if (suspect.contains(handle.file())) {
              readValue(handle);
            }
          }
        }
      }
    }
  }

  private record Piece(byte kind, Bytes content) {}

  /** Verifies the pieces again, because a follower cannot report a damaged download. */
  private List<Piece> readPieces(Part part) throws IOException {
    ByteBuffer in = ByteBuffer.allocate(part.length);
    while (in.hasRemaining()) {
      requireUnchanged(channel.read(in, part.fileOffset + in.position()) >= 0);
    }
    Bytes all = Bytes.adopt(in.flip().array());
    List<Piece> pieces = new ArrayList<>();
    while (in.hasRemaining()) {
      requireUnchanged(in.remaining() >= SnapshotFile.HEADER_BYTES);
      byte kind = in.get();
      int length = in.getInt();
      int crc = in.getInt();
      requireUnchanged(length >= 0 && length <= in.remaining());
      Bytes content = all.view(in.position(), in.position() + length);
      long ordinal = part.fileOrdinal + pieces.size();
      requireUnchanged(SnapshotFile.crc(ordinal, kind, content.asBuffer()) == crc);
      pieces.add(new Piece(kind, content));
      in.position(in.position() + length);
    }
    return pieces;
  }

  private void requireUnchanged(boolean holds) throws IOException {
    if (!holds) {
      throw new IOException("Snapshot " + path + " has changed while it was being sent.");
    }
  }

  /** Returns the pieces that a part of the file becomes, with their headers. */
  private Bytes render(long begin, int length) throws IOException {
    Part part = requireNonNull(parts.get(begin));
    ByteBuffer out = ByteBuffer.allocate(length);
    long ordinal = part.ordinal;
    for (Piece piece : readPieces(part)) {
      if (piece.kind == SnapshotFile.HANDLES) {
        for (Handle handle : SnapshotFile.handles(piece.content)) {
          int crc = DiskValue.crc32cIn(handle.checksum());
          out.put(SnapshotFile.header(ordinal++, SnapshotFile.VALUE, handle.length(), crc));
          readValue(handle).writeTo(out);
        }
      } else {
        ByteBuffer exported = ExportSum.renumbered(piece.kind, piece.content, ordinal).asBuffer();
        out.put(SnapshotFile.header(ordinal++, piece.kind, exported)).put(exported);
      }
    }
    return Bytes.adopt(out.array());
  }

  private Bytes readValue(Handle handle) throws IOException {
    try {
      return values.read(handle);
    } catch (UnreadableValue unreadable) {
      throw new IOException(unreadable.getMessage(), unreadable);
    }
  }

  /** Describes the transferable part. */
  public SnapshotOffer offer() {
    return offer;
  }

  /** Returns what follows the transferable part in a whole file. */
  public Bytes ending() {
    return ending;
  }

  /** Returns {@code length} bytes of the transferable part, or fewer at its end. */
  public Bytes read(long offset, int length) throws IOException {
    int available = (int) Math.min(length, offer.sizeBytes() - offset);
    ByteBuffer chunk = ByteBuffer.allocate(available);
    rendered.read(offset, chunk);
    return Bytes.adopt(chunk.array());
  }

  @Override
  public void close() throws IOException {
    rendered.close();
    hold.run();
    channel.close();
  }
}
