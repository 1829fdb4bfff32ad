package io.conclave.node.flags;

import io.conclave.node.log.StartupLog;
import io.conclave.persistence.backup.Backup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Prevents a start on an empty data directory if etcd or an earlier release would have read the
 * same settings as another directory, which holds data.
 */
final class OverlookedData {
  /** A path that exists in the data directory of a Conclave member, but not in one of etcd. */
  private static final String MEMBER_MARK = "member/identity";

  /** Paths of which one exists in a directory of etcd, also after its takeover. */
  private static final List<String> ETCD_MARKS =
      List.of("member/snap", "member/wal", "conclave/" + MEMBER_MARK);

  private static final List<String> OWN_MARKS =
      List.of(MEMBER_MARK, "member/" + Backup.FILE, "proxy");

  private OverlookedData() {}

  /**
   * Released versions ignored {@code ETCD_CONFIG_FILE}, so a member's data may be where the flags
   * and variables put it.
   */
  static void checkEarlierRelease(Path before, Path now, String file) throws StartRefused {
    if (Files.exists(before.resolve(MEMBER_MARK)) && !Files.exists(now.resolve(MEMBER_MARK))) {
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
    if (!hasAny(ofEtcd, ETCD_MARKS)
        || ofEtcd.toAbsolutePath().normalize().equals(own.toAbsolutePath().normalize())
        || !values.text(Flag.RESTORE_FROM).isEmpty()) {
      return;
    }
    String problem =
        ("the data directory is %s, but etcd would use the data in %s, because %s: set data-dir to"
                + " the latter to take it over, or move it away to start without its data")
            .formatted(own, ofEtcd.toAbsolutePath(), why);
    if (!hasAny(own, ETCD_MARKS) && !hasAny(own, OWN_MARKS)) {
      throw StartRefused.because("%s", problem);
    }
    log.warn(problem);
  }

  private static boolean hasAny(Path directory, List<String> marks) {
    return marks.stream().map(directory::resolve).anyMatch(Files::exists);
  }
}
