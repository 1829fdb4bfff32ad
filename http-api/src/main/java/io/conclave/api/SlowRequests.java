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

/**
 * Logs slow requests, together with the member state that may explain the delay. It logs at most
 * one line a second: when all requests stall, one line is as informative as many. Thread-safe.
 */
public final class SlowRequests {
  private static final Logger LOG = LoggerFactory.getLogger(SlowRequests.class);
  private static final int PATH_CHARS_MAX = 200;

  /**
   * The paths that are never logged: the first scrape after a start loads classes, and no user
   * waits for it. A backup takes long by design.
   */
  private static final Set<String> UNTIMED_PATHS =
      Set.of("/metrics", "/v2/stats/cluster", "/admin/cluster", "/v2/backup");

  private final MemberGateways gateways;
  private final LogInterval lines = new LogInterval(Duration.ofSeconds(1));
  private final AtomicLong suppressed = new AtomicLong();

  public SlowRequests(MemberGateways gateways) {
    this.gateways = gateways;
  }

  public void log(ClientTracking.SlowRequest request) {
    String path = request.path();
    if (UNTIMED_PATHS.contains(path)) {
      return;
    }
    if (!lines.isDue()) {
      suppressed.incrementAndGet();
      return;
    }
    MemberView view = gateways.published().view().get();
    var line =
        LOG.atWarn()
            .addKeyValue("method", request.method())
            .addKeyValue("path", path.substring(0, Math.min(path.length(), PATH_CHARS_MAX)))
            .addKeyValue("status", request.status())
            .addKeyValue("millis", Duration.ofNanos(request.nanos()).toMillis())
            .addKeyValue("client", request.client().toString());
    if (request.keys().isPresent()) {
      KeyRange keys = request.keys().get();
      line = line.addKeyValue("key", keys.key().utf8()).addKeyValue("rangeEnd", keys.end().utf8());
    }
    line.addKeyValue("requestBytes", request.receivedBytes())
        .addKeyValue("responseBytes", request.sentBytes())
        .addKeyValue("leader", view.hasLeader() ? view.leader() : "none")
        .addKeyValue("waitingWrites", gateways.member().proposals())
        .addKeyValue("notApplied", Math.max(0, view.commitIndex() - view.appliedIndex()))
        .addKeyValue("others", suppressed.getAndSet(0))
        .log("a request was slow");
  }
}
