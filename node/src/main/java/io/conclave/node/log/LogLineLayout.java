package io.conclave.node.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.event.KeyValuePair;

/**
 * Formats Logback events in the selected {@link LogFormat}. A stack trace is a field in JSON, and
 * otherwise follows on separate lines.
 */
public final class LogLineLayout extends LayoutBase<ILoggingEvent> {
  /**
   * Cache of short names by logger name. It stays small, because loggers are named after classes.
   */
  private final ConcurrentHashMap<String, String> origins = new ConcurrentHashMap<>();

  @Override
  public String doLayout(ILoggingEvent event) {
    List<KeyValuePair> pairs = new ArrayList<>();
    if (event.getKeyValuePairs() != null) {
      pairs.addAll(event.getKeyValuePairs());
    }
    String stack =
        event.getThrowableProxy() == null
            ? ""
            : ThrowableProxyUtil.asString(event.getThrowableProxy());
    LogFormat format = LogFormat.current();
    if (format.isJson() && !stack.isEmpty()) {
      pairs.add(new KeyValuePair(format == LogFormat.ZAP ? "stacktrace" : "stack", stack));
      stack = "";
    }
    String origin = origins.computeIfAbsent(event.getLoggerName(), LogOrigins::of);
    return format.line(
            event.getInstant(),
            letter(event.getLevel()),
            origin,
            event.getFormattedMessage(),
            pairs)
        + "\n"
        + stack;
  }

  static char letter(Level level) {
    return switch (level.toInt()) {
      case Level.ERROR_INT -> 'E';
      case Level.WARN_INT -> 'W';
      case Level.INFO_INT -> 'I';
      default -> 'D';
    };
  }
}
