package io.conclave.net.grpc;

import io.conclave.member.loop.Obstacle;
import io.conclave.net.http.ClientAddress;
import io.netty.channel.Channel;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the gRPC clients of a member that has an {@link Obstacle} to the other members.
 *
 * <ul>
 *   <li>etcd's Go client gets its calls back, with a status after which it repeats even a write.
 *   <li>A connection with a stuck call gets a graceful GOAWAY, so that a balancer chooses again.
 *   <li>Other clients repeat no write. Their next connection is delayed instead, because their
 *       round robin skips a member while it connects. A member that still serves reads delays none.
 * </ul>
 *
 * <p>Thread-safe.
 *
 * @see "docs/adr/0022-handing-calls-back.md"
 */
public final class ClientMoves {
  /** Go's client connects again at once, and this limits how often. */
  static final Duration CONNECTION_AGE_MIN = Duration.ofMillis(500);

  /** This is less than the shortest timeout that clients commonly have for connecting. */
  private static final Duration CONNECTION_DELAY = Duration.ofMillis(900);

  /** These runtimes finish their calls after a GOAWAY. Rust's may fail them. */
  private static final List<String> OBEY_GO_AWAY =
      List.of("grpc-go/", "grpc-java", "grpc-node-js/", "grpc-c/");

  private static final Logger LOG = LoggerFactory.getLogger(ClientMoves.class);

  private final Supplier<Optional<Obstacle>> obstacle;
  private final Set<GrpcConnection> connections = ConcurrentHashMap.newKeySet();

  /** The number of each address's next connections that are to be delayed. */
  private final Map<InetAddress, Integer> delays = new ConcurrentHashMap<>();

  private final Set<CompletableFuture<Void>> runningDelays = ConcurrentHashMap.newKeySet();

  private final LongAdder handedBack = new LongAdder();
  private final AtomicBoolean hasLoggedBegin = new AtomicBoolean();

  /** Creates the moves of a member, which must call {@link #onChange} for each new obstacle. */
  public ClientMoves(Supplier<Optional<Obstacle>> obstacle) {
    this.obstacle = obstacle;
  }

  Optional<Obstacle> obstacle() {
    return obstacle.get();
  }

  void add(GrpcConnection connection, Channel channel) {
    connections.add(connection);
    channel.closeFuture().addListener(closed -> connections.remove(connection));
  }

  /** Has the calls checked that began before a new obstacle, or ends the delays with the last. */
  public void onChange() {
    if (obstacle().isPresent()) {
      connections.forEach(GrpcConnection::checkCallsSoon);
    }
    if (!areReadsStopped()) {
      runningDelays.forEach(delay -> delay.complete(null));
    }
  }

  private boolean areReadsStopped() {
    return obstacle().filter(Obstacle::stopsReads).isPresent();
  }

  static boolean obeysGoAway(String userAgent) {
    return OBEY_GO_AWAY.stream().anyMatch(userAgent::contains);
  }

  void countHandBack() {
    handedBack.increment();
    logBegin();
  }

  /** Returns the number of calls and streams that were handed back. */
  public long handedBack() {
    return handedBack.sum();
  }

  void onGoAway(InetAddress client, boolean delaysNextConnection) {
    if (delaysNextConnection) {
      delays.merge(client, 1, Integer::sum);
    }
    logBegin();
  }

  /** Completes when a new connection is to get the member's first frame. */
  public CompletableFuture<Void> takeDelay(Channel channel) {
    if (delays.isEmpty() || !areReadsStopped()) {
      return CompletableFuture.completedFuture(null);
    }
    Integer left = delays.computeIfPresent(ClientAddress.addressOf(channel), (from, n) -> n - 1);
    var delay = new CompletableFuture<Void>();
    runningDelays.add(delay); // This comes first, because the obstacle may end at any moment.
    if (left == null || left < 0 || !areReadsStopped()) {
      delay.complete(null);
    }
    return delay.completeOnTimeout(null, CONNECTION_DELAY.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** A hand-back is delayed, so its obstacle may have ended. */
  private void logBegin() {
    Optional<Obstacle> cause = obstacle();
    if (cause.isPresent() && !hasLoggedBegin.getAndSet(true)) {
      LOG.atWarn()
          .addKeyValue("cause", cause.get().text())
          .log("this member cannot serve, and sends its clients to the others");
    }
  }

  /**
   * Forgets unused and past delays, and logs the end of an obstacle. Must be called every second.
   */
  void sweep() {
    delays.clear();
    runningDelays.removeIf(CompletableFuture::isDone);
    if (obstacle().isEmpty() && hasLoggedBegin.getAndSet(false)) {
      LOG.info("this member no longer sends its clients to the others");
    }
  }
}
