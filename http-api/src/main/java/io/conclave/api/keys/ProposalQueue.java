package io.conclave.api.keys;

import io.conclave.member.MemberAccess;
import io.conclave.member.MemberReply;
import io.conclave.net.wire.TransferBudget;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.Sizes;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/**
 * Passes commands to the member in turn. Raft has only a few megabytes of long ones at a time, so a
 * burst of them neither times out nor makes short commands fail. While several clients write, each
 * has only a few commands there, so a flood waits here and not ahead of the others in the log. The
 * time in the queue counts against a write's timeout only while no write succeeds. Thread-safe.
 */
final class ProposalQueue {
  private static final int SHORT_BYTES = 1 << 10;
  private static final int SHARE_DIVISOR = 4;

  /** More would not raise the rate, but only delay the commands behind them. */
  private static final int SHARE_BYTES_MAX = 4 << 20;

  /** The short commands of one of several clients. An API server of Kubernetes sends up to 200. */
  private static final int SHARED_COMMANDS = 256;

  /** A lone client leaves a part of the member's limits to the next one, unless they are tiny. */
  private static final int ALONE_COMMANDS_MIN = 4096;

  /** A client counts as writing for this long after a write. */
  private static final long CONTENTION_NANOS = Duration.ofSeconds(10).toNanos();

  private final Kind shortCommands;
  private final Kind longCommands;
  private final long timeoutNanos;
  private final LongSupplier nanoTime;
  private volatile Writer latest;

  /** The latest client that has written, and the end of the time in which another one counts. */
  private record Writer(String client, long wroteNanos, long contendedUntil) {}

  private static final class Kind {
    final WriteTurns turns;
    volatile long succeededNanos;

    Kind(WriteTurns turns, long nanos) {
      this.turns = turns;
      this.succeededNanos = nanos;
    }
  }

  ProposalQueue(MemberAccess.Limits limits, Duration timeout, LongSupplier nanoTime) {
    this.timeoutNanos = timeout.toNanos();
    this.nanoTime = nanoTime;
    long now = nanoTime.getAsLong();
    this.latest = new Writer("", now - CONTENTION_NANOS, now);
    long commands = limits.proposalsMax();
    long share = Math.min(limits.proposalBytesMax() / SHARE_DIVISOR, SHARE_BYTES_MAX);
    long alone =
        Math.min(
            commands - commands / 8 - share / SHORT_BYTES,
            limits.proposalBytesMax() / 2 / SHORT_BYTES);
    this.shortCommands =
        kind(
            new WriteTurns.Limits(
                Long.MAX_VALUE,
                Math.max(ALONE_COMMANDS_MIN, alone),
                SHARED_COMMANDS,
                commands * SHORT_BYTES));
    // The queue holds more than the default budget for bodies admits.
    long heldBytes = Math.max(limits.proposalBytesMax(), Sizes.VALUE_MAX) / 4 * 5;
    this.longCommands = kind(new WriteTurns.Limits(share, share, share / SHARE_DIVISOR, heldBytes));
  }

  private Kind kind(WriteTurns.Limits limits) {
    BooleanSupplier isContended = () -> nanoTime.getAsLong() - latest.contendedUntil() < 0;
    return new Kind(
        new WriteTurns(limits, isContended, Thread::startVirtualThread), nanoTime.getAsLong());
  }

  /**
   * Proposes a command of {@code bytes} when it is its turn.
   *
   * @param client see {@link io.conclave.net.clients.ClientId#tenant}
   * @param expansionBytes the heap that it takes beyond its length once it is applied
   * @param propose gets the deadline, and must not block
   * @param refusal builds the reply for a command that was not proposed
   */
  <T> CompletionStage<MemberReply<T>> inTurn(
      String client,
      int bytes,
      long expansionBytes,
      BooleanSupplier clientHasGone,
      LongFunction<CompletionStage<MemberReply<T>>> propose,
      Function<Failure, MemberReply<T>> refusal) {
    long arrivedNanos = nanoTime.getAsLong();
    noteWrite(client, arrivedNanos);
    var write = new Write<>(client, arrivedNanos, clientHasGone, refusal);
    long weight = bytes + expansionBytes;
    if (weight <= SHORT_BYTES) {
      return inTurn(shortCommands, write, 1, SHORT_BYTES, propose);
    }
    long heldBytes = Math.max(bytes, SHORT_BYTES);
    if (!shortCommands.turns.hasWaiting(client)) {
      return inTurn(longCommands, write, weight, heldBytes, propose);
    }
    // It must not pass the client's short commands, so it waits behind them first.
    return inTurn(
        shortCommands,
        write,
        0,
        Math.min(heldBytes, TransferBudget.OWN_BYTES), // a longer request has memory of a budget
        deadline ->
            inTurn(
                longCommands,
                write.arrivedAt(deadline - timeoutNanos),
                weight,
                heldBytes,
                propose));
  }

  private record Write<T>(
      String client,
      long arrivedNanos,
      BooleanSupplier clientHasGone,
      Function<Failure, MemberReply<T>> refusal) {
    Write<T> arrivedAt(long nanos) {
      return new Write<>(client, nanos, clientHasGone, refusal);
    }

    CompletionStage<MemberReply<T>> refused(Failure why) {
      return CompletableFuture.completedFuture(refusal.apply(why));
    }
  }

  private <T> CompletionStage<MemberReply<T>> inTurn(
      Kind kind,
      Write<T> write,
      long weight,
      long heldBytes,
      LongFunction<CompletionStage<MemberReply<T>>> propose) {
    var started = new CompletableFuture<Boolean>();
    var turn = new WriteTurns.Turn(write.client(), weight, heldBytes, () -> started.complete(true));
    // The steps are attached first, so that they run while the write has its turn.
    CompletionStage<MemberReply<T>> reply =
        started
            .thenCompose(hasWaited -> {
              long arrived = write.arrivedNanos();
              long deadlineNanos =
                  arrived + Math.max(0, kind.succeededNanos - arrived) + timeoutNanos;
              boolean isPointless =
                  hasWaited
                      && (write.clientHasGone().getAsBoolean()
                          || nanoTime.getAsLong() - deadlineNanos >= 0);
              return isPointless
                  ? write.refused(new Failure.NotTaken(false, false))
                  : propose.apply(deadlineNanos);
            })
            .whenComplete((given, bug) -> {
              if (given instanceof MemberReply.Done) {
                kind.succeededNanos = nanoTime.getAsLong();
              }
              kind.turns.finish(turn);
            });
    return switch (kind.turns.add(turn)) {
      case RUNS -> {
        started.complete(false);
        yield reply;
      }
      case WAITS -> reply;
      case REFUSED -> write.refused(new Failure.Busy());
    };
  }

  private synchronized void noteWrite(String client, long nanos) {
    Writer before = latest;
    boolean isSame = before.client().equals(client);
    latest =
        new Writer(
            client,
            nanos,
            isSame ? before.contendedUntil() : before.wroteNanos() + CONTENTION_NANOS);
  }
}
