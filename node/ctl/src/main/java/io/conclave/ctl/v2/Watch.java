package io.conclave.ctl.v2;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.Exchange;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.http.Cluster.ErrorFormat;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;

/**
 * Returns the changes of a v2 key one by one, and resumes at another member if one fails.
 *
 * <p>Members keep only the last thousand events of all keys together. So while the key is idle, the
 * watch is reopened periodically to advance its start index to the member's current index. Another
 * member can then still resume it.
 */
final class Watch {
  private static final String INDEX = "X-Etcd-Index";
  private static final int TIMED_OUT = -2;
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final Duration OUTAGE_MAX = Duration.ofSeconds(30);
  private static final int EVENT_BYTES_MAX = 1 << 30;

  private final Cluster cluster;
  private final String key;
  private final boolean recursive;

  /** The first index to report; zero to start from now. */
  private long from;

  private boolean begun;

  /**
   * Creates a watch. No request is sent until {@link #next}.
   *
   * @param from the first index to report; zero to start from now
   */
  Watch(Cluster cluster, String key, boolean recursive, long from) {
    this.cluster = cluster;
    this.key = key;
    this.recursive = recursive;
    this.from = from;
  }

  static Cluster connect(Arguments arguments, Console console) throws Failure {
    Cluster cluster = Cluster.connect(arguments, console, ErrorFormat.IN_DETAIL);
    cluster.removeDeadline();
    return cluster;
  }

  /** Waits for the next change. */
  KeyEvent next() throws Failure {
    while (true) {
      Exchange exchange = open(false);
      begun = true;
      try {
        int first = read(exchange);
        while (first == TIMED_OUT) {
          exchange = reopen(exchange);
          first = read(exchange);
        }
        if (first >= 0) {
          Bytes body = Bytes.adopt(new byte[] {(byte) first}).concat(rest(exchange));
          String index = exchange.header(INDEX).orElse("0");
          KeyEvent event = KeyCommands.event(exchange.status(), index, body);
          from = event.modifiedIndex() + 1;
          return event;
        }
      } catch (IOException broken) {
        // Reconnect. The next member will deliver the missed event.
      } finally {
        exchange.close();
      }
      Console.pause(PAUSE);
      cluster.refresh();
    }
  }

  /**
   * Waits for the response body to begin, and advances {@code from} if nothing happens.
   *
   * @return the first byte, -1 at the end of the body, or {@link #TIMED_OUT} on a timeout
   */
  private int read(Exchange exchange) throws IOException {
    long memberIndex = Json.number(exchange.header(INDEX).orElse("0"));
    from = from == 0 ? memberIndex + 1 : from;
    try {
      return exchange.body().read();
    } catch (SocketTimeoutException nothingHappened) {
      // No event occurred up to the index at which this member opened the watch. That holds
      // whichever member is behind a load balancer.
      from = Math.max(from, memberIndex + 1);
      return TIMED_OUT;
    }
  }

  /**
   * Replaces an idle watch with a new one. Keeps the old one if the new one is refused, because
   * changes of other keys have pushed its start index out of the history.
   */
  private Exchange reopen(Exchange silent) throws Failure {
    Exchange next = open(true);
    boolean accepted = next.status() == 200;
    (accepted ? silent : next).close();
    return accepted ? next : silent;
  }

  /**
   * Reads the rest of an event. A timeout here is a failure, and must not be taken for an idle key.
   */
  private static Bytes rest(Exchange exchange) throws IOException {
    try {
      return Bytes.adopt(exchange.body().readNBytes(EVENT_BYTES_MAX));
    } catch (SocketTimeoutException silent) {
      throw new IOException(silent);
    }
  }

  /**
   * Opens the watch request. Once the watch has begun, it retries during an outage, because the
   * cluster may be electing a leader or its last member may be restarting.
   */
  private Exchange open(boolean continued) throws Failure {
    Request request =
        new KeyRequestBuilder("GET", key)
            .with("recursive", recursive)
            .with("wait", true)
            .with("waitIndex", from)
            .build();
    long deadlineNanos = System.nanoTime() + OUTAGE_MAX.toNanos();
    while (true) {
      try {
        return cluster.open(request, Duration.ZERO, IDLE_TIMEOUT, continued);
      } catch (Failure failure) {
        if (!begun || Thread.currentThread().isInterrupted() || System.nanoTime() > deadlineNanos) {
          throw failure;
        }
        Console.pause(PAUSE);
        cluster.refresh();
      }
    }
  }
}
