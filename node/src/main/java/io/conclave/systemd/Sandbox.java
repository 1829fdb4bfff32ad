package io.conclave.systemd;

import io.conclave.persistence.disk.MountEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The directories that a service's unit hides, makes read-only or deletes. systemd restricts a
 * service with mounts, so this class reads the table of mounts.
 */
public final class Sandbox {
  /** Follows the message about a path that {@link #isDeletedAtStop}. */
  public static final String REMEDY_FOR_DELETION =
      ". The systemd unit gives the service a temporary directory there (PrivateTmp or"
          + " TemporaryFileSystem): use the service's directory below /var/lib, or change the unit"
          + " with 'systemctl edit'";

  private static final String HINT =
      "If the path works in your shell, the systemd unit restricts it (ProtectHome, PrivateTmp or"
          + " ProtectSystem): use the service's directory below /var/lib, or change the unit with"
          + " 'systemctl edit'";

  /** The errors that a restricted path causes. They mislead, because a shell can use that path. */
  private static final Pattern FILE_ERROR =
      Pattern.compile(
          "(?i)no ?such ?file|permission denied|AccessDeniedException|read-only file system|not a"
              + " readable file");

  private static final List<String> TEMPORARY = List.of("/tmp", "/var/tmp");
  private static final List<String> DISCONNECTED_ROOTS = List.of("/tmp", "/var-tmp");
  private static final int LINKS_MAX = 40;

  private final List<MountEntry> mounts;
  private final List<MountEntry> mountsOfManager;

  /**
   * @param mountsOfManager the mounts outside the service; empty if they are hidden from it
   */
  Sandbox(List<MountEntry> mounts, List<MountEntry> mountsOfManager) {
    this.mounts = mounts;
    this.mountsOfManager = mountsOfManager;
  }

  /** Returns the restrictions of this process. There are none unless it is a service. */
  public static Sandbox ofThisProcess() {
    if (!Service.isThisProcess()) {
      return new Sandbox(List.of(), List.of());
    }
    return new Sandbox(
        mountsOf("self"),
        ProcessHandle.current()
            .parent()
            .map(manager -> mountsOf(Long.toString(manager.pid())))
            .orElse(List.of()));
  }

  private static List<MountEntry> mountsOf(String process) {
    try {
      return MountEntry.ofProcess(process);
    } catch (IOException unreadable) {
      return List.of();
    }
  }

  private boolean isPrivateTmp(MountEntry mount) {
    return mount.root().contains("/systemd-private-")
        || (TEMPORARY.contains(mount.point()) && isOwnTmpfs(mount));
  }

  /**
   * Whether a mount is a file system in memory that only this service has. If the manager's mounts
   * are hidden, only one at {@code /tmp} or {@code /var/tmp} is recognized: by the directories of
   * {@code PrivateTmp=disconnected}, or because it does not follow a mount of the host.
   */
  private boolean isOwnTmpfs(MountEntry mount) {
    if (!mount.type().equals("tmpfs") || mount.isReadOnly()) {
      return false;
    }
    Predicate<MountEntry> isSame = other -> other.device().equals(mount.device());
    if (!mountsOfManager.isEmpty()) {
      return mountsOfManager.stream().noneMatch(isSame);
    }
    boolean isDisconnected =
        DISCONNECTED_ROOTS.contains(mount.root())
            && mounts.stream().filter(isSame).noneMatch(other -> other.root().equals("/"));
    boolean isNew =
        mount.root().equals("/")
            && !mount.isInherited()
            && mountOf(Path.of("/")).filter(MountEntry::isInherited).isPresent();
    return TEMPORARY.contains(mount.point()) && (isDisconnected || isNew);
  }

  /** Returns whether the path lies in a directory that systemd deletes when the service stops. */
  public boolean isDeletedAtStop(Path path) {
    return mountOf(withoutLinks(path))
        .filter(mount -> isPrivateTmp(mount) || isOwnTmpfs(mount))
        .isPresent();
  }

  /** Adds a hint about the unit to a service's error message, if a path may have caused it. */
  public static String explain(String message) {
    return Service.isThisProcess() ? withHint(message) : message;
  }

  static String withHint(String message) {
    boolean isAboutPath = message.contains("/") && FILE_ERROR.matcher(message).find();
    return isAboutPath ? message + (message.endsWith(".") ? " " : ". ") + HINT : message;
  }

  private static Stream<Path> asPath(String text) {
    try {
      return Stream.of(Path.of(text));
    } catch (InvalidPathException otherText) {
      return Stream.empty();
    }
  }

  /** Returns the mount that holds a path. Of several at one point, the last covers the others. */
  private Optional<MountEntry> mountOf(Path path) {
    return mounts.stream()
        .filter(mount -> asPath(mount.point()).anyMatch(path::startsWith))
        .reduce((best, next) -> next.point().length() >= best.point().length() ? next : best);
  }

  /** Resolves the links in a path. Unlike {@link Path#toRealPath}, it accepts a hidden target. */
  private static Path withoutLinks(Path path) {
    Path resolved = Path.of("/");
    List<Path> rest = new ArrayList<>();
    path.toAbsolutePath().forEach(rest::add);
    for (int links = 0; !rest.isEmpty() && links < LINKS_MAX; ) {
      Path next = resolved.resolve(rest.removeFirst()).normalize();
      try {
        List<Path> target = new ArrayList<>();
        resolved.resolve(Files.readSymbolicLink(next)).forEach(target::add);
        rest.addAll(0, target);
        resolved = Path.of("/");
        links++;
      } catch (IOException noLink) {
        resolved = next;
      }
    }
    return resolved;
  }
}
