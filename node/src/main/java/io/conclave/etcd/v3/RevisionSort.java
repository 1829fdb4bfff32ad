package io.conclave.etcd.v3;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.conclave.base.Bytes;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * A stable external sort of records by revision. Records collect in the heap up to a limit, and are
 * then appended to an unlinked file as one sorted run. Reading merges the runs. A sort that stays
 * below the limit creates no file.
 */
final class RevisionSort implements Closeable {
  /** The heap of the objects around the bytes of one record. */
  private static final int ITEM_BYTES = 64;

  private static final int BUFFER_BYTES_MIN = 1 << 10;
  private static final int BUFFER_BYTES_MAX = 64 << 10;

  private final Path scratch;
  private final int heapBytesMax;
  private final List<Run> runs = new ArrayList<>();
  private final List<Item> items = new ArrayList<>();
  private long itemBytes;
  private FileChannel fileOrNull;

  interface Visitor {
    void visit(long revision, Bytes record) throws IOException;
  }

  private record Item(long revision, Bytes record) {}

  private record Run(long offset, int count) {}

  RevisionSort(Path scratch, int heapBytesMax) {
    this.scratch = scratch;
    this.heapBytesMax = heapBytesMax;
  }

  void add(long revision, Bytes record) throws IOException {
    items.add(new Item(revision, record));
    itemBytes += ITEM_BYTES + record.length();
    if (itemBytes > heapBytesMax) {
      writeRun();
    }
  }

  private void writeRun() throws IOException {
    if (fileOrNull == null) {
      Path file = Files.createTempFile(scratch, "export", ".tmp");
      fileOrNull = FileChannel.open(file, READ, WRITE, DELETE_ON_CLOSE);
    }
    runs.add(new Run(fileOrNull.position(), items.size()));
    items.sort(Comparator.comparingLong(Item::revision));
    var out =
        new DataOutputStream(
            new BufferedOutputStream(Channels.newOutputStream(fileOrNull), BUFFER_BYTES_MAX));
    for (Item item : items) {
      out.writeLong(item.revision);
      out.writeInt(item.record.length());
      out.write(item.record.unsafeArray());
    }
    out.flush();
    items.clear();
    itemBytes = 0;
  }

  /** Visits all records in ascending order. It may be called repeatedly. */
  void forEach(Visitor visitor) throws IOException {
    if (runs.isEmpty()) {
      items.sort(Comparator.comparingLong(Item::revision));
      for (Item item : items) {
        visitor.visit(item.revision, item.record);
      }
      return;
    }
    if (!items.isEmpty()) {
      writeRun();
    }
    int bufferBytes = Math.clamp(heapBytesMax / runs.size(), BUFFER_BYTES_MIN, BUFFER_BYTES_MAX);
    PriorityQueue<Cursor> cursors = new PriorityQueue<>();
    for (Run run : runs) {
      cursors.add(new Cursor(run, bufferBytes));
    }
    while (!cursors.isEmpty()) {
      Cursor lowest = cursors.remove();
      byte[] record = new byte[lowest.in.readInt()];
      lowest.in.readFully(record);
      visitor.visit(lowest.revision, Bytes.adopt(record));
      if (--lowest.remaining > 0) {
        lowest.revision = lowest.in.readLong();
        cursors.add(lowest);
      }
    }
  }

  @Override
  public void close() throws IOException {
    if (fileOrNull != null) {
      fileOrNull.close();
    }
  }

  /** A position in a run, just after the revision of its next record. */
  private final class Cursor implements Comparable<Cursor> {
    private final long runOffset;
    private final DataInputStream in;
    private int remaining;
    private long revision;

    Cursor(Run run, int bufferBytes) throws IOException {
      this.runOffset = run.offset;
      this.in = new DataInputStream(new BufferedInputStream(new Tail(run.offset), bufferBytes));
      this.remaining = run.count;
      this.revision = in.readLong();
    }

    @Override
    public int compareTo(Cursor other) {
      return revision != other.revision
          ? Long.compare(revision, other.revision)
          : Long.compare(runOffset, other.runOffset);
    }
  }

  /** The file from an offset on, independent of the position of the channel. */
  private final class Tail extends InputStream {
    private long offset;

    Tail(long offset) {
      this.offset = offset;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] to, int from, int length) throws IOException {
      int count = fileOrNull.read(ByteBuffer.wrap(to, from, length), offset);
      offset += Math.max(0, count);
      return count;
    }
  }
}
