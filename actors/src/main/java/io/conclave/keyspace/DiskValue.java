package io.conclave.keyspace;

import io.conclave.base.Bytes;
import io.conclave.base.Value;

/**
 * A {@link Value} that a {@link ValueStore} keeps on disk, where it can be damaged. Thread-safe.
 */
public interface DiskValue extends Value {
  /** Returns a checksum of the bytes, which is the same on every member. Never blocks. */
  long checksum();

  /** Returns the name of the file that should hold the bytes; empty before they are written. */
  String file();

  /**
   * Writes the value again if {@code bytes} have its length and checksum. Never blocks.
   *
   * @return whether the bytes were accepted
   */
  boolean repair(Bytes bytes);
}
