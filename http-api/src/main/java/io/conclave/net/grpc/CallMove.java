package io.conclave.net.grpc;

import io.conclave.member.loop.Obstacle;
import io.conclave.watch.range.ResumePoint;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides for one call when it is stuck at a member that has an {@link Obstacle}, and how its
 * client is then {@linkplain ClientMoves moved}. It runs on the call's event loop, except for
 * {@link #repeatsElsewhere}.
 */
final class CallMove {
  static final Status HANDED_BACK = EtcdError.HANDED_BACK.status();

  /** Go's client makes 100 attempts, so with one endpoint it then waits for twelve seconds. */
  private static final Duration HAND_BACK_DELAY = Duration.ofMillis(100);

  /** A unary call that waits this long during an obstacle is stuck. */
  private static final Duration UNARY_PATIENCE = Duration.ofMillis(25);

  /** Resuming costs a login for each stream, so streams outlast an election after a timeout. */
  private static final Duration STREAM_PATIENCE = Duration.ofSeconds(1);

  private static final Future<?> NO_TIMER = CompletableFuture.completedFuture(null);

  private final ClientMoves moves;
  private final GrpcConnection connection;
  private final EventExecutor loop;
  private final GrpcCall call;

  // These two are set before another thread can know the call.
  private boolean isOfEtcdClient;
  private boolean needsLeader;

  private @Nullable CharSequence apiVersion;
  private CharSequence userAgent = "";

  /** Whether a stream has sent nothing since its last request. */
  private boolean awaitsResponse;

  private Future<?> timer = NO_TIMER;

  CallMove(ClientMoves moves, GrpcConnection connection, EventExecutor loop, GrpcCall call) {
    this.moves = moves;
    this.connection = connection;
    this.loop = loop;
    this.call = call;
  }

  /**
   * Takes the facts from the call's headers.
   *
   * @param apiVersion the minor version of etcd's client, such as 3.5, or null for other clients
   */
  void begin(@Nullable CharSequence apiVersion, CharSequence userAgent, boolean needsLeader) {
    this.isOfEtcdClient = apiVersion != null;
    this.apiVersion = apiVersion;
    this.userAgent = userAgent;
    this.needsLeader = needsLeader;
  }

  /** A call that requires a leader is not handed back for the lack of one. */
  boolean repeatsElsewhere() {
    return isOfEtcdClient
        && !(needsLeader && moves.obstacle().filter(Obstacle::isOfLeader).isPresent());
  }

  /** Whether the call is a watch that gets no events here, and would resume elsewhere. */
  boolean isSilentWatch(Rpc<?, ?> method) {
    return moves.obstacle().filter(Obstacle::stopsLog).isPresent()
        && method.equals(WatchService.WATCH)
        && repeatsElsewhere();
  }

  void awaitResponse(boolean awaits) {
    awaitsResponse = awaits;
  }

  /** Starts the timer that finds the call stuck, if the member has an obstacle. */
  void checkSoon(Rpc<?, ?> method) {
    Optional<Obstacle> obstacle = moves.obstacle();
    if (obstacle.isEmpty() || !timer.isDone()) {
      return;
    }
    if (method.equals(LeaseService.LEASE_KEEP_ALIVE)) {
      // A renewal needs only the leader, so it may succeed during the other obstacles.
      boolean lacksLeader = obstacle.get() == Obstacle.NO_LEADER;
      after(lacksLeader ? UNARY_PATIENCE : STREAM_PATIENCE, this::checkRenewals);
    } else if (method.equals(WatchService.WATCH)) {
      after(STREAM_PATIENCE, this::checkWatch);
    } else if (!method.streams() && !CallTraits.waits(method)) {
      after(UNARY_PATIENCE, this::checkUnary);
    }
  }

  /** Only the member can hand a unary call back, because only it knows what was proposed. */
  private void checkUnary() {
    if (moves.obstacle().isPresent()) {
      connection.sendAway(isOfEtcdClient);
    }
  }

  /** A stream that must stay is checked again, because its watches and their responses change. */
  private void checkWatch() {
    if (isSilentWatch(WatchService.WATCH)
        && !call.handBackStream(
            ResumePoint.Client.of(String.valueOf(apiVersion), userAgent, needsLeader))) {
      after(STREAM_PATIENCE, this::checkWatch);
    }
  }

  private void checkRenewals() {
    if (awaitsResponse && moves.obstacle().isPresent()) {
      if (repeatsElsewhere()) {
        call.handBack();
      } else {
        connection.sendAway(isOfEtcdClient);
      }
    }
  }

  void endAfterDelay() {
    after(HAND_BACK_DELAY, () -> call.endNow(HANDED_BACK));
  }

  private void after(Duration time, Runnable step) {
    timer.cancel(false);
    timer = loop.schedule(step, time.toNanos(), TimeUnit.NANOSECONDS);
  }

  void close() {
    timer.cancel(false);
  }
}
