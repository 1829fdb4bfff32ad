package io.conclave.http.grpc;

import io.conclave.http.AnswerRoom;
import io.conclave.http.OtherProtocol;
import io.conclave.http.wire.TransferRoom;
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
 * Speaks gRPC over HTTP/2, and only that: whoever can speak HTTP/1.1 is to use it for everything
 * else.
 */
public final class GrpcServer implements OtherProtocol {
  /** Calls in progress, of all clients: each takes memory, whatever it does. */
  private static final int CALLS_MAX = 100_000;

  /** After which streams that need a leader end: etcd waits for three election timeouts. */
  private static final int SECONDS_WITHOUT_LEADER = 3;

  private final AtomicInteger inProgress = new AtomicInteger();
  private final Set<GrpcCall> needLeader = ConcurrentHashMap.newKeySet();
  private final BooleanSupplier hasLeader;
  private int secondsWithoutLeader;
  private final Calls calls;
  private final Limits limits;
  private final TransferRoom requests;
  private final AnswerRoom answers;
  private final LongResponses longResponses;
  private final ChannelGroup open = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);

  /**
   * @param requestBytesMax of a message
   * @param idleTimeout after which a silent client is asked whether it lives; after another one it
   *     counts as dead
   * @param stopGrace how long calls may take when the server stops
   */
  public record Limits(int requestBytesMax, Duration idleTimeout, Duration stopGrace) {}

  /**
   * @param requests where messages take room while they come
   * @param answers where they do until they are sent
   * @param hasLeader whether this member knows one
   */
  public GrpcServer(
      Calls calls,
      Limits limits,
      TransferRoom requests,
      AnswerRoom answers,
      LongResponses longResponses,
      BooleanSupplier hasLeader) {
    this.calls = calls;
    this.limits = limits;
    this.requests = requests;
    this.answers = answers;
    this.longResponses = longResponses;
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

  /** Clients are told to go before their connections are closed. */
  @Override
  public CompletionStage<Void> stop() {
    CompletableFuture<Void> closed = new CompletableFuture<>();
    open.close().addListener(all -> closed.complete(null));
    return closed;
  }

  /** False if there are too many; it {@linkplain #callEnds ends} all the same. */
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

  /** Its client goes to another member when this one is cut off. */
  void needsLeader(GrpcCall stream) {
    needLeader.add(stream);
  }

  /** To be called every second. */
  public void sweep() {
    secondsWithoutLeader = hasLeader() ? 0 : secondsWithoutLeader + 1;
    if (secondsWithoutLeader >= SECONDS_WITHOUT_LEADER) {
      needLeader.forEach(GrpcCall::losesLeader);
    }
  }

  Calls calls() {
    return calls;
  }

  Limits limits() {
    return limits;
  }

  TransferRoom requests() {
    return requests;
  }

  AnswerRoom answers() {
    return answers;
  }

  LongResponses longResponses() {
    return longResponses;
  }
}
