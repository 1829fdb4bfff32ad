package io.conclave.proxy;

import io.conclave.proxy.Endpoints.Endpoint;
import io.conclave.proxy.Http2Handshake.Failure;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes the gRPC connections to a member that has stopped responding, so that their clients
 * reconnect and reach another one. A client that knows only the proxy could otherwise wait for
 * ever.
 *
 * <p>A quiet connection may just be idle. So a member that has sent nothing for one dial timeout is
 * probed with a new connection. Each event loop has its own instance, which is used only there.
 */
final class FrozenMembers {
  private static final Logger LOG = LoggerFactory.getLogger(FrozenMembers.class);

  /** Dial timeouts that a probe may take. Closing fails the calls in progress, so it is lenient. */
  private static final int PROBE_TIMEOUTS = 5;

  private static final Duration RETRY_PAUSE = Duration.ofMillis(250);

  private final Endpoints endpoints;
  private final MemberConnection.Pool pool;
  private final EventLoop loop;
  private final Duration dialTimeout;
  private final Map<Endpoint, Member> members = new HashMap<>();

  /**
   * @param dialTimeout zero turns the probes off
   */
  FrozenMembers(
      Endpoints endpoints, MemberConnection.Pool pool, EventLoop loop, Duration dialTimeout) {
    this.endpoints = endpoints;
    this.pool = pool;
    this.loop = loop;
    this.dialTimeout = dialTimeout;
  }

  /**
   * Monitors {@code endpoint} for as long as {@code client} is open.
   *
   * @return to be run whenever the member sends something to this client
   */
  Runnable monitor(Endpoint endpoint, Channel client) {
    Member member = members.get(endpoint);
    if (member == null) {
      member = new Member(endpoint);
      members.put(endpoint, member);
      after(dialTimeout, member::check);
    }
    Set<Channel> clients = member.clients;
    clients.add(client);
    client.closeFuture().addListener(closed -> clients.remove(client));
    return member::responded;
  }

  private void after(Duration delay, Runnable task) {
    if (delay.isPositive()) {
      loop.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
    }
  }

  /** An endpoint that has gRPC clients. */
  private final class Member {
    private final Endpoint endpoint;
    private final Set<Channel> clients = new HashSet<>();

    /** Whether it has sent anything since the last check. */
    private boolean active;

    Member(Endpoint endpoint) {
      this.endpoint = endpoint;
    }

    void responded() {
      active = true;
    }

    void check() {
      boolean hasAlternative = endpoints.inOrder().stream().anyMatch(one -> !one.equals(endpoint));
      if (clients.isEmpty()) {
        members.remove(endpoint);
      } else if (active || !hasAlternative) {
        active = false;
        after(dialTimeout, this::check);
      } else {
        probe(System.nanoTime() + PROBE_TIMEOUTS * dialTimeout.toNanos());
      }
    }

    /** Tries again until the deadline, so that one lost packet does not close connections. */
    private void probe(long deadlineNanos) {
      Duration left = Duration.ofNanos(deadlineNanos - System.nanoTime());
      if (active || clients.isEmpty()) {
        check();
      } else if (!left.isPositive()) {
        evict();
      } else {
        Http2Handshake.start(
            pool,
            endpoint,
            left,
            member -> {
              member.close();
              responded();
              check();
            },
            failure -> {
              active |= failure == Failure.CLOSED; // as a member at its connection limit does
              after(RETRY_PAUSE, () -> probe(deadlineNanos));
            });
      }
    }

    private void evict() {
      LOG.atWarn()
          .addKeyValue("endpoint", endpoint.url())
          .addKeyValue("connections", clients.size())
          .log("closing the gRPC connections to a member that does not respond");
      endpoints.failed(endpoint);
      members.remove(endpoint);
      Set.copyOf(clients).forEach(Channel::close);
    }
  }
}
