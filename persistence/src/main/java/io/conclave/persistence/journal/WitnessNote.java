package io.conclave.persistence.journal;

import static io.conclave.base.Require.require;

import io.conclave.base.Bytes;
import io.conclave.base.Crc32c;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A small file outside the journal that records how far the journal was synced. It is replaced once
 * a second and on stop, and never synced itself. After a power loss it may be out of date, but it
 * was true when it was written. So a journal that ends before {@code durableSeq} has lost
 * acknowledged events.
 *
 * @param durableSeq the highest sequence number whose sync was confirmed
 * @param commit the highest index known to be committed
 * @param clusterTime the cluster time in milliseconds, which only the first release stored here;
 *     later releases take it from the log, and this is 0
 */
public record WitnessNote(long durableSeq, long commit, long clusterTime) {
  private static final int MAGIC = 0x434e4f54;
  private static final int FIRST_VERSION = 1;
  private static final int VERSION = 2;
  private static final int BYTES = 2 * Integer.BYTES + 2 * Long.BYTES + Integer.BYTES;

  public WitnessNote {
    require(
        durableSeq >= 0 && commit >= 0 && clusterTime >= 0,
        "negative note: durableSeq=%d commit=%d clusterTime=%d",
        durableSeq,
        commit,
        clusterTime);
  }

  public WitnessNote(long durableSeq, long commit) {
    this(durableSeq, commit, 0);
  }

  /** Reads the note in {@code file}. A missing or damaged note proves nothing, and yields empty. */
  public static Optional<WitnessNote> read(Path file) throws IOException {
    byte[] bytes;
    try {
      bytes = Files.readAllBytes(file);
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
    ByteBuffer buffer = ByteBuffer.wrap(bytes);
    if (bytes.length < BYTES
        || buffer.getInt(bytes.length - Integer.BYTES) != crc(bytes)
        || buffer.getInt() != MAGIC) {
      return Optional.empty();
    }
    int version = buffer.getInt();
    if (version == FIRST_VERSION && bytes.length == BYTES + Long.BYTES) {
      return Optional.of(new WitnessNote(buffer.getLong(), buffer.getLong(), buffer.getLong()));
    }
    return version == VERSION && bytes.length == BYTES
        ? Optional.of(new WitnessNote(buffer.getLong(), buffer.getLong()))
        : Optional.empty();
  }

  public void write(Path file) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(BYTES).putInt(MAGIC).putInt(VERSION);
    buffer.putLong(durableSeq).putLong(commit);
    buffer.putInt(crc(buffer.array()));
    DurableFiles.writeUnsynced(file, Bytes.adopt(buffer.array()));
  }

  private static int crc(byte[] bytes) {
    return Crc32c.of(ByteBuffer.wrap(bytes, 0, bytes.length - Integer.BYTES));
  }
}
