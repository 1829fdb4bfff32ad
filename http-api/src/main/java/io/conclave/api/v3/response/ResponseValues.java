package io.conclave.api.v3.response;

import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.net.grpc.LongReply;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.reading.ReadThreads.Pool;
import io.conclave.reading.ValueReads;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Loads the values of v3 responses that may be on disk, and turns an unreadable value into a
 * status. A short response is loaded at once and then sent like any other. A long one, or one that
 * finds no memory, is left to {@link LongResponses}, which loads its values as the client reads.
 */
public final class ResponseValues {
  private static final long AT_ONCE_BYTES_MAX = 2 << 20;

  /** A response with more bytes than this is a scan, and does not displace the cached values. */
  private static final long SHARED_BYTES_MAX = 128 << 10;

  private final LongResponses responses;

  public ResponseValues(LongResponses responses) {
    this.responses = responses;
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
    return new LoadingStream(call, wakeUp);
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
    // The readers of a large value share its memory if they get it in pieces.
    if (!isShort(message)
        || (!responses.isEncodedAtOnce(message) && !PreviousValues.areIn(message))) {
      return unloaded(done);
    }
    Message cached = message.withValuesOrNull(ValueReads.CACHED);
    long bytes = responses.sendBytes(message);
    boolean fits = true;
    if (reservation.isPresent()) {
      fits =
          responses.isEncodedAtOnce(message)
              ? reservation.get().ensureSendBytes(bytes)
              : reservation.get().tryGrow(message.storedBytes());
    } else if (message.storedBytes() > ResponseBudget.SMALL_BYTES) {
      reservation = responses.budget().tryReserve(bytes).map(held -> held.withSendBytes(bytes));
      fits = reservation.isPresent();
    }
    if (cached != null) { // cached values are readable, so previous values need no check
      return Reply.now(fits ? new Reply.Done(cached, reservation) : done);
    }
    return fits
        ? reply(message, ResponseValues::readResponse, Pool.VALUES, reservation)
        : unloaded(done);
  }

  private CompletionStage<Reply> unloaded(Reply.Done done) {
    return PreviousValues.areIn(done.message())
        ? reply(done.message(), PreviousValues::withoutUnreadable, Pool.SCAN, done.reservation())
        : Reply.now(done);
  }

  private CompletionStage<Reply> reply(
      Message response, UnaryOperator<Message> read, Pool pool, Optional<Reservation> reservation) {
    return CompletableFuture.supplyAsync(() -> read.apply(response), responses.threads().pool(pool))
        .handle((message, failure) -> {
          if (failure == null) {
            return new Reply.Done(message, reservation);
          }
          reservation.ifPresent(Reservation::release);
          return ValueReads.isReleased(failure)
              ? new Reply.Failed(responses.statusOf(failure, response))
              : failed(failure);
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

  /** Returns the reply for an unreadable value. Any other failure is a bug, and is thrown again. */
  private Reply.Failed failed(Throwable failure) {
    if (ValueReads.unreadable(failure).isEmpty()) {
      throw failure instanceof CompletionException same ? same : new CompletionException(failure);
    }
    return new Reply.Failed(responses.statusOf(failure));
  }

  private static boolean isShort(Message message) {
    return !message.hasLazyList() && message.storedBytes() <= AT_ONCE_BYTES_MAX;
  }

  private boolean hasLargeValue(Message message) {
    return message.storedBytes() > responses.sendBytes()
        && message.withValuesOrNull(
                value -> value.length() > responses.sendBytes() ? null : Bytes.EMPTY)
            == null;
  }

  private static Message read(Message message) {
    return message.withValuesOrNull(
        message.storedBytes() <= SHARED_BYTES_MAX ? ValueReads.SHARED : ValueReads.UNCACHED);
  }

  private record Load(CompletableFuture<Message> result, Reservation reservation) {}

  /**
   * While one response is loaded, the call has no other, so their order is kept. The values go
   * through the cache, because other watches usually need the same ones.
   */
  private final class LoadingStream extends StreamedCall.Filter {
    private final Runnable wakeUp;

    /** A response, without its values, that {@link #call} can no longer take back. */
    private Optional<Message> held = Optional.empty();

    /** Whether the connection has {@link #held}, which it may still take back. */
    private boolean taken;

    private Load loadOrNull;
    private Optional<Status> failure = Optional.empty();

    LoadingStream(StreamedCall call, Runnable wakeUp) {
      super(call);
      this.wakeUp = wakeUp;
    }

    @Override
    public Optional<Message> next() {
      if (failure.isPresent() || (loadOrNull != null && !loadOrNull.result.isDone())) {
        return Optional.empty();
      }
      if (taken) {
        held = Optional.empty();
      }
      taken = held.isPresent();
      if (loadOrNull != null) {
        return endLoad();
      }
      Optional<Message> next = taken ? held : call.next();
      return next.isPresent()
              && next.get().isLazy()
              && isShort(next.get())
              && !hasLargeValue(next.get())
          ? load(next.get())
          : next;
    }

    private Optional<Message> load(Message message) {
      Message cached = message.withValuesOrNull(ValueReads.CACHED);
      if (cached != null) {
        return Optional.of(cached);
      }
      Optional<Reservation> reservation = responses.budget().tryReserve(message.storedBytes());
      if (reservation.isEmpty()) {
        return Optional.of(message); // it is sent in pieces, and waits for memory there
      }
      held = Optional.of(message);
      taken = false;
      CompletableFuture<Message> result = new CompletableFuture<>();
      loadOrNull = new Load(result, reservation.get());
      result.whenComplete((loaded, failure) -> {
        if (!result.isCancelled()) {
          wakeUp.run();
        }
      });
      result.completeAsync(
          () -> message.withValuesOrNull(ValueReads.SHARED), responses.threads().pool(Pool.VALUES));
      return Optional.empty();
    }

    /** The transport reserves the memory of the response from here on. */
    private Optional<Message> endLoad() {
      CompletableFuture<Message> result = loadOrNull.result;
      loadOrNull.reservation.release();
      loadOrNull = null;
      if (!result.isCompletedExceptionally()) {
        return Optional.of(result.join());
      }
      if (!ValueReads.isReleased(result.exceptionNow()) || !call.discardAsCompacted(held.get())) {
        failure = Optional.of(failed(result.exceptionNow()).status());
      }
      return next();
    }

    @Override
    public boolean isLoading() {
      return loadOrNull != null;
    }

    @Override
    public void takeBack() {
      if (!taken) {
        call.takeBack();
      }
      taken = false;
    }

    @Override
    public Optional<Status> end() {
      return held.isPresent() ? failure : call.end();
    }

    @Override
    public void close() {
      if (loadOrNull != null) {
        loadOrNull.result.cancel(false);
        loadOrNull.reservation.release();
        loadOrNull = null;
      }
      call.close();
    }
  }
}
