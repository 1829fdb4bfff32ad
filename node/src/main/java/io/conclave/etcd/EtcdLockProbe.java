package io.conclave.etcd;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Detects whether an etcd is running on a data directory. etcd locks its newest log files, and
 * Linux lists those locks in {@code /proc/locks}; Java's own file locks would not notice those of
 * etcd 2.x.
 *
 * <p>Locks held in other containers are not listed. Inside a container, a recently modified log
 * therefore also counts as in use, since a leader writes to it twice a second.
 */
public final class EtcdLockProbe {
  private static final Path LOCKS = Path.of("/proc/locks");
  private static final Pattern FILE =
      Pattern.compile("(\\p{XDigit}+):(\\p{XDigit}+):(\\d+) \\d+ (?:\\d+|EOF)$");

  /**
   * Link to this process's PID namespace. A process in the host's namespace sees the locks of all
   * processes.
   */
  private static final Path PID_NAMESPACE = Path.of("/proc/self/ns/pid");

  private static final String HOST_NAMESPACE = "pid:[4026531836]";
  private static final Duration QUIET_MIN = Duration.ofSeconds(2);

  private final EtcdDirectory directory;
  private boolean seesLocks;

  public EtcdLockProbe(EtcdDirectory directory) {
    this.directory = directory;
    this.seesLocks = seesAllLocks();
  }

  private static boolean seesAllLocks() {
    try {
      return Files.readSymbolicLink(PID_NAMESPACE).toString().equals(HOST_NAMESPACE);
    } catch (IOException | UnsupportedOperationException notLinux) {
      return false;
    }
  }

  public boolean isUsed() throws IOException {
    if (isLocked()) {
      seesLocks = true;
      return true;
    }
    return !seesLocks && System.currentTimeMillis() - directory.lastWrite() < QUIET_MIN.toMillis();
  }

  private boolean isLocked() throws IOException {
    Set<String> locked = new HashSet<>();
    try {
      for (String line : Files.readAllLines(LOCKS)) {
        locked(line).ifPresent(locked::add);
      }
    } catch (NoSuchFileException notLinux) {
      return false;
    }
    for (Path file : directory.logFiles()) {
      if (file(file).filter(locked::contains).isPresent()) {
        return true;
      }
    }
    return false;
  }

  /** Returns the id of the file that a line of {@code /proc/locks} refers to. */
  static Optional<String> locked(String line) {
    return Optional.of(FILE.matcher(line))
        .filter(Matcher::find)
        .map(file -> file(hex(file.group(1)), hex(file.group(2)), Long.parseLong(file.group(3))));
  }

  private static int hex(String number) {
    return Integer.parseInt(number, 16);
  }

  private static Optional<String> file(Path path) throws IOException {
    try {
      Map<String, Object> known = Files.readAttributes(path, "unix:dev,ino");
      return Optional.of(file((long) known.get("dev"), (long) known.get("ino")));
    } catch (NoSuchFileException deleted) {
      return Optional.empty();
    }
  }

  /**
   * Returns the id of a file from its device and inode numbers.
   *
   * @param device the device number of stat(2): 12 bits of the major number between the bits of the
   *     minor one
   */
  static String file(long device, long inode) {
    return file(
        (int) (device >>> 8) & 0xFFF, (int) (device & 0xFF | device >>> 12 & 0xFFF00), inode);
  }

  /**
   * Formats a file id. The device is omitted if it is virtual, as with btrfs, because stat(2) then
   * reports a different device than the lock does.
   */
  private static String file(int major, int minor, long inode) {
    return (major == 0 ? "" : major + ":" + minor) + ":" + inode;
  }
}
