package io.conclave.systemd;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The directories that a service's unit hides or makes read-only. The system's errors for them are
 * misleading, because the operator's shell finds the same files in order. systemd restricts a
 * service with mounts, so this class reads the table of mounts (man page proc_pid_mountinfo(5)).
 */
public final class Sandbox {
  private static final Pattern ABSOLUTE_PATH = Pattern.compile("(?<![^\\s\"'(=])/[^\\s\"':,;)]+");
  private static final Pattern OCTAL_ESCAPE = Pattern.compile("\\\\([0-7]{3})");
  private static final List<String> HOMES = List.of("/home", "/root", "/run/user");
  private static final int LINKS_MAX = 40;

  private final List<Mount> mounts;

  /**
   * A line of the table.
   *
   * @param root the directory of the mounted file system that appears at {@code point}
   * @param isDiskReadOnly whether the file system itself is read-only, as after an error of its
   *     disk
   */
  private record Mount(
      String root, Path point, String type, boolean isReadOnly, boolean isDiskReadOnly) {
    static Mount parse(String line) {
      List<String> fields = List.of(line.split(" "));
      String point =
          OCTAL_ESCAPE
              .matcher(fields.get(4))
              .replaceAll(
                  code ->
                      Matcher.quoteReplacement(
                          Character.toString(Integer.parseInt(code.group(1), 8))));
      return new Mount(
          fields.get(3),
          Path.of(point),
          fields.get(fields.indexOf("-") + 1),
          fields.get(5).startsWith("ro"),
          fields.getLast().startsWith("ro"));
    }

    boolean isPrivateTmp() {
      return root.contains("/systemd-private-");
    }

    boolean isHome() {
      return HOMES.contains(point.toString());
    }

    boolean isInaccessible() {
      return root.contains("/systemd/inaccessible/")
          || (isHome() && isReadOnly && type.equals("tmpfs"));
    }
  }

  Sandbox(String mountTable) {
    this.mounts = mountTable.lines().map(Mount::parse).toList();
  }

  /** Returns the restrictions of this process. There are none unless it is a service. */
  public static Sandbox ofThisProcess() {
    try {
      return new Sandbox(
          Service.isThisProcess()
              ? new String(Files.readAllBytes(Path.of("/proc/self/mountinfo")), UTF_8)
              : "");
    } catch (IOException | InvalidPathException unreadable) {
      return new Sandbox("");
    }
  }

  /** Returns whether the path lies in a directory that systemd deletes when the service stops. */
  public boolean isDeletedAtStop(Path path) {
    return mountOf(withoutLinks(path)).filter(Mount::isPrivateTmp).isPresent();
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

  private static Optional<String> cause(Mount mount, boolean failedToWrite) {
    String cause;
    String setting;
    if (mount.isPrivateTmp()) {
      cause = "gives the service an empty %s of its own (PrivateTmp)";
      setting = "set PrivateTmp=no";
    } else if (mount.isInaccessible() && mount.isHome()) {
      cause = "hides %s from the service (ProtectHome)";
      setting = "set ProtectHome=no";
    } else if (mount.isInaccessible()) {
      cause = "hides %s from the service (InaccessiblePaths)";
      setting = "take it out of InaccessiblePaths";
    } else if (failedToWrite && mount.isReadOnly() && !mount.isDiskReadOnly()) {
      cause =
          "makes this path read-only for the service ("
              + (mount.isHome() ? "ProtectHome, " : "")
              + "ProtectSystem or ReadOnlyPaths)";
      setting = "create the directory and add it to ReadWritePaths";
    } else {
      return Optional.empty();
    }
    return Optional.of(
        "The systemd unit %s: use another path, such as one in the service's directory below /var/lib, or %s with 'systemctl edit'"
            .formatted(cause.replace("%s", mount.point().toString()), setting));
  }

  /** Returns the mount that holds a path. Of several at one point, the last covers the others. */
  private Optional<Mount> mountOf(Path path) {
    return mounts.stream()
        .filter(mount -> path.startsWith(mount.point()))
        .reduce(
            (best, next) ->
                next.point().getNameCount() >= best.point().getNameCount() ? next : best);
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
