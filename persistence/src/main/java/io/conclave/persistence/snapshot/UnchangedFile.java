package io.conclave.persistence.snapshot;

import io.conclave.base.Bytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * Reads any range of an open snapshot file, and fails if that range has changed since this object
 * was created. A follower cannot report a damaged download, so the sender has to notice the damage.
 */
final class UnchangedFile {
  private static final int BLOCK_BYTES = 16 << 10;

  private final Path path;
  private final FileChannel channel;
  private final long size;
  private final int[] checksums;

  /** Reads the whole file. The caller closes the channel. */
  UnchangedFile(Path path, FileChannel channel) throws IOException {
    this.path = path;
    this.channel = channel;
    this.size = channel.size();
    this.checksums = new int[Math.toIntExact(Math.ceilDiv(size, BLOCK_BYTES))];
    ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
    for (int number = 0; number < checksums.length; number++) {
      checksums[number] = readBlock(number, block);
    }
  }

  Bytes read(long offset, int length) throws IOException {
    if (offset + length > size) {
      throw changed();
    }
    ByteBuffer range = ByteBuffer.allocate(length);
    ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
    while (range.hasRemaining()) {
      long at = offset + range.position();
      int number = (int) (at / BLOCK_BYTES);
      if (readBlock(number, block) != checksums[number]) {
        throw changed();
      }
      int from = (int) (at % BLOCK_BYTES);
      range.put(block.slice(from, Math.min(range.remaining(), block.limit() - from)));
    }
    return Bytes.adopt(range.array());
  }

  /** Fills {@code block}, and returns its checksum. */
  private int readBlock(int number, ByteBuffer block) throws IOException {
    long begin = (long) number * BLOCK_BYTES;
    block.clear().limit((int) Math.min(BLOCK_BYTES, size - begin));
    while (block.hasRemaining()) {
      if (channel.read(block, begin + block.position()) < 0) {
        throw changed();
      }
    }
    CRC32C crc = new CRC32C();
    crc.update(block.flip());
    return (int) crc.getValue();
  }

  private IOException changed() {
    return new IOException("Snapshot " + path + " has changed while it was being sent.");
  }
}
