package io.conclave.api.v3.response;

import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.reading.ReadThreads;
import io.conclave.reading.ReadThreads.Pool;
import io.conclave.reading.ValueReads;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A streaming call whose short responses have their values loaded before they are sent. While one
 * is loaded, the call has no other response, so their order is kept. The values go through the
 * cache, because other watches usually need the same ones.
 */
final class LoadingStream extends StreamedCall.Filter {
  private final ReadThreads threads;
  private final ResponseValues values;
  private final Runnable wakeUp;

  /** A response that is not sent yet and that {@link #call} can no longer take back; or null. */
  private Message pendingOrNull;

  /** The pending response that {@link #next} returned last, without its values; or null. */
  private Message returnedOrNull;

  /** The running load of the pending response, or null. */
  private Load loadOrNull;

  private Optional<Status> failure = Optional.empty();

  private record Load(CompletableFuture<Message> result, Reservation reservation) {}

  LoadingStream(StreamedCall call, ResponseValues values, Runnable wakeUp, ReadThreads threads) {
    super(call);
    this.threads = threads;
    this.values = values;
    this.wakeUp = wakeUp;
  }

  @Override
  public Optional<Message> next() {
    returnedOrNull = null;
    if (failure.isPresent() || loadOrNull != null && !loadOrNull.result.isDone()) {
      return Optional.empty();
    }
    if (loadOrNull != null) {
      return endLoad();
    }
    Optional<Message> next = pendingOrNull != null ? Optional.of(takePending()) : call.next();
    if (next.isEmpty() || !next.get().isLazy() || !ResponseValues.isShort(next.get())) {
      return next;
    }
    Message message = next.get();
    Message cached = message.withValuesOrNull(ValueReads.CACHED);
    if (cached != null) {
      return Optional.of(cached);
    }
    Optional<Reservation> reservation = values.reserve(message);
    if (reservation.isEmpty()) {
      return next; // it is sent in pieces, and waits for memory there
    }
    pendingOrNull = message;
    CompletableFuture<Message> result = new CompletableFuture<>();
    loadOrNull = new Load(result, reservation.get());
    result.whenComplete(
        (loaded, failure) -> {
          if (!result.isCancelled()) {
            wakeUp.run();
          }
        });
    result.completeAsync(
        () -> message.withValuesOrNull(ValueReads.SHARED), threads.pool(Pool.VALUES));
    return Optional.empty();
  }

  private Message takePending() {
    returnedOrNull = pendingOrNull;
    pendingOrNull = null;
    return returnedOrNull;
  }

  /** The transport reserves the memory of the response from here on. */
  private Optional<Message> endLoad() {
    CompletableFuture<Message> result = loadOrNull.result;
    loadOrNull.reservation.release();
    loadOrNull = null;
    Message response = takePending();
    if (result.isCompletedExceptionally()
        && ValueReads.isReleased(result.exceptionNow())
        && call.discardAsCompacted(response)) {
      return next();
    }
    failure = result.isCompletedExceptionally() ? values.status(result.exceptionNow()) : failure;
    return failure.isPresent() ? Optional.empty() : Optional.of(result.join());
  }

  @Override
  public void takeBack() {
    if (returnedOrNull != null) {
      pendingOrNull = returnedOrNull;
    } else {
      call.takeBack();
    }
  }

  @Override
  public Optional<Status> end() {
    return failure.isPresent() || pendingOrNull != null ? failure : call.end();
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
