package io.conclave.ctl.archive.format;

import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.Protobuf;
import io.conclave.persistence.disk.DurableFiles;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.Deflater;

/** Writes one {@link Segment} under a temporary name. Only one block is in memory. */
public final class SegmentWriter implements Closeable {
  private static final int BLOCK_BYTES = 256 << 10;

  private final Path file;
  private final FileChannel channel;
  private final List<Block> blocks = new ArrayList<>();
  private final ByteArrayOutputStream values = new ByteArrayOutputStream();
  private final long notBefore;
  private BinaryWriter keys = new BinaryWriter(0);
  private long first;
  private long last;

  /**
   * Begins an empty segment.
   *
   * @param notBefore a time at which none of the entries that will be added had been made
   */
  public SegmentWriter(Path temporary, Instant notBefore) throws IOException {
    Files.deleteIfExists(temporary);
    this.file = temporary;
    this.channel = DurableFiles.open(temporary);
    this.notBefore = notBefore.toEpochMilli();
  }

  public void add(Entry entry) throws IOException {
    Change change = entry.change();
    last = change.revision();
    first = keys.length() == 0 ? last : first;
    keys.writeVarint(entry.hasKey() ? last : 0)
        .writeBytes(change.key())
        .writeVarint(entry.hasKey() ? entry.leaseSeconds() : last);
    for (KeyValue state : List.of(change.kvOrEmpty(), change.prevKvOrEmpty())) {
      keys.writeVarint(state.value().length());
      values.writeBytes(state.value().unsafeArray());
    }
    keys.writeBytes(
        Protobuf.encode(
            change
                .withoutRevision()
                .withoutKey()
                .kv(change.kv().map(state -> state.withoutKey().withoutValue()))
                .prevKv(change.prevKv().map(state -> state.withoutKey().withoutValue()))));
    if (keys.length() + values.size() >= BLOCK_BYTES) {
      endBlock();
    }
  }

  /** Completes the segment with the blocks of others, without compressing them again. */
  public void join(List<Path> others, FileName name) throws IOException {
    for (Path path : others) {
      try (Segment other = Segment.open(path)) {
        other.forEachPart(stored -> DurableFiles.writeFully(channel, stored.asBuffer()));
        blocks.addAll(other.blocks());
        if (path.equals(others.getLast())) {
          complete(name, other.newestTime(), other.completeUntil());
        }
      }
    }
  }

  /** Reads the entries that have been added so far. */
  public boolean read(Query query, Entry.Visitor visitor) throws IOException {
    endBlock();
    try (var written = new Segment(file, FileChannel.open(file), 0, 0, blocks)) {
      return written.read(query, visitor);
    }
  }

  /** Writes the last block and the footer. */
  public void complete(FileName name, long newestTime, long completeUntil) throws IOException {
    endBlock();
    Bytes footer = new Segment(file, channel, newestTime, completeUntil, blocks).footer(name);
    DurableFiles.writeFully(channel, footer.asBuffer());
  }

  /** Makes the complete segment durable under its final name. */
  public void publish(FileName name) throws IOException {
    channel.force(true);
    DurableFiles.replace(file, file.resolveSibling(name.text()));
  }

  private void endBlock() throws IOException {
    if (keys.length() > 0) {
      blocks.add(
          new Block(
              first,
              last,
              notBefore,
              write(keys.finish().unsafeArray()),
              write(values.toByteArray())));
      keys = new BinaryWriter(0);
      values.reset();
    }
  }

  private Block.Part write(byte[] plain) throws IOException {
    try (var deflater = new Deflater(Deflater.BEST_SPEED, true)) {
      deflater.setInput(plain);
      deflater.finish();
      var checksum = new CRC32C();
      byte[] buffer = new byte[64 << 10];
      while (!deflater.finished()) {
        int length = deflater.deflate(buffer);
        checksum.update(buffer, 0, length);
        DurableFiles.writeFully(channel, ByteBuffer.wrap(buffer, 0, length));
      }
      return new Block.Part(
          (int) deflater.getBytesWritten(), plain.length, (int) checksum.getValue());
    }
  }

  /** Deletes the file unless it has been published. */
  @Override
  public void close() throws IOException {
    try (channel) {
      Files.deleteIfExists(file);
    }
  }
}
