package io.conclave.node.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.LoggerFactory;

/**
 * The log levels that {@code --log-level}, {@code --debug} and {@code --log-package-levels} select.
 *
 * @param levels the Logback level for each package name as log lines show it; {@code *} for all
 */
public record LogLevels(Map<String, Level> levels) {

  /**
   * Parses the flags. Invalid items are reported and skipped, as in etcd 2.3.8.
   *
   * @param lowest the letter of the level for all packages
   */
  public static LogLevels of(char lowest, String packageLevels, StartupLog log) {
    var levels = new LinkedHashMap<String, Level>();
    levels.put("*", level(String.valueOf(lowest)));
    if (lowest == 'E') {
      levels.put("pekko", Level.ERROR); // logback.xml gives it a level of its own
    }
    for (String item : packageLevels.isEmpty() ? new String[0] : packageLevels.split(",")) {
      int equals = item.indexOf('=');
      Level level = equals < 0 ? null : level(item.substring(equals + 1).strip());
      if (level == null) {
        log.ignored(
            "log-package-levels",
            "log-package-levels: can't use \"" + item + "\", it is not package=LEVEL");
      } else {
        levels.put(item.substring(0, equals).strip(), level);
      }
    }
    return new LogLevels(levels);
  }

  /** Applies the levels to Logback. */
  public void apply() {
    var context = (LoggerContext) LoggerFactory.getILoggerFactory();
    // In the order of names, so that the level of "http/wire" overrides that of "http".
    new TreeMap<>(levels)
        .forEach((origin, level) -> {
          List<String> loggers =
              origin.equals("*") ? List.of(Logger.ROOT_LOGGER_NAME) : LogOrigins.loggers(origin);
          loggers.forEach(name -> context.getLogger(name).setLevel(level));
        });
  }

  /** Sets the root logger's level, for {@code /config/local/log}. */
  public static void setRoot(org.slf4j.event.Level wanted) {
    new LogLevels(Map.of("*", Level.convertAnSLF4JLevel(wanted))).apply();
  }

  /** Flushes the queued log lines, for at most two seconds, and accepts no more. */
  public static void end() {
    // A stop may come while another thread is still loading Logback.
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      // Stop only the queueing appender: the one behind it may block on its reader for ever.
      var waiting = context.getLogger(Logger.ROOT_LOGGER_NAME).getAppender("log");
      if (waiting != null) { // null with a custom Logback configuration
        waiting.stop();
      }
    }
    LogOutputs.current().flush();
  }

  private static Level level(String name) {
    return switch (name) {
      case "CRITICAL", "C", "ERROR", "E" -> Level.ERROR;
      case "WARNING", "W" -> Level.WARN;
      case "NOTICE", "N", "INFO", "I" -> Level.INFO;
      case "DEBUG", "D" -> Level.DEBUG;
      case "TRACE", "T" -> Level.TRACE;
      default -> null;
    };
  }
}
