package io.conclave.node.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.conclave.log.LogInterval;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Marker;

/**
 * A Logback filter that rate-limits the messages that Pekko repeats on every retry. Accept errors,
 * which would produce hundreds of stack traces a second, are logged once in ten seconds. Artery's
 * warnings are logged once a minute for each class. Its reconnects to a member that is down are
 * dropped, because the member's silence is logged separately. Instantiated by {@code logback.xml}.
 */
public final class Repetitions extends TurboFilter {
  private static final String LISTENER = "org.apache.pekko.io.TcpListener";
  private static final String ACCEPT = "Accept error";
  private static final String ARTERY = "org.apache.pekko.remote.artery.";
  private static final String PEKKO = "org.apache.pekko.";

  /** Parts of Pekko's warnings about events that are intended, or that are logged elsewhere. */
  private static final List<String> EXPECTED =
      List.of(
          "failed. Restarting it.",
          // ClusterLink logs the removal, and lifts the quarantine that this warning reports.
          "Cluster member removed, previous status [Down]",
          // The operator has set conclave.cluster = off.
          "Pekko Cluster not in use",
          // GossipGuard replaces one of Pekko's serializers on purpose.
          "Using serializer [io.conclave.cluster.GossipGuard]");

  private static final Duration ARTERY_LOG_INTERVAL = Duration.ofMinutes(1);

  private final LogInterval accepting = new LogInterval(Duration.ofSeconds(10));

  /** The rate limit for Artery's warnings, by logger name. */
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
      return FilterReply.NEUTRAL; // only a check whether the level is enabled
    }
    String name = logger.getName();
    if (level == Level.WARN && name.startsWith(PEKKO)) {
      boolean isWhole = arguments == null || arguments.length == 0 || !format.equals("{}");
      String text = isWhole ? format : String.valueOf(arguments[0]);
      if (EXPECTED.stream().anyMatch(text::contains)) {
        return FilterReply.DENY;
      }
    }
    if (level == Level.WARN && name.startsWith(ARTERY)) {
      return artery.computeIfAbsent(name, first -> new LogInterval(ARTERY_LOG_INTERVAL)).isDue()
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
