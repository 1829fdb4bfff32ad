package io.conclave.node.flags;

import io.conclave.json.JsonMappers;
import io.conclave.node.log.LogFile.Rotation;
import io.conclave.node.log.LogFormat;
import io.conclave.node.log.LogLevels;
import io.conclave.node.log.LogOutputs;
import io.conclave.node.log.StartupLog;
import io.conclave.systemd.Sandbox;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** Translates the flags for the log into its format, level and outputs. */
public final class LogFlags {
  private static final long MEGABYTES_DEFAULT = 100;

  private LogFlags() {}

  /** Directs the log of this process, including the lines that {@code log} has held back. */
  public static void apply(FlagValues values, StartupLog log) {
    LogFormat.use(format(values));
    LogOutputs outputs =
        LogOutputs.open(
            values.list(Flag.LOG_OUTPUTS),
            rotation(values, log),
            log,
            failed ->
                log.warnAtAnyLevel(
                    Sandbox.explain(
                        "--log-outputs: stderr is used, because the log file cannot be opened: "
                            + StartRefused.problemOf(failed))));
    if (values.isOn(Flag.ENABLE_LOG_ROTATION)
        && !LogOutputs.namesFile(values.list(Flag.LOG_OUTPUTS))
        && values.text(Flag.ACCESS_LOG).isEmpty()) {
      log.warn("--enable-log-rotation has no effect: --log-outputs names no file");
    }
    LogOutputs.use(outputs);
    log.release(outputs, level(values));
    for (String name : values.list(Flag.LOG_OUTPUTS)) {
      String file = name.replaceFirst("^file://", "");
      if (file.startsWith("/")) {
        warnIfDeletedAtStop("--log-outputs", Path.of(file), log);
      }
    }
  }

  static void warnIfDeletedAtStop(String flag, Path file, StartupLog log) {
    if (Sandbox.ofThisProcess().isDeletedAtStop(file)) {
      String problem = flag + ": " + file + " is deleted when the service stops";
      log.errorAlsoOnStderr(problem + Sandbox.REMEDY_FOR_DELETION);
    }
  }

  /**
   * Warns of the flags that an embedded member cannot obey, because the log belongs to its host.
   */
  public static void warnIfEmbedded(FlagValues values, StartupLog log) {
    for (Flag flag :
        List.of(
            Flag.LOG_OUTPUTS,
            Flag.LOGGER,
            Flag.LOG_FORMAT,
            Flag.ENABLE_LOG_ROTATION,
            Flag.LOG_LEVEL,
            Flag.DEBUG,
            Flag.LOG_PACKAGE_LEVELS)) {
      if (values.isGiven(flag)) {
        log.warn(
            "--%s has no effect: the host program configures the log".formatted(flag.flagName()));
      }
    }
  }

  /** Returns the levels for the logging library. */
  public static LogLevels levels(FlagValues values, StartupLog log) {
    return LogLevels.of(level(values), values.text(Flag.LOG_PACKAGE_LEVELS), log);
  }

  /** Returns the letter of the lowest level. Errors are our highest level, and always logged. */
  static char level(FlagValues values) {
    return switch (values.isOn(Flag.DEBUG) ? "debug" : values.text(Flag.LOG_LEVEL)) {
      case "debug" -> 'D';
      case "info" -> 'I';
      case "warn" -> 'W';
      default -> 'E';
    };
  }

  public static LogFormat format(FlagValues values) {
    boolean zap = values.text(Flag.LOGGER).equals("zap");
    return switch (values.text(Flag.LOG_FORMAT)) {
      case "console" -> LogFormat.CONSOLE;
      case "json" -> zap ? LogFormat.ZAP : LogFormat.JSON;
      default -> zap && !values.isGiven(Flag.LOG_FORMAT) ? LogFormat.ZAP : LogFormat.ETCD;
    };
  }

  /** Reads etcd's JSON object, whose keys may have any case. A bad value keeps its default. */
  static Optional<Rotation> rotation(FlagValues values, StartupLog log) {
    if (!values.isOn(Flag.ENABLE_LOG_ROTATION)) {
      return Optional.empty();
    }
    Map<String, JsonNode> fields = new HashMap<>();
    String text = values.text(Flag.LOG_ROTATION_CONFIG_JSON);
    try {
      JsonNode json = JsonMappers.create().readTree(text.isBlank() ? "{}" : text);
      if (!json.isObject()) {
        warn(log, "this is not a JSON object, so the defaults apply");
      }
      json.properties()
          .forEach(field -> fields.put(field.getKey().toLowerCase(Locale.ROOT), field.getValue()));
    } catch (JacksonException malformed) {
      warn(log, "the JSON is malformed, so the defaults apply: " + malformed.getOriginalMessage());
    }
    long megabytes = number(fields, "maxsize", log);
    var rotation =
        new Rotation(
            (megabytes == 0 ? MEGABYTES_DEFAULT : megabytes) << 20,
            Duration.ofDays(number(fields, "maxage", log)),
            number(fields, "maxbackups", log),
            flag(fields, "localtime", log),
            flag(fields, "compress", log));
    fields.keySet().forEach(key -> warn(log, key + " is unknown and has no effect"));
    return Optional.of(rotation);
  }

  private static int number(Map<String, JsonNode> fields, String key, StartupLog log) {
    JsonNode value = fields.remove(key);
    if (value != null && (!value.isInt() || value.intValue() < 0)) {
      warn(log, key + " must be a whole number from 0, so its default applies");
      return 0;
    }
    return value == null ? 0 : value.intValue();
  }

  private static boolean flag(Map<String, JsonNode> fields, String key, StartupLog log) {
    JsonNode value = fields.remove(key);
    if (value != null && !value.isBoolean()) {
      warn(log, key + " must be true or false, so its default applies");
    }
    return value != null && value.booleanValue(false);
  }

  private static void warn(StartupLog log, String problem) {
    log.ignored(Flag.LOG_ROTATION_CONFIG_JSON.flagName(), "--log-rotation-config-json: " + problem);
  }
}
