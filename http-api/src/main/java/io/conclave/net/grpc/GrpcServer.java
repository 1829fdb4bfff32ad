package io.conclave.net.grpc;

import io.conclave.net.clients.Client;
import io.conclave.net.clients.SharedLimit;
import io.conclave.net.http.OtherProtocol;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.Http2ServerConnection;
import io.conclave.net.wire.Http2Setup;
import io.conclave.net.wire.TransferBudget;
import io.netty.channel.Channel;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;

/** Serves gRPC on HTTP/2 connections, and holds the limits and budgets that they share. */
public final class GrpcServer implements OtherProtocol {
  /** Maximum number of calls in progress, over all clients. Even an idle call uses memory. */
  public static final int CALLS_MAX = 100_000;

  /**
   * The short calls that even the largest holder may have beyond the limit. Probes and other
   * programs may share its address.
   */
  private static final int SHORT_CALLS_ALLOWANCE = 100;

  /**
   * Time without a leader after which streams that require one are ended. etcd waits for three
   * election timeouts.
   */
  private static final int SECONDS_WITHOUT_LEADER = 3;

  private final SharedLimit inProgress;
  private final Set<GrpcCall> needLeader = ConcurrentHashMap.newKeySet();
  private final BooleanSupplier hasLeader;
  private final ClientMoves moves;
  private int secondsWithoutLeader;
  private final Calls calls;
  private final Limits limits;
  private final TransferBudget requestBudget;
  private final LongResponses longResponses;
  private final CallCounters counters;

  /**
   * The limits of a gRPC server.
   *
   * @param requestBytesMax maximum size of a request message
   * @param valuesMax maximum number of values in it
   * @param parsed the budget for large parsed requests, until they are answered
   */
  public record Limits(int requestBytesMax, long valuesMax, Semaphore parsed) {
    public Limits(int requestBytesMax, long valuesMax) {
      this(requestBytesMax, valuesMax, ReadLimits.newBudget());
    }

    /** Returns the limits for one request, which the caller must release. */
    public ReadLimits forRequest() {
      return new ReadLimits(valuesMax, parsed);
    }
  }

  /**
   * @param requestBudget the budget for request messages while they are received
   * @param hasLeader whether this member knows a leader
   */
  public GrpcServer(
      Calls calls,
      SharedLimit inProgress,
      Limits limits,
      TransferBudget requestBudget,
      LongResponses longResponses,
      CallCounters counters,
      BooleanSupplier hasLeader,
      ClientMoves moves) {
    this.moves = moves;
    this.calls = calls;
    this.inProgress = inProgress;
    this.limits = limits;
    this.requestBudget = requestBudget;
    this.longResponses = longResponses;
    this.counters = counters;
    this.hasLeader = hasLeader;
  }

  @Override
  public void accept(Channel channel, Http2Setup setup) {
    Http2ServerConnection.serve(channel, setup, codec -> new GrpcConnection(this, setup, codec));
  }

  /** Counts a new call, or returns false if its client must not have another one. */
  boolean callBegins(Client sender, Rpc<?, ?> method) {
    return inProgress.take(sender, 1, CallTraits.waits(method) ? 0 : SHORT_CALLS_ALLOWANCE);
  }

  void callEnds(GrpcCall call, Client sender) {
    inProgress.release(sender, 1);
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
    moves.sweep();
    secondsWithoutLeader = hasLeader() ? 0 : secondsWithoutLeader + 1;
    if (hasLostLeader()) {
      needLeader.forEach(GrpcCall::failWithoutLeader);
    }
  }

  /** Whether the latest {@link #sweep} found that there has been no leader for too long. */
  public boolean hasLostLeader() {
    return secondsWithoutLeader >= SECONDS_WITHOUT_LEADER;
  }

  ClientMoves moves() {
    return moves;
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
    return longResponses.budget();
  }

  LongResponses longResponses() {
    return longResponses;
  }
}
