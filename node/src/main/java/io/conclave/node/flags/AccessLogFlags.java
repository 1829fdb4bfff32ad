package io.conclave.node.flags;

import io.conclave.base.Bytes;
import io.conclave.net.access.AccessFilter;
import io.conclave.net.access.AccessLog;
import io.conclave.node.log.AccessLogFile;
import io.conclave.node.log.InheritedOutput;
import io.conclave.node.log.LogFile;
import io.conclave.node.log.LogOutputs;
import io.conclave.node.log.StartupLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** The flags of the access log. */
public record AccessLogFlags(Path file, AccessFilter filter, Optional<LogFile.Rotation> rotation) {
  private static final Set<String> SWITCHES =
      Set.of("true", "false", "on", "off", "yes", "no", "none");

  /** Warns if a second occurrence of a flag replaces the first, and so leaves keys unrecorded. */
  static void warnIfReplaced(Flag flag, String before, String now, StartupLog log) {
    if (flag == Flag.ACCESS_LOG_PREFIXES && !before.equals(now)) {
      log.warn(
          "access-log-prefixes is given more than once, so '%s' has no effect: give one list with commas"
              .formatted(before));
    }
  }

  static Optional<AccessLogFlags> of(FlagValues values, StartupLog log) throws StartRefused {
    String name = values.text(Flag.ACCESS_LOG);
    if (name.isEmpty()) {
      for (Flag flag : List.of(Flag.ACCESS_LOG_LEVEL, Flag.ACCESS_LOG_PREFIXES)) {
        if (values.isGiven(flag)) {
          log.warn("--%s has no effect: --access-log names no file".formatted(flag.flagName()));
        }
      }
      return Optional.empty();
    }
    if (SWITCHES.contains(name.toLowerCase(Locale.ROOT))) {
      log.warn(
          "--access-log takes the name of a file, so the log goes to the file '%s': leave the flag out to have no log"
              .formatted(name));
    }
    for (String prefix : values.list(Flag.ACCESS_LOG_PREFIXES)) {
      if (prefix.endsWith("*")) {
        log.warn(
            "--access-log-prefixes: '%s' is no pattern, and matches only keys with a * at that place: remove the *"
                .formatted(prefix));
      }
    }
    Path file = LogOutputs.fileOf(name);
    // The warnings about the rotation come with the member's own log.
    Optional<LogFile.Rotation> rotation = LogFlags.rotation(values, StartupLog.silent());
    if (rotation.isPresent()
        && LogFile.mayRotate(file)
        && values.list(Flag.LOG_OUTPUTS).stream().map(LogOutputs::fileOf).anyMatch(file::equals)) {
      throw StartRefused.flags(
          "with --enable-log-rotation, --access-log and --log-outputs must name different files");
    }
    var filter =
        new AccessFilter(
            AccessFilter.Level.valueOf(values.text(Flag.ACCESS_LOG_LEVEL).toUpperCase(Locale.ROOT)),
            values.list(Flag.ACCESS_LOG_PREFIXES).stream().map(Bytes::utf8).toList());
    return Optional.of(new AccessLogFlags(file, filter, rotation));
  }

  /** Refuses the start if the file cannot be written, so that no request goes unrecorded. */
  public void check(StartupLog log) throws StartRefused {
    try {
      if (output() instanceof AccessLogFile named) {
        named.probe();
      }
    } catch (IOException failed) {
      throw StartRefused.because(
          "--access-log: the file cannot be opened: %s", StartRefused.problemOf(failed));
    }
    LogFlags.warnIfDeletedAtStop("--access-log", file, log);
  }

  public AccessLog.Settings settings() {
    return new AccessLog.Settings(filter, output());
  }

  /** A file with a name of its own is opened by that name, so that the log follows a rotation. */
  private AccessLog.Output output() {
    Optional<InheritedOutput> inherited = InheritedOutput.share(file);
    return inherited.isEmpty() || (LogFile.mayRotate(file) && Files.isRegularFile(file))
        ? new AccessLogFile(file, rotation)
        : inherited.get();
  }
}
