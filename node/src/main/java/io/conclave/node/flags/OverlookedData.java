package io.conclave.node.flags;

import io.conclave.node.log.StartupLog;
import io.conclave.persistence.disk.DataFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Prevents a start on an empty data directory if etcd or an earlier release would have read the
 * same settings as another directory, which holds data.
 */
final class OverlookedData {
  private OverlookedData() {}

  /**
   * Released versions ignored {@code ETCD_CONFIG_FILE}, so a member's data may be where the flags
   * and variables put it.
   */
  static void checkEarlierRelease(Path before, Path now, String file) throws StartRefused {
    if (has(before, DataFile.IDENTITY) && !has(now, DataFile.IDENTITY)) {
      throw StartRefused.because(
          "%s holds the data of a member, but %s selects the data directory %s: set data-dir in"
              + " that file to the former, or move the former away to start without its data",
          before, file, now);
    }
  }

  /**
   * Checks the directory that etcd would use. A member that already has data gets only a warning.
   *
   * @param why the reason why etcd's directory can differ, as a clause
   */
  static void checkEtcd(Path ofEtcd, FlagValues values, String why, StartupLog log)
      throws StartRefused {
    Path own = values.dataDirectory();
    if (!isOfEtcd(ofEtcd)
        || ofEtcd.toAbsolutePath().normalize().equals(own.toAbsolutePath().normalize())
        || !values.text(Flag.RESTORE_FROM).isEmpty()) {
      return;
    }
    String problem =
        ("the data directory is %s, but etcd would use the data in %s, because %s: set data-dir to"
                + " the latter to take it over, or move it away to start without its data")
            .formatted(own, ofEtcd.toAbsolutePath(), why);
    if (!isOfEtcd(own)
        && !has(own, DataFile.IDENTITY, DataFile.BACKUP)
        && !Files.exists(DataFile.PROXY.in(own))) {
      throw StartRefused.because("%s", problem);
    }
    log.warn(problem);
  }

  /** Whether a directory is one of etcd, also after its move. */
  private static boolean isOfEtcd(Path root) {
    return has(root, DataFile.SNAP, DataFile.WAL) || has(DataFile.NEST.in(root), DataFile.IDENTITY);
  }

  private static boolean has(Path root, DataFile... anyOf) {
    return Stream.of(anyOf).anyMatch(file -> Files.exists(file.in(DataFile.MEMBER.in(root))));
  }
}
