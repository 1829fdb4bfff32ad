package io.conclave.api.v3.response;

import io.conclave.keyspace.command.KeyResult;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.http.ReadMemory;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.net.wire.Waiter;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Reserves the memory that responses need until they are sent. */
public final class ResultMemory {
  private final LongResponses responses;
  private final ResponseBudget budget;

  public ResultMemory(LongResponses responses) {
    this.responses = responses;
    this.budget = responses.budget();
  }

  /** Runs the attempts of a read; see {@link ResponseBudget#read}. */
  public CompletionStage<Reply> read(
      Waiter waiter, ReadMemory.Attempt<Reply> first, ReadMemory.Attempt<Reply> again) {
    return budget.read(waiter, first, again, ResultMemory::refusal);
  }

  /**
   * Returns the reply to a read, with the memory for sending it in the cheapest way.
   *
   * @param lazyBytes the heap that the lazy parts of the result need while they are sent
   */
  public Reply afterRead(
      ReadMemory memory, KeyResult result, Message message, LongSupplier lazyBytes) {
    if (result.bytes() <= ResponseBudget.SMALL_BYTES) {
      return Reply.of(message);
    }
    long sendBytes = responses.sendBytes(message);
    long bytes =
        result.copiedBytes() + sendBytes + (message.hasLazyList() ? lazyBytes.getAsLong() : 0);
    return new Reply.Done(message, Optional.of(memory.take(bytes).withSendBytes(sendBytes)));
  }

  /**
   * Starts a write once the memory for its response is reserved. A write that is applied must not
   * be refused afterwards, because clients would repeat it.
   *
   * @param resultBytes the heap that the result may take; 0 if it is always small
   */
  public CompletionStage<Reply> beforeWrite(
      Waiter waiter,
      long resultBytes,
      Function<Optional<Reservation>, CompletionStage<Reply>> write) {
    if (resultBytes == 0) {
      return write.apply(Optional.empty());
    }
    long bytes = resultBytes + LongResponses.SEND_BYTES_MIN;
    if (!budget.canEverFit(bytes)) {
      return refuse(bytes);
    }
    return budget
        .awaitForWrite(bytes, waiter)
        .thenCompose(
            granted -> granted.isEmpty() ? refuse(bytes) : whileWriting(granted.get(), write));
  }

  /** Starts a write that has the memory for its response, and releases that if the write fails. */
  public CompletionStage<Reply> whileWriting(
      Reservation memory, Function<Optional<Reservation>, CompletionStage<Reply>> write) {
    return CompletableFuture.completedFuture(
            Optional.of(memory.withSendBytes(LongResponses.SEND_BYTES_MIN)))
        .thenCompose(write)
        .whenComplete((reply, bug) -> {
          if (!(reply instanceof Reply.Done)) {
            memory.release();
          }
        });
  }

  private CompletionStage<Reply> refuse(long bytes) {
    budget.countRefusal();
    return Reply.now(refusal(budget.refusalMessage(bytes)));
  }

  /**
   * Builds a response that takes {@code heapBytes}. If they are not available, the transport queues
   * it like any read without a reservation.
   */
  public static Reply reply(ResponseBudget budget, long heapBytes, Supplier<Message> response) {
    long bytes = heapBytes + LongResponses.SEND_BYTES_MIN;
    Optional<Reservation> reservation =
        budget.tryReserve(bytes).map(held -> held.withSendBytes(LongResponses.SEND_BYTES_MIN));
    try {
      return budget.canEverFit(bytes)
          ? new Reply.Done(response.get(), reservation)
          : refusal(budget.refusalMessage(bytes));
    } catch (RuntimeException failed) {
      reservation.ifPresent(Reservation::release);
      throw failed;
    }
  }

  private static Reply refusal(String why) {
    return EtcdError.EXHAUSTED.reply(why);
  }
}
