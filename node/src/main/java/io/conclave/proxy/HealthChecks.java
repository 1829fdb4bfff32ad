package io.conclave.proxy;

import io.conclave.client.ClusterClient;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.tls.LiveTls;
import io.conclave.proxy.Endpoints.Endpoint;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the first endpoint to the end while it fails {@code /health} and another passes. It is
 * checked every second while clients bring new requests or connections, and otherwise once in each
 * refresh interval. Open connections are left alone, because a member sends its clients away.
 */
final class HealthChecks implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HealthChecks.class);

  /** The second path tells the members apart if the store is full, which fails the first at all. */
  private static final List<String> PATHS = List.of("/health", "/health?exclude=NOSPACE");

  private static final Duration PAUSE = Duration.ofSeconds(1);

  /** A member whose reads are slow takes up to this long to report its health. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final int RESPONSE_BYTES_MAX = 4 << 10;

  private final Endpoints endpoints;
  private final Proxy.Settings settings;
  private final LiveTls<SSLContext> tls;
  private final Thread thread = Thread.ofVirtual().name("health").unstarted(this::checkLoop);

  HealthChecks(Endpoints endpoints, Proxy.Settings settings, LiveTls<SSLContext> tls) {
    this.endpoints = endpoints;
    this.settings = settings;
    this.tls = tls;
    thread.start();
  }

  private void checkLoop() {
    try {
      while (true) {
        check();
        Thread.sleep(PAUSE);
        endpoints.awaitUse(settings.refreshInterval().minus(PAUSE));
      }
    } catch (InterruptedException closed) {
      // Closed: the thread ends.
    }
  }

  private void check() {
    List<MemberUrl> urls = endpoints.inOrder().stream().map(Endpoint::url).distinct().toList();
    if (urls.size() < 2) {
      return;
    }
    MemberUrl first = urls.getFirst();
    for (String path : PATHS) {
      for (int at = 0; at < urls.size(); at++) {
        if (passes(urls.get(at), path)) {
          // The first is asked again, because an election may have ended meanwhile.
          if (at > 0 && !passes(first, path)) {
            endpoints.moveToEnd(urls.subList(0, at));
            LOG.atWarn()
                .addKeyValue("from", first)
                .addKeyValue("to", urls.get(at))
                .log("forwarding to another member, because this one fails /health");
          }
          return;
        }
      }
    }
  }

  private boolean passes(MemberUrl url, String path) {
    var limits =
        new ClusterClient.Settings(
            settings.dialTimeout(),
            TIMEOUT,
            RESPONSE_BYTES_MAX,
            Optional.of(tls.context()),
            settings.peerTls().policy(),
            Optional.empty());
    try {
      var member = new ClusterClient(List.of(url), limits);
      return member.send(ClusterClient.Request.get(path), TIMEOUT).status() == 200;
    } catch (ClusterClient.NoResponse silent) {
      return false;
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
