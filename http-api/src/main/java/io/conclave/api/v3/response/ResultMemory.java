package io.conclave.api.v3.response;

import io.conclave.keyspace.command.KeyResult;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.TransferBudget.Reservation;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Reserves the memory that responses need until they are sent. */
public final class ResultMemory {
  private final ResponseBudget budget;

  public ResultMemory(ResponseBudget budget) {
    this.budget = budget;
  }

  /**
   * Returns the reply to a read, or a refusal if its memory is not available.
   *
   * @param lazyBytes the heap that the lazy parts of the result need while they are sent
   */
  public Reply afterRead(KeyResult result, Message message, LongSupplier lazyBytes) {
    if (result.bytes() <= ResponseBudget.SMALL_BYTES) {
      return Reply.of(message);
    }
    long bytes =
        result.copiedBytes()
            + LongResponses.SEND_BYTES_MIN
            + (message.hasLazyList() ? lazyBytes.getAsLong() : 0);
    Optional<Reservation> reservation = budget.reserve(bytes);
    return reservation.isPresent() ? new Reply.Done(message, reservation) : overBudget(bytes);
  }

  /**
   * Starts a write once the memory for its response is reserved. A write that is applied must not
   * be refused afterwards, because clients would repeat it.
   *
   * @param resultBytes the heap that the result may take; 0 if it is always small
   */
  public CompletionStage<Reply> beforeWrite(
      long resultBytes, Function<Optional<Reservation>, CompletionStage<Reply>> write) {
    if (resultBytes == 0) {
      return write.apply(Optional.empty());
    }
    long bytes = resultBytes + LongResponses.SEND_BYTES_MIN;
    Optional<Reservation> reservation = budget.reserve(bytes);
    if (reservation.isEmpty()) {
      return Reply.now(overBudget(bytes));
    }
    return write
        .apply(reservation)
        .whenComplete(
            (reply, bug) -> {
              if (!(reply instanceof Reply.Done)) {
                reservation.get().release();
              }
            });
  }

  /** Builds a response that takes {@code heapBytes}, or refuses it without waiting for memory. */
  public static Reply reply(ResponseBudget budget, long heapBytes, Supplier<Message> response) {
    long bytes = heapBytes + LongResponses.SEND_BYTES_MIN;
    Optional<Reservation> reservation = budget.reserve(bytes);
    try {
      return reservation.isPresent()
          ? new Reply.Done(response.get(), reservation)
          : EtcdError.EXHAUSTED.reply(budget.refusalMessage(bytes));
    } catch (RuntimeException failed) {
      reservation.ifPresent(Reservation::release);
      throw failed;
    }
  }

  private Reply overBudget(long bytes) {
    return budget.canEverFit(bytes)
        ? new Reply.OverBudget(bytes)
        : EtcdError.EXHAUSTED.reply(budget.refusalMessage(bytes));
  }
}
