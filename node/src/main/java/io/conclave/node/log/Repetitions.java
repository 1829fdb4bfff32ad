package io.conclave.node.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.conclave.log.LogInterval;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Marker;

/**
 * Tells only now and then what Pekko would repeat as often as it tries again: once in ten seconds
 * that connections can't be accepted, hundreds of stack traces in a second, and once a minute
 * whatever Artery warns of. That it connects again to a member that is down is not told at all: the
 * member's silence is. Made by {@code logback.xml}.
 */
public final class Repetitions extends TurboFilter {
  private static final String LISTENER = "org.apache.pekko.io.TcpListener";
  private static final String ACCEPT = "Accept error";
  private static final String ARTERY = "org.apache.pekko.remote.artery.";
  private static final String CONNECTS_AGAIN = "failed. Restarting it.";
  private static final Duration ARTERY_TOLD_EVERY = Duration.ofMinutes(1);

  private final LogInterval accepting = new LogInterval(Duration.ofSeconds(10));

  /** By the class that warns. */
  private final Map<String, LogInterval> artery = new ConcurrentHashMap<>();

  @Override
  public FilterReply decide(
      Marker marker,
      Logger logger,
      Level level,
      String format,
      Object[] arguments,
      Throwable failure) {
    if (format == null) {
      return FilterReply.NEUTRAL; // only whether that level is on
    }
    String name = logger.getName();
    if (level == Level.WARN && name.startsWith(ARTERY)) {
      boolean isWhole = arguments == null || arguments.length == 0 || !format.equals("{}");
      if ((isWhole ? format : String.valueOf(arguments[0])).contains(CONNECTS_AGAIN)) {
        return FilterReply.DENY;
      }
      return artery.computeIfAbsent(name, first -> new LogInterval(ARTERY_TOLD_EVERY)).isDue()
          ? FilterReply.NEUTRAL
          : FilterReply.DENY;
    }
    if (failure == null
        || level != Level.ERROR
        || !name.equals(LISTENER)
        || !format.startsWith(ACCEPT)) {
      return FilterReply.NEUTRAL;
    }
    if (accepting.isDue()) {
      logger
          .getLoggerContext()
          .getLogger(Repetitions.class)
          .atWarn()
          .addKeyValue("cause", failure.getMessage())
          .log("can't accept connections");
    }
    return FilterReply.DENY;
  }
}
