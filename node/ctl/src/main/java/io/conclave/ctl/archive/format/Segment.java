package io.conclave.ctl.archive.format;

import io.conclave.base.BinaryReader;
import io.conclave.base.Bytes;
import io.conclave.base.Crc32c;
import io.conclave.base.MalformedData;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.MalformedMessage;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;

/**
 * An open file with whole revisions. It consists of {@link Block}s, and of a {@link Footer} with
 * the last three components. Times are milliseconds since 1970.
 *
 * @param newestTime the latest time of a change in this segment or an earlier one
 * @param completeUntil a time at which the cluster had no revision beyond this segment
 */
public record Segment(
    Path file, FileChannel channel, long newestTime, long completeUntil, List<Block> blocks)
    implements Closeable {

  public static Segment open(Path file) throws IOException {
    FileChannel channel = FileChannel.open(file);
    try {
      Footer footer = Footer.read(file, channel);
      BinaryReader fields = footer.fields();
      var segment =
          new Segment(
              file,
              channel,
              fields.readNatural(),
              fields.readNatural(),
              fields.readList(Block.ENCODED_BYTES_MIN, Block::read));
      if (segment.blockBytes() != footer.offset()) {
        throw DamagedArchive.altered(file, "its length does not match its footer");
      }
      return segment;
    } catch (IOException | MalformedData failed) {
      channel.close();
      throw failed instanceof IOException io
          ? io
          : DamagedArchive.altered(file, failed.getMessage());
    }
  }

  public FileName name() {
    return FileName.parse(file.getFileName().toString()).orElseThrow();
  }

  Bytes footer(FileName name) {
    return Footer.encode(
        name,
        fields -> {
          fields.writeVarint(newestTime).writeVarint(completeUntil).writeVarint(blocks.size());
          blocks.forEach(block -> block.write(fields));
        });
  }

  private long blockBytes() {
    return blocks.stream().mapToLong(Block::storedBytes).sum();
  }

  /** Receives compressed bytes that match their checksum. */
  @FunctionalInterface
  public interface PartVisitor {
    void visit(Bytes stored) throws IOException;
  }

  public void forEachPart(PartVisitor visitor) throws IOException {
    long offset = 0;
    for (Block block : blocks) {
      visitor.visit(stored(offset, block.keys()));
      visitor.visit(stored(offset + block.keys().storedBytes(), block.values()));
      offset += block.storedBytes();
    }
  }

  /** Returns false if the visitor has ended the reading. */
  public boolean read(Query query, Entry.Visitor visitor) throws IOException {
    boolean backward = query.newestFirst();
    long total = blockBytes();
    long passed = 0;
    for (Block block : backward ? blocks.reversed() : blocks) {
      long offset = backward ? total - passed - block.storedBytes() : passed;
      passed += block.storedBytes();
      if (query.overlaps(block.first(), block.last())) {
        List<Entry> entries = entries(offset, block, query);
        for (Entry entry : backward ? entries.reversed() : entries) {
          if (!visitor.visit(entry)) {
            return false;
          }
        }
      }
    }
    return true;
  }

  private List<Entry> entries(long offset, Block block, Query query) throws IOException {
    List<Entry> entries = new ArrayList<>();
    try {
      var keys = new BinaryReader(plain(offset, block.keys()));
      Bytes values = Bytes.EMPTY;
      for (int end = 0; keys.remaining() > 0; ) {
        long revision = keys.readNatural();
        Bytes key = keys.readBytes();
        long leaseSeconds = keys.readNatural();
        if (key.isEmpty()) {
          revision = leaseSeconds;
          leaseSeconds = 0;
        }
        int start = end;
        int middle = start + Block.length(keys);
        end = middle + Block.length(keys);
        if (end > block.values().plainBytes()) {
          throw new MalformedData("a value lies outside its block");
        }
        if (!query.overlaps(revision, revision)
            || !(key.isEmpty() ? query.attributes() : query.keys().test(key))) {
          keys.skipBytes();
          continue;
        }
        Change change = Change.parse(keys.readBytes()).revision(revision).key(key);
        KeyValue now = change.kvOrEmpty().key(key);
        KeyValue previous = change.prevKvOrEmpty().key(key);
        if (query.values()) {
          if (entries.isEmpty()) {
            values = plain(offset + block.keys().storedBytes(), block.values());
          }
          now.value(values.slice(start, middle));
          previous.value(values.slice(middle, end));
        }
        entries.add(new Entry(query.attributes() ? change : change.completeFrom(0), leaseSeconds));
      }
    } catch (MalformedData | MalformedMessage | DataFormatException malformed) {
      throw DamagedArchive.altered(file, malformed.getMessage());
    } catch (DamagedArchive damaged) {
      throw damaged.after(block.first() - 1);
    }
    return entries;
  }

  private Bytes stored(long offset, Block.Part part) throws IOException {
    Bytes stored = Footer.bytesAt(file, channel, offset, part.storedBytes());
    if (Crc32c.of(stored.asBuffer()) != part.checksum()) {
      throw DamagedArchive.altered(
          file, "the block at byte " + offset + " does not match its checksum");
    }
    return stored;
  }

  private Bytes plain(long offset, Block.Part part) throws IOException, DataFormatException {
    try (var inflater = new Inflater(true)) {
      inflater.setInput(stored(offset, part).unsafeArray());
      byte[] plain = new byte[part.plainBytes()];
      if (inflater.inflate(plain) != plain.length) {
        throw new DataFormatException("a block is shorter than its description");
      }
      return Bytes.adopt(plain);
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
