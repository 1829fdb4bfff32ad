package io.conclave.net.grpc;

import io.conclave.net.http.OtherProtocol;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.TransferBudget;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * Serves gRPC on HTTP/2 connections, and holds the limits and budgets that they share. It serves
 * nothing else: all other requests must use HTTP/1.1.
 */
public final class GrpcServer implements OtherProtocol {
  /** Maximum number of calls in progress, over all clients. Even an idle call uses memory. */
  private static final int CALLS_MAX = 100_000;

  /**
   * Time without a leader after which streams that require one are ended. etcd waits for three
   * election timeouts.
   */
  private static final int SECONDS_WITHOUT_LEADER = 3;

  private final AtomicInteger inProgress = new AtomicInteger();
  private final Set<GrpcCall> needLeader = ConcurrentHashMap.newKeySet();
  private final BooleanSupplier hasLeader;
  private int secondsWithoutLeader;
  private final Calls calls;
  private final Limits limits;
  private final TransferBudget requestBudget;
  private final ResponseBudget responseBudget;
  private final LongResponses longResponses;
  private final CallCounters counters;
  private final ChannelGroup open = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);

  /**
   * The limits of a gRPC server.
   *
   * @param requestBytesMax maximum size of a request message
   * @param idleTimeout time after which a silent client is pinged; after a second such period its
   *     connection is closed
   * @param stopGrace time that calls get to finish when the server stops
   */
  public record Limits(int requestBytesMax, Duration idleTimeout, Duration stopGrace) {}

  /**
   * @param requestBudget the budget for request messages while they are received
   * @param responseBudget the budget for responses until they are sent
   * @param hasLeader whether this member knows a leader
   */
  public GrpcServer(
      Calls calls,
      Limits limits,
      TransferBudget requestBudget,
      ResponseBudget responseBudget,
      LongResponses longResponses,
      CallCounters counters,
      BooleanSupplier hasLeader) {
    this.calls = calls;
    this.limits = limits;
    this.requestBudget = requestBudget;
    this.responseBudget = responseBudget;
    this.longResponses = longResponses;
    this.counters = counters;
    this.hasLeader = hasLeader;
  }

  @Override
  public void accept(Channel channel) {
    open.add(channel);
    channel.config().setAutoRead(true);
    channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
    long idleMillis = limits.idleTimeout.toMillis();
    channel
        .pipeline()
        .addLast(
            new IdleStateHandler(idleMillis, 0, 0, TimeUnit.MILLISECONDS),
            new GrpcConnection.Builder(this).build());
  }

  @Override
  public int connections() {
    return open.size();
  }

  /** Sends GOAWAY to all clients, then closes their connections. */
  @Override
  public CompletionStage<Void> stop() {
    CompletableFuture<Void> closed = new CompletableFuture<>();
    open.close().addListener(all -> closed.complete(null));
    return closed;
  }

  /**
   * Counts a new call, and returns false if there are too many. {@link #callEnds} must follow in
   * either case.
   */
  boolean callBegins() {
    return inProgress.incrementAndGet() <= CALLS_MAX;
  }

  void callEnds(GrpcCall call) {
    inProgress.decrementAndGet();
    needLeader.remove(call);
  }

  boolean hasLeader() {
    return hasLeader.getAsBoolean();
  }

  /**
   * Registers a stream to be ended when this member has no leader, so that its client moves to
   * another member.
   */
  void needsLeader(GrpcCall stream) {
    needLeader.add(stream);
  }

  /**
   * Ends the streams that require a leader if there has been none for too long. Must be called
   * every second.
   */
  public void sweep() {
    secondsWithoutLeader = hasLeader() ? 0 : secondsWithoutLeader + 1;
    if (secondsWithoutLeader >= SECONDS_WITHOUT_LEADER) {
      needLeader.forEach(GrpcCall::failWithoutLeader);
    }
  }

  Calls calls() {
    return calls;
  }

  CallCounters counters() {
    return counters;
  }

  Limits limits() {
    return limits;
  }

  TransferBudget requestBudget() {
    return requestBudget;
  }

  ResponseBudget responseBudget() {
    return responseBudget;
  }

  LongResponses longResponses() {
    return longResponses;
  }
}
