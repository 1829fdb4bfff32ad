package io.conclave.api;

import io.conclave.keyspace.key.KeyRange;
import io.conclave.log.LogInterval;
import io.conclave.member.MemberView;
import io.conclave.net.clients.ClientTracking;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logs slow requests, and at the debug level all others too, together with the member state that
 * may explain a delay. It warns at most once a second: when all requests stall, one line is as
 * informative as many. No line has a value, a password or a query. Thread-safe.
 */
public final class RequestLog implements ClientTracking.Log {
  private static final Logger LOG = LoggerFactory.getLogger(RequestLog.class);
  private static final int PATH_CHARS_MAX = 200;

  /**
   * The paths that never count as slow: the first scrape after a start loads classes, and no user
   * waits for it. A backup takes long by design.
   */
  private static final Set<String> UNTIMED_PATHS =
      Set.of("/metrics", "/v2/stats/cluster", "/admin/cluster", "/v2/backup");

  private final MemberGateways gateways;
  private final long slowNanos;
  private final LogInterval lines = new LogInterval(Duration.ofSeconds(1));
  private final AtomicLong suppressed = new AtomicLong();

  public RequestLog(MemberGateways gateways, Duration slow) {
    this.slowNanos = slow.toNanos();
    this.gateways = gateways;
  }

  @Override
  public boolean wants(boolean isTimed, long nanos) {
    return isSlow(isTimed, nanos) || LOG.isDebugEnabled();
  }

  private boolean isSlow(boolean isTimed, long nanos) {
    return isTimed && nanos >= slowNanos;
  }

  @Override
  public void add(ClientTracking.EndedRequest request) {
    if (isSlow(request.isTimed(), request.nanos()) && !UNTIMED_PATHS.contains(request.path())) {
      if (lines.isDue()) {
        describe(request, LOG.atWarn())
            .addKeyValue("others", suppressed.getAndSet(0))
            .log("a request was slow");
        return;
      }
      suppressed.incrementAndGet();
    }
    if (LOG.isDebugEnabled()) {
      describe(request, LOG.atDebug()).log("a request ended");
    }
  }

  private LoggingEventBuilder describe(
      ClientTracking.EndedRequest request, LoggingEventBuilder atLevel) {
    String path = request.path();
    MemberView view = gateways.published().view().get();
    var line =
        atLevel
            .addKeyValue("method", request.method())
            .addKeyValue("path", path.substring(0, Math.min(path.length(), PATH_CHARS_MAX)))
            .addKeyValue("status", request.status())
            .addKeyValue("millis", Duration.ofNanos(request.nanos()).toMillis())
            .addKeyValue("client", request.client().toString());
    if (request.keys().isPresent()) {
      KeyRange keys = request.keys().get();
      line = line.addKeyValue("key", keys.key().utf8()).addKeyValue("rangeEnd", keys.end().utf8());
    }
    return line.addKeyValue("requestBytes", request.receivedBytes())
        .addKeyValue("responseBytes", request.sentBytes())
        .addKeyValue("leader", view.hasLeader() ? view.leader() : "none")
        .addKeyValue("waitingWrites", gateways.member().proposals())
        .addKeyValue("notApplied", Math.max(0, view.commitIndex() - view.appliedIndex()));
  }
}
