package io.conclave.etcd.v3;

import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
import io.conclave.etcd.format.BoltWriter;
import io.conclave.etcd.format.Buckets;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.backup.Backup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Presents a file of {@code conclavectl backup} as the database that {@code snapshot save} would
 * have written for the same state. That database is never stored. The keys and the small values are
 * in the heap, and the large values stay in the file.
 */
public final class BackupBuckets implements Buckets {
  private final Path path;
  private final Backup backup;
  private final Path scratch;

  /** The export is planned at its first use, because a reader of the current keys needs none. */
  private @Nullable EtcdExport planned;

  /**
   * Reads a backup and verifies every byte.
   *
   * @param scratch an existing directory for an unlinked file with the names of the keys
   * @param progress receives a line every few seconds
   */
  public BackupBuckets(Path path, Path scratch, Consumer<String> progress) throws IOException {
    this.path = path;
    this.scratch = scratch;
    try {
      this.backup = Backup.read(path, progress);
    } catch (IOException failed) {
      throw new IOException("cannot read the backup " + path + ": " + failed.getMessage(), failed);
    }
  }

  KeySpace tree() {
    return backup.tree();
  }

  @Override
  public Path path() {
    return path;
  }

  @Override
  public long sizeBytes() throws IOException {
    return export().sizeBytes();
  }

  @Override
  public List<Bytes> bucketNames() throws IOException {
    return List.copyOf(export().buckets().keySet());
  }

  @Override
  public void forEach(String bucket, Visitor visitor) throws IOException {
    export()
        .buckets()
        .getOrDefault(Bytes.utf8(bucket), BoltWriter.Bucket.EMPTY)
        .writeTo((key, parts) -> visitor.visit(key, read(parts)));
  }

  /** Returns the concatenation of values, which may be in the file. */
  Bytes read(Value... parts) throws IOException {
    int length = 0;
    for (Value part : parts) {
      length += part.length();
    }
    ByteBuffer joined = ByteBuffer.allocate(length);
    try {
      for (Value part : parts) {
        joined.put(part.read().asBuffer());
      }
    } catch (UnreadableValue unreadable) {
      throw new IOException(path + " has changed or failed while it was read", unreadable);
    }
    return Bytes.adopt(joined.array());
  }

  private EtcdExport export() throws IOException {
    if (planned == null) {
      try {
        planned = EtcdExport.of(backup.tree(), backup.position(), backup.origin(), scratch);
      } catch (FileSystemException noScratch) {
        throw new IOException(
            "cannot create a temporary file in "
                + scratch
                + "; to use another directory, set JAVA_OPTS=-Djava.io.tmpdir=DIRECTORY",
            noScratch);
      }
    }
    return planned;
  }

  @Override
  public void close() throws IOException {
    if (planned != null) {
      planned.close();
    }
  }
}
