package io.conclave.etcd.v3;

import io.conclave.base.Bytes;
import io.conclave.etcd.format.BoltFile;
import io.conclave.etcd.format.Buckets;
import io.conclave.persistence.backup.Progress;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * The figures that {@code etcdctl snapshot status} prints for a database.
 *
 * @param hash the CRC-32C of the names, keys and values of all buckets
 * @param revision the newest revision that has an entry
 * @param entries the entries of all buckets. etcdctl calls them keys, but they include old
 *     revisions, leases, users and metadata
 * @param sizeBytes the size of the pages, without the SHA-256 that may follow them
 */
public record SnapshotStatus(long hash, long revision, long entries, long sizeBytes) {

  /**
   * Reads a whole database.
   *
   * @param checksSha256 whether the SHA-256 at the end of the file must be right, if there is one
   * @param lines receives a line of progress every few seconds
   * @throws IOException if the file is damaged
   */
  public static SnapshotStatus of(Buckets database, boolean checksSha256, Consumer<String> lines)
      throws IOException {
    if (checksSha256 && database instanceof BoltFile file) {
      SnapshotHash.verify(file, lines);
    }
    var progress = new Progress("reading " + database.path(), database.sizeBytes(), lines);
    Totals totals = new Totals();
    for (Bytes name : database.bucketNames()) {
      totals.hash.update(name.asBuffer());
      boolean hasRevisions = name.utf8().equals("key");
      database.forEach(
          name.utf8(),
          (key, value) -> {
            totals.hash.update(key.asBuffer());
            totals.hash.update(value.asBuffer());
            totals.entries++;
            progress.add((long) key.length() + value.length());
            if (hasRevisions && key.length() >= Long.BYTES) {
              totals.revision = key.asBuffer().getLong();
            }
          });
    }
    return new SnapshotStatus(
        totals.hash.getValue(), totals.revision, totals.entries, database.sizeBytes());
  }

  private static final class Totals {
    final CRC32C hash = new CRC32C();
    long revision;
    long entries;
  }
}
