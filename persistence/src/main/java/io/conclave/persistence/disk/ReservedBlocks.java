package io.conclave.persistence.disk;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/**
 * Decides whether this process may write the blocks that a file system reserves for a privileged
 * user (man page ext4(5), {@code resuid}). In doubt it may not, because the journal's memory map
 * turns a write without space into a fatal signal.
 */
final class ReservedBlocks {
  /** On other file systems, free blocks that are not available are not usable by root either. */
  private static final Set<String> TYPES = Set.of("ext2", "ext3", "ext4", "f2fs");

  /** The map of a process that is in no user namespace, so that its ids are the kernel's. */
  private static final List<String> IDENTITY = List.of("0", "0", "4294967295");

  private static final long CAP_SYS_RESOURCE = 1L << 24;

  private ReservedBlocks() {}

  /** Asks about the file system with this device number of stat(2). */
  static boolean areWritable(long device) {
    long major = ((device >>> 8) & 0xFFF) | ((device >>> 32) & ~0xFFFL);
    long minor = (device & 0xFF) | ((device >>> 12) & 0xFFFFFF00L);
    try {
      Path users = Path.of("/proc/self/uid_map");
      if (Files.exists(users) && !words(Files.readString(users)).equals(IDENTITY)) {
        return false;
      }
      List<String> status = Files.readAllLines(Path.of("/proc/self/status"), ISO_8859_1);
      return MountEntry.ofProcess("self").stream()
          .filter(mount -> mount.device().equals(major + ":" + minor))
          .anyMatch(mount -> areWritable(mount, status));
    } catch (IOException notLinux) {
      return false;
    }
  }

  /** Decides by the lines of {@code /proc/self/status}. */
  static boolean areWritable(MountEntry mount, List<String> status) {
    String group = option(mount, "resgid=");
    return TYPES.contains(mount.type())
        && (lastIs(field(status, "Uid:"), option(mount, "resuid="))
            || (!group.equals("0")
                && (lastIs(field(status, "Gid:"), group)
                    || field(status, "Groups:").contains(group)))
            || field(status, "CapEff:").stream()
                .anyMatch(mask -> (Long.parseUnsignedLong(mask, 16) & CAP_SYS_RESOURCE) != 0));
  }

  /** Of a process's ids, the last one counts for files. */
  private static boolean lastIs(List<String> ids, String id) {
    return !ids.isEmpty() && ids.getLast().equals(id);
  }

  private static String option(MountEntry mount, String name) {
    return mount.options().stream()
        .filter(option -> option.startsWith(name))
        .map(option -> option.substring(name.length()))
        .findFirst()
        .orElse("0");
  }

  private static List<String> field(List<String> status, String name) {
    return status.stream()
        .filter(line -> line.startsWith(name))
        .flatMap(line -> words(line.substring(name.length())).stream())
        .toList();
  }

  private static List<String> words(String text) {
    return List.of(text.strip().split("\\s+", -1));
  }
}
