package io.conclave.systemd;

import io.conclave.persistence.disk.MountEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The directories that a service's unit hides or makes read-only. The system's errors for them are
 * misleading, because the operator's shell finds the same files in order. systemd restricts a
 * service with mounts, so this class reads the table of mounts.
 */
public final class Sandbox {
  private static final Pattern ABSOLUTE_PATH = Pattern.compile("(?<![^\\s\"'(=])/[^\\s\"':,;)]+");
  private static final List<String> TEMPORARY = List.of("/tmp", "/var/tmp");
  private static final List<String> DISCONNECTED_ROOTS = List.of("/tmp", "/var-tmp");
  private static final List<String> HOMES = List.of("/home", "/root", "/run/user");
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

  private static boolean isHome(MountEntry mount) {
    return HOMES.contains(mount.point());
  }

  private static boolean isInaccessible(MountEntry mount) {
    return mount.root().contains("/systemd/inaccessible/")
        || (isHome(mount) && mount.isReadOnly() && mount.type().equals("tmpfs"));
  }

  /** Returns whether the path lies in a directory that systemd deletes when the service stops. */
  public boolean isDeletedAtStop(Path path) {
    return mountOf(withoutLinks(path))
        .filter(mount -> isPrivateTmp(mount) || isOwnTmpfs(mount))
        .isPresent();
  }

  /** Adds the cause and the remedy to an error message, if it names a restricted path. */
  public String explain(String message) {
    if (mounts.isEmpty()) {
      return message;
    }
    boolean failedToWrite = message.toLowerCase(Locale.ROOT).contains("read-only file system");
    return ABSOLUTE_PATH
        .matcher(message)
        .results()
        .map(MatchResult::group)
        .flatMap(Sandbox::asPath)
        .map(Sandbox::withoutLinks)
        .flatMap(path -> mountOf(path).flatMap(mount -> cause(mount, failedToWrite)).stream())
        .findFirst()
        .map(cause -> message + (message.endsWith(".") ? " " : ". ") + cause)
        .orElse(message);
  }

  private static Stream<Path> asPath(String text) {
    try {
      return Stream.of(Path.of(text));
    } catch (InvalidPathException otherText) {
      return Stream.empty();
    }
  }

  private Optional<String> cause(MountEntry mount, boolean failedToWrite) {
    String cause;
    String setting;
    if (isPrivateTmp(mount)) {
      cause = "gives the service an empty %s of its own (PrivateTmp)";
      setting = "set PrivateTmp=no";
    } else if (isOwnTmpfs(mount)) {
      cause = "gives the service an empty %s of its own (TemporaryFileSystem)";
      setting = "add a directory of the host to BindPaths";
    } else if (isInaccessible(mount) && isHome(mount)) {
      cause = "hides %s from the service (ProtectHome)";
      setting = "set ProtectHome=no";
    } else if (isInaccessible(mount)) {
      cause = "hides %s from the service (InaccessiblePaths)";
      setting = "take it out of InaccessiblePaths";
    } else if (failedToWrite && mount.isReadOnly() && !mount.isDiskReadOnly()) {
      cause =
          "makes this path read-only for the service ("
              + (isHome(mount) ? "ProtectHome, " : "")
              + "ProtectSystem or ReadOnlyPaths)";
      setting = "create the directory and add it to ReadWritePaths";
    } else {
      return Optional.empty();
    }
    return Optional.of(
        "The systemd unit %s: use another path, such as one in the service's directory below /var/lib, or %s with 'systemctl edit'"
            .formatted(cause.replace("%s", mount.point()), setting));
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
