package io.conclave.persistence.journal;

import static java.nio.file.StandardOpenOption.READ;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.Predicate;

/**
 * Reads one LevelDB log file from the first record to the last, a block at a time. Unlike LevelDB's
 * own reader it skips nothing: it distinguishes a clean end from a broken record, and can check
 * whether valid records follow a broken one.
 */
final class LogReader implements Closeable {
  /** Maximum size of a reassembled record, in bytes; far above any request that is ever written. */
  static final int RECORD_BYTES_MAX = 256 << 20;

  /**
   * Limit on the bytes that {@link #recordBeginsAfter} reassembles, as a multiple of the file size.
   * It bounds the work even if a client has crafted values that look like records.
   */
  private static final int SEARCH_BYTES_FACTOR = 4;

  /** The result of reading at one offset of the log. */
  sealed interface Item {
    /**
     * A complete record.
     *
     * @param content the record's bytes, valid only until the reader is called again
     */
    record Found(long start, ByteBuffer content) implements Item {}

    /** The clean end of the log: only zeros follow from {@code start} to the end of the file. */
    record End(long start) implements Item {}

    /** Non-zero bytes at {@code start} that do not form a complete record. */
    record Broken(long start, String reason) implements Item {}
  }

  private final FileChannel channel;
  private final long size;
  private final byte[] block = new byte[LogFormat.BLOCK_BYTES];
  private final ByteBuffer header = ByteBuffer.wrap(block).order(ByteOrder.LITTLE_ENDIAN);
  private long loadedBlock = -1;
  private int loadedBytes;
  private byte[] joined = new byte[LogFormat.BLOCK_BYTES];
  private long at;

  LogReader(Path file) throws IOException {
    this.channel = FileChannel.open(file, READ);
    this.size = channel.size();
  }

  /** Reads the next item. Must not be called again after {@code End} or {@code Broken}. */
  Item next() throws IOException {
    at = LogFormat.next(at);
    long start = at;
    if (onlyZerosFrom(start)) {
      return new Item.End(start);
    }
    int length = 0;
    while (true) {
      at = LogFormat.next(at);
      String flaw = flawAt(at);
      int type = flaw == null ? type(at) : 0;
      boolean begins = type == LogFormat.FULL || type == LogFormat.FIRST;
      if (flaw == null && begins != (at == start)) {
        flaw = begins ? "an unfinished record" : "the end of a record without its beginning";
      }
      if (flaw != null) {
        return new Item.Broken(start, flaw);
      }
      int from = inBlock(at) + LogFormat.HEADER_BYTES;
      int fragment = length(at);
      at += LogFormat.HEADER_BYTES + fragment;
      if (type == LogFormat.FULL) {
        return new Item.Found(start, ByteBuffer.wrap(block, from, fragment).slice());
      }
      if (length + fragment > RECORD_BYTES_MAX) {
        return new Item.Broken(start, "a record longer than " + RECORD_BYTES_MAX + " bytes");
      }
      if (length + fragment > joined.length) {
        joined = Arrays.copyOf(joined, Math.max(2 * joined.length, length + fragment));
      }
      System.arraycopy(block, from, joined, length, fragment);
      length += fragment;
      if (type == LogFormat.LAST) {
        return new Item.Found(start, ByteBuffer.wrap(joined, 0, length));
      }
    }
  }

  /**
   * Returns true if a complete record exists anywhere after the offset {@code broken}, which means
   * that the broken record was not the last. The search tries every byte offset, because a damaged
   * length hides the start of the next record. It therefore also covers values, which clients
   * control.
   *
   * @param ours tests whether a candidate is a record of this journal
   */
  boolean recordBeginsAfter(long broken, Predicate<ByteBuffer> ours) throws IOException {
    long offset = LogFormat.next(broken + 1);
    long joinable = SEARCH_BYTES_FACTOR * size;
    while (offset + LogFormat.HEADER_BYTES <= size) {
      load(offset);
      int type = type(offset);
      if (type < LogFormat.FULL || type > LogFormat.LAST || flawAt(offset) != null) {
        offset = LogFormat.next(offset + 1);
        continue;
      }
      boolean begins = type == LogFormat.FULL || type == LogFormat.FIRST;
      int fragment = LogFormat.HEADER_BYTES + length(offset);
      // A record is split only at the end of a block.
      boolean whole = type == LogFormat.FULL || fragment == LogFormat.leftInBlock(offset);
      if (begins && whole && joinable > 0) {
        at = offset;
        if (next() instanceof Item.Found(long start, ByteBuffer content) && ours.test(content)) {
          return true;
        }
        joinable -= at - offset;
      }
      offset = LogFormat.next(offset + (begins ? 1 : fragment));
    }
    return false;
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }

  /** Loads the block at {@code offset}, and returns the defect of the fragment there, or null. */
  private String flawAt(long offset) throws IOException {
    if (offset + LogFormat.HEADER_BYTES > size) {
      return "the file ends inside a record";
    }
    load(offset);
    int type = type(offset);
    int length = length(offset);
    if (type == 0 && length == 0) {
      return "zeros followed by data";
    }
    if (type < LogFormat.FULL || type > LogFormat.LAST) {
      return "an unknown fragment type " + type;
    }
    if (LogFormat.HEADER_BYTES + length > LogFormat.leftInBlock(offset)) {
      return "a record length that exceeds the block";
    }
    if (inBlock(offset) + LogFormat.HEADER_BYTES + length > loadedBytes) {
      return "the file ends inside a record";
    }
    int expected = header.getInt(inBlock(offset));
    int from = inBlock(offset) + LogFormat.HEADER_BYTES;
    return LogFormat.crc(type, block, from, length) == expected ? null : "a wrong checksum";
  }

  private int type(long offset) {
    return block[inBlock(offset) + 6];
  }

  private int length(long offset) {
    return Short.toUnsignedInt(header.getShort(inBlock(offset) + 4));
  }

  private static int inBlock(long offset) {
    return (int) (offset % LogFormat.BLOCK_BYTES);
  }

  private void load(long offset) throws IOException {
    long wanted = offset / LogFormat.BLOCK_BYTES;
    if (wanted == loadedBlock) {
      return;
    }
    ByteBuffer into = ByteBuffer.wrap(block);
    long position = wanted * LogFormat.BLOCK_BYTES;
    while (into.hasRemaining() && channel.read(into, position + into.position()) > 0) {}
    loadedBytes = into.position();
    loadedBlock = wanted;
  }

  private boolean onlyZerosFrom(long offset) throws IOException {
    for (long from = offset; from < size; from += LogFormat.leftInBlock(from)) {
      load(from);
      for (int i = inBlock(from); i < loadedBytes; i++) {
        if (block[i] != 0) {
          return false;
        }
      }
    }
    return true;
  }
}
