package io.conclave.base;

import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/**
 * Immutable bytes that are either in the heap ({@link Bytes}) or on this member's disk. Where a
 * value is kept is not part of the replicated state.
 *
 * <p>Two values are equal if their bytes are. So {@code equals} and {@code hashCode} may read the
 * disk, like {@link #read}, and must not be called on an event loop unless both values are {@link
 * Bytes}.
 *
 * @see "docs/adr/0015-value-files.md"
 */
public interface Value {
  /** Returns the number of bytes. Never blocks. */
  int length();

  /** Returns the bytes if they are in the heap now, otherwise null. Never blocks. */
  Bytes cachedOrNull();

  /**
   * Returns the bytes, and may block on the disk for that.
   *
   * @throws UnreadableValue if they are damaged or no longer kept
   */
  Bytes read();

  /**
   * Like {@link #read}, and keeps the bytes in the heap for a while. It is meant for values that
   * other clients are likely to read soon, not for scans.
   */
  default Bytes readAndCache() {
    return read();
  }

  /** Returns the CRC32C of the bytes. A member's values on disk know it without a read. */
  default int crc32c() {
    return Crc32c.of(read().asBuffer());
  }

  /**
   * Returns the CRC32C in the upper half and the CRC32 in the lower half. It also tells apart
   * values that end in their own CRC32C. A member's values on disk know it without a read.
   */
  default long checksum() {
    Bytes bytes = read();
    CRC32C upper = new CRC32C();
    bytes.addTo(upper);
    CRC32 lower = new CRC32();
    bytes.addTo(lower);
    return upper.getValue() << Integer.SIZE | lower.getValue();
  }
}
