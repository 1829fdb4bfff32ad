package io.conclave.api.v3.response;

import io.conclave.base.UnreadableValue;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LongReply;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.reading.ReadThreads;
import io.conclave.reading.ReadThreads.Pool;
import io.conclave.reading.ValueReads;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Loads the values of v3 responses that may be on disk, and turns an unreadable value into a
 * status. A short response is loaded at once and then sent like any other. A long one, or one that
 * finds no memory, is left to {@link LongResponses}, which loads its values as the client reads.
 */
public final class ResponseValues {
  private static final long AT_ONCE_BYTES_MAX = 2 << 20;

  /** A response with more bytes than this is a scan, and does not displace the cached values. */
  private static final long SHARED_BYTES_MAX = 64 << 10;

  private final ReadThreads threads;
  private final ResponseBudget budget;
  private final Supplier<KeySpace> newest;

  public ResponseValues(ResponseBudget budget, Supplier<KeySpace> newest, ReadThreads threads) {
    this.threads = threads;
    this.budget = budget;
    this.newest = newest;
  }

  /** Returns the reply to a unary call, with its values loaded if it is short. */
  public CompletionStage<Reply> loaded(CompletionStage<Reply> reply) {
    if (reply instanceof LongReply) {
      return reply; // it has no values, and its transport must be able to cancel it
    }

    return reply instanceof CompletableFuture<Reply> done
            && done.state() == CompletableFuture.State.SUCCESS
            && !isLazy(done.resultNow())
        ? reply
        : reply.handle(this::loaded).thenCompose(Function.identity());
  }

  /** Returns a streaming call whose responses have their values loaded if they are short. */
  public StreamedCall loaded(StreamedCall call, Runnable wakeUp) {
    return new LoadingStream(call, this, wakeUp, threads);
  }

  private static boolean isLazy(Reply reply) {
    return reply instanceof Reply.Done done && done.message().isLazy();
  }

  private CompletionStage<Reply> loaded(Reply replyOrNull, Throwable failure) {
    if (replyOrNull == null) {
      return Reply.now(failed(failure));
    }
    if (!isLazy(replyOrNull)) {
      return Reply.now(replyOrNull);
    }
    Reply.Done done = (Reply.Done) replyOrNull;
    Message message = done.message();
    Optional<Reservation> reservation = done.reservation();
    if (!isShort(message)) {
      return unloaded(done);
    }
    Message cached = message.withValuesOrNull(ValueReads.CACHED);
    boolean fits = true;
    if (reservation.isPresent()) {
      fits =
          cached != null && cached.encodedBytes() <= LongResponses.SEND_BYTES_MIN
              || reservation.get().tryGrow(message.storedBytes());
    } else if (message.storedBytes() > ResponseBudget.SMALL_BYTES) {
      reservation = budget.tryReserve(message.storedBytes() + LongResponses.SEND_BYTES_MIN);
      fits = reservation.isPresent();
    }
    if (cached != null) { // cached values are readable, so previous values need no check
      return Reply.now(fits ? new Reply.Done(cached, reservation) : done);
    }
    return fits
        ? reply(() -> readResponse(message), threads.pool(Pool.VALUES), reservation)
        : unloaded(done);
  }

  private CompletionStage<Reply> unloaded(Reply.Done done) {
    return PreviousValues.areIn(done.message())
        ? reply(
            () -> PreviousValues.withoutUnreadable(done.message()),
            threads.pool(Pool.SCAN),
            done.reservation())
        : Reply.now(done);
  }

  private CompletionStage<Reply> reply(
      Supplier<Message> read, Executor pool, Optional<Reservation> reservation) {
    return CompletableFuture.supplyAsync(read, pool)
        .handle(
            (message, failure) -> {
              if (failure == null) {
                return new Reply.Done(message, reservation);
              }
              reservation.ifPresent(Reservation::release);
              return failed(failure);
            });
  }

  private static Message readResponse(Message response) {
    try {
      return read(response);
    } catch (UnreadableValue unreadable) {
      if (!PreviousValues.areIn(response)) {
        throw unreadable;
      }
      return read(PreviousValues.withoutUnreadable(response));
    }
  }

  private Reply failed(Throwable failure) {
    return new Reply.Failed(
        status(failure)
            .orElseThrow(
                () ->
                    failure instanceof CompletionException wrapped
                        ? wrapped
                        : new CompletionException(failure)));
  }

  /** Returns the status for a failure, if an unreadable value caused it. */
  public Optional<Status> status(Throwable failure) {
    return ValueReads.unreadable(failure).map(value -> EtcdError.of(value, newest.get()));
  }

  Optional<Reservation> reserve(Message message) {
    return budget.tryReserve(message.storedBytes());
  }

  static boolean isShort(Message message) {
    return !message.hasLazyList() && message.storedBytes() <= AT_ONCE_BYTES_MAX;
  }

  private static Message read(Message message) {
    return message.withValuesOrNull(
        message.storedBytes() <= SHARED_BYTES_MAX ? ValueReads.SHARED : ValueReads.UNCACHED);
  }
}
