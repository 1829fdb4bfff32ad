package io.conclave.node.flags;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Signals that the process can't start. It carries a one-sentence message for the operator,
 * optional hints, and the exit code.
 */
public final class StartRefused extends Exception {
  private static final long serialVersionUID = 1L;

  /** Exit code for a start refused because of flags, environment, data directory or ports. */
  public static final int REFUSED = 1;

  /** Exit code for a misuse of flags. The package's unit does not restart after it. */
  public static final int MISUSED = 2;

  /** Exit code for damaged data in the data directory. */
  static final int DAMAGED = 11;

  /** Exit code for a data directory that is not the one its cluster knows. */
  static final int IDENTITY = 13;

  /** The name under which this program was started, as reported by the launcher. */
  static final String PROGRAM =
      Path.of(System.getenv().getOrDefault("CONCLAVE_LAUNCHER", "etcd")).getFileName().toString();

  static final String SEE_HELP = "See '" + PROGRAM + " --help'.";

  private final int exitCode;
  private final boolean isInvalidSetting;
  private final transient List<String> hints;

  public StartRefused(int exitCode, String text, List<String> hints) {
    this(exitCode, false, text, hints);
  }

  private StartRefused(int exitCode, boolean isInvalidSetting, String text, List<String> hints) {
    super(text);
    this.exitCode = exitCode;
    this.isInvalidSetting = isInvalidSetting;
    this.hints = List.copyOf(hints);
  }

  public static StartRefused because(String format, Object... arguments) {
    return new StartRefused(REFUSED, String.format(format, arguments), List.of());
  }

  /**
   * Returns the refusal for a setting that is wrong in itself. Unlike a missing file or address, it
   * cannot become right while a supervisor repeats the start.
   */
  public static StartRefused invalid(String text, String... hints) {
    return new StartRefused(REFUSED, true, text, List.of(hints));
  }

  /** Returns the refusal for flags that contradict each other or are out of range. */
  static StartRefused flags(String problem, String... hints) {
    return invalid("error verifying flags, " + problem + ". " + SEE_HELP, hints);
  }

  /** Returns the refusal for an essential file that is damaged. */
  public static StartRefused damaged(Path file) {
    String text =
        file
            + " is damaged: remove this member from its cluster and add it again with an empty data"
            + " directory; without a quorum of other members, restore a backup";
    return new StartRefused(DAMAGED, text, List.of());
  }

  /** Returns the refusal for an identity under which continuing could lose acknowledged writes. */
  public static StartRefused identity(String text, String... hints) {
    return new StartRefused(IDENTITY, text, List.of(hints));
  }

  public int exitCode() {
    return exitCode;
  }

  /**
   * Returns the exit code of a systemd service. etcd exits with 1 for most invalid settings, but a
   * unit must restart after that code, because an address may come up late.
   */
  public int exitCodeOfService() {
    return isInvalidSetting ? MISUSED : exitCode;
  }

  /** Returns further lines to print after the message. */
  public List<String> hints() {
    return hints;
  }

  /**
   * Describes for the operator why a file could not be used. Java's own message is often just the
   * file's name, with the reason only in the exception's class.
   *
   * @return the file, if it is known, and the reason: {@code /a/b: permission denied}
   */
  public static String problemOf(IOException failure) {
    if (failure.getCause() instanceof FileSystemException cause
        && Objects.equals(failure.getMessage(), cause.getMessage())) { // the wrapper adds nothing
      return problemOf(cause);
    }
    return failure instanceof FileSystemException file && file.getFile() != null
        ? file.getFile() + ": " + reason(failure)
        : reason(failure);
  }

  /** Returns the reason for a failure, without the file's name. */
  public static String reason(IOException failure) {
    return switch (failure) {
      case AccessDeniedException denied -> "permission denied";
      case NoSuchFileException missing -> "no such file or directory";
      case NotDirectoryException file -> "not a directory";
      case FileAlreadyExistsException file -> "there is something else in its place";
      case FileSystemException other when other.getReason() != null -> other.getReason();
      default ->
          Optional.ofNullable(failure.getMessage()).orElseGet(failure.getClass()::getSimpleName);
    };
  }
}
