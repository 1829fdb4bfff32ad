package io.conclave.node.bootstrap;

import io.conclave.etcd.format.BoltFile;
import io.conclave.etcd.v3.ConclaveBucket;
import io.conclave.node.directory.DataLayout;
import io.conclave.node.directory.KeptEtcdFiles;
import io.conclave.node.directory.OriginNote;
import io.conclave.node.flags.StartRefused;
import io.conclave.persistence.backup.ClusterOrigin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Finds the origin of data in the format of etcd 3, which Conclave's snapshot files have too. */
public final class DatabaseOrigin {
  private DatabaseOrigin() {}

  /**
   * Returns the origin of a snapshot file, a data directory or its {@code member} directory.
   *
   * @return empty if the source is missing or has another format
   */
  public static Optional<ClusterOrigin> of(Path source) {
    DataLayout layout = DataLayout.of(source, Optional.empty());
    if (Files.exists(layout.etcdDatabase())) {
      return Optional.of(read(layout.etcdDatabase()));
    }
    if (layout.isTakenOver()) {
      return Optional.of(read(new KeptEtcdFiles(layout).database()));
    }
    Path file = Files.isDirectory(source) ? source.resolve("snap/db") : source;
    try {
      return BoltFile.hasMagic(file) ? Optional.of(read(file)) : Optional.empty();
    } catch (IOException unreadable) {
      return Optional.empty(); // a member that has its data must restart without the source
    }
  }

  /** Returns whether the data in {@code source} goes back to an etcd 3. */
  public static boolean isEtcd3(Path source) {
    return of(source).filter(ClusterOrigin::fromEtcd3).isPresent();
  }

  /**
   * Returns the origin that a member's files show. Without a note, the data that it began with
   * decides.
   *
   * @throws StartRefused if the note is damaged
   */
  public static ClusterOrigin stored(DataLayout layout, Optional<Path> restoredFrom)
      throws IOException, StartRefused {
    return OriginNote.read(layout.member())
        .orElseGet(() ->
            new ClusterOrigin(
                isEtcd3(layout.root()) || restoredFrom.filter(DatabaseOrigin::isEtcd3).isPresent(),
                true));
  }

  private static ClusterOrigin read(Path file) {
    try (BoltFile database = BoltFile.open(file)) {
      return ConclaveBucket.clusterOrigin(database);
    } catch (IOException removedOrInUse) {
      return ClusterOrigin.ETCD_3;
    }
  }
}
