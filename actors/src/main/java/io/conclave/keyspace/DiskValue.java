package io.conclave.keyspace;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import java.util.IdentityHashMap;
import java.util.List;

/**
 * A {@link Value} that a {@link ValueStore} keeps on disk, where it can be damaged. Thread-safe.
 */
public interface DiskValue extends Value {
  /** Returns the name of the file that should hold the bytes; empty before they are written. */
  String file();

  /** Returns the CRC32C that a result of {@link #checksum} contains. */
  static int crc32cIn(long checksum) {
    return (int) (checksum >>> Integer.SIZE);
  }

  /** Returns the checksum of the sound bytes, without a read. */
  @Override
  long checksum();

  @Override
  default int crc32c() {
    return crc32cIn(checksum());
  }

  /**
   * Reads those of {@code values} that adjoin each other in a file of this value's store, with one
   * read for each run. The others are left out, and so are those that fail, for which {@link #read}
   * gives the reason. Together, the results keep no more alive than their own bytes. May block.
   */
  IdentityHashMap<Value, Bytes> readNeighbours(List<Value> values);

  /**
   * Writes the value again if {@code bytes} have its length and checksum. Never blocks.
   *
   * @return whether the bytes were accepted
   */
  boolean repair(Bytes bytes);

  /** Reads the value from its file, even if it is cached, and does not cache it. May block. */
  Check verify();

  /** The result of {@link #verify}. */
  enum Check {
    /** The value is sound, or not written yet, or no longer kept, or known to be damaged. */
    NOTHING_NEW,

    /** The value is now among {@link ValueStore#damaged}. */
    DAMAGED,

    /**
     * Its place is damaged or its file is gone, but the bytes were at hand and are written again.
     */
    COPIED
  }
}
