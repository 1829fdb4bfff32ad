package io.conclave.ctl.archive.read;

import io.conclave.ctl.archive.format.DamagedArchive;
import io.conclave.etcd.v3.SnapshotRecords;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;

/**
 * An ordinary snapshot in an archive, and the time at which it was requested.
 *
 * @param file may exist only after {@link #fetch}
 */
public record Base(Path file, long revision, Instant time, ArchiveFiles source) {
  public Base(Path file, long revision, Instant time) {
    this(file, revision, time, new LocalFiles(file.resolveSibling("")));
  }

  /** Returns the file, after downloading it if the archive is not a local one. */
  public Path fetch() throws IOException {
    return source.fetch(file.getFileName().toString());
  }

  /** Visits the records of the snapshot, oldest first. Each IOException counts as damage. */
  public void forEach(SnapshotRecords.Visitor visitor) throws DamagedArchive {
    try {
      SnapshotRecords.forEach(fetch(), visitor);
    } catch (IOException failed) {
      throw DamagedArchive.altered(file, failed.getMessage()).in(source::withLocation);
    }
  }
}
