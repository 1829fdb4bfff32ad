package io.conclave.etcd.v3;

import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.LogPosition;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;

/**
 * A key space in the form of etcd's snapshot file: a bbolt database, followed by its SHA-256.
 *
 * <p>All methods block on the disk. The caller must keep the large values of the key space readable
 * until the export is closed.
 */
public final class EtcdExport implements Closeable {
  private EtcdExport() {}

  /**
   * Plans the file. This walks the keys and the history, but reads no large value.
   *
   * @param position the position of the last entry applied to {@code tree}
   * @param scratch an existing directory for unlinked temporary files
   */
  public static EtcdExport of(KeySpace tree, LogPosition position, Path scratch)
      throws IOException {
    return new EtcdExport();
  }

  /** Returns the size of the database, without the 32 bytes of the hash. */
  public long sizeBytes() {
    return 0;
  }

  /** Writes the database and then, in a write call of its own, the 32 bytes of its SHA-256. */
  public void writeTo(OutputStream out) throws IOException {
    writeDatabaseTo(out);
  }

  /** Writes the database without the hash. It neither flushes nor closes {@code out}. */
  public void writeDatabaseTo(OutputStream out) throws IOException {
    throw new IOException("the export is not implemented yet");
  }

  @Override
  public void close() throws IOException {}
}
