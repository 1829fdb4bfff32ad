package io.conclave.proxy;

import io.conclave.client.ClusterClient;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.tls.LiveTls;
import io.conclave.proxy.Endpoints.Endpoint;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors the members that the proxy forwards to, in one round each second. Thread-safe.
 *
 * <p>The first endpoint moves to the end while it fails {@code /health} and another passes. This is
 * checked in each round while clients bring new requests or connections, and otherwise once in each
 * refresh interval. Open connections are left alone, because a member sends its clients away.
 *
 * <p>A member that has stopped responding cannot do that, and a gRPC client that knows only the
 * proxy would wait for ever. So the monitor closes the gRPC connections to such a member. Quiet
 * connections may just be idle, so the member is probed first. The probe is a {@link
 * Http2Handshake}, because a member without a quorum may need many seconds for {@code /health}.
 */
final class HealthMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(HealthMonitor.class);

  /** The second path tells the members apart if the store is full, which fails the first at all. */
  private static final List<String> PATHS = List.of("/health", "/health?exclude=NOSPACE");

  private static final Duration ROUND = Duration.ofSeconds(1);

  /**
   * Dial timeouts that probes may fail for. Closing fails the calls in progress, so it is lenient.
   */
  private static final int PROBE_TIMEOUTS = 5;

  /** A member whose reads are slow takes up to this long to report its health. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final int RESPONSE_BYTES_MAX = 4 << 10;

  private final Endpoints endpoints;
  private final Proxy.Settings settings;
  private final LiveTls<SSLContext> tls;
  private final MemberConnection.Pool pool;
  private final Map<Endpoint, Member> members = new HashMap<>();
  private CompletableFuture<Void> orderCheck = CompletableFuture.completedFuture(null);
  private Duration sinceOrderCheck;

  /** An endpoint that has gRPC clients. */
  private static final class Member {
    final ChannelGroup clients = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

    /** The rounds since it last sent anything. Unlike a clock, they stop if the proxy is paused. */
    final AtomicInteger silentRounds = new AtomicInteger();

    boolean isBeingProbed;

    void responded() {
      silentRounds.set(0);
    }
  }

  /** Starts a monitor, which runs until {@code loop}, the event loop of {@code pool}, is closed. */
  HealthMonitor(
      Endpoints endpoints,
      Proxy.Settings settings,
      LiveTls<SSLContext> tls,
      MemberConnection.Pool pool,
      EventLoop loop) {
    this.endpoints = endpoints;
    this.settings = settings;
    this.tls = tls;
    this.pool = pool;
    this.sinceOrderCheck = settings.refreshInterval();
    var _ = loop.scheduleWithFixedDelay(this::round, 0, ROUND.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Closes the gRPC connection {@code client} if {@code endpoint} stops responding.
   *
   * @return to be run whenever the member sends something to this client
   */
  synchronized Runnable monitor(Endpoint endpoint, Channel client) {
    Member member = members.computeIfAbsent(endpoint, _ -> new Member());
    member.clients.add(client);
    return member::responded;
  }

  private synchronized void round() {
    members.values().removeIf(member -> member.clients.isEmpty());
    members.forEach(this::checkSilence);
    sinceOrderCheck = sinceOrderCheck.plus(ROUND);
    if (orderCheck.isDone()
        && (endpoints.takeUse() || sinceOrderCheck.compareTo(settings.refreshInterval()) >= 0)) {
      sinceOrderCheck = Duration.ZERO;
      orderCheck = CompletableFuture.runAsync(this::checkOrder, Thread::startVirtualThread);
    }
  }

  /** Repeats a failed probe in the next round, so that one lost packet closes no connections. */
  private void checkSilence(Endpoint endpoint, Member member) {
    if (settings.dialTimeout().isZero()
        || endpoints.inOrder().stream().allMatch(endpoint::equals)) {
      member.silentRounds.set(0); // There is no timeout, or no other member to reconnect to.
      return;
    }
    // The first probe starts after one whole round of silence.
    Duration probed = ROUND.multipliedBy(member.silentRounds.getAndIncrement() - 1L);
    Duration left = settings.dialTimeout().multipliedBy(PROBE_TIMEOUTS).minus(probed);
    if (!left.isPositive()) {
      LOG.atWarn()
          .addKeyValue("endpoint", endpoint.url())
          .addKeyValue("connections", member.clients.size())
          .log("closing the gRPC connections to a member that does not respond");
      endpoints.failed(endpoint);
      var _ = member.clients.close();
    } else if (!probed.isNegative() && !member.isBeingProbed) {
      probe(endpoint, member, left);
    }
  }

  private void probe(Endpoint endpoint, Member member, Duration timeout) {
    member.isBeingProbed = true;
    Http2Handshake.start(
        pool,
        endpoint,
        timeout,
        connection -> {
          var _ = connection.close();
          member.isBeingProbed = false;
          member.responded();
        },
        failure -> {
          member.isBeingProbed = false;
          if (failure == Http2Handshake.Failure.CLOSED) {
            member.responded(); // A member at its connection limit closes new connections.
          }
        });
  }

  private void checkOrder() {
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
            List<MemberUrl> failing = urls.subList(0, at);
            endpoints.moveToEnd(endpoint -> failing.contains(endpoint.url()));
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
}
