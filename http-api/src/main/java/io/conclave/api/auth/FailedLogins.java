package io.conclave.api.auth;

import io.conclave.base.Bytes;
import io.conclave.log.LogInterval;
import java.net.InetAddress;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/** Logs failed logins at a limited rate, because any client can cause them. Thread-safe. */
final class FailedLogins {
  private static final Logger LOG = LoggerFactory.getLogger(FailedLogins.class);
  private static final int LINES_PER_MINUTE = 10;
  private static final int NAME_BYTES_MAX = 100;

  private final LogInterval minute = new LogInterval(Duration.ofMinutes(1));
  private int linesLeft;

  /** The number of failures since the last line. */
  private long omitted;

  synchronized void add(Bytes user, InetAddress from) {
    if (minute.isDue()) {
      linesLeft = LINES_PER_MINUTE;
    }
    if (linesLeft == 0) {
      omitted++;
      return;
    }
    linesLeft--;
    LoggingEventBuilder line =
        LOG.atWarn()
            .addKeyValue("user", user.slice(0, Math.min(user.length(), NAME_BYTES_MAX)).utf8())
            .addKeyValue("address", from.getHostAddress());
    (omitted == 0 ? line : line.addKeyValue("omitted", omitted))
        .log("a login failed: wrong user name or password");
    omitted = 0;
  }
}
