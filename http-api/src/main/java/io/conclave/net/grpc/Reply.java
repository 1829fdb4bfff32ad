package io.conclave.net.grpc;

import io.conclave.net.http.ResponseBudget;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The outcome of a unary call: a response message or an error status. */
public sealed interface Reply {
  /**
   * A successful reply.
   *
   * @param reservation the reservation for the message plus {@link LongResponses#SEND_BYTES_MIN},
   *     if it needs one; released when the message is sent
   */
  record Done(Message message, Optional<ResponseBudget.Reservation> reservation) implements Reply {
    void release() {
      reservation.ifPresent(ResponseBudget.Reservation::release);
    }
  }

  record Failed(Status status) implements Reply {}

  static Reply of(Message message) {
    return new Done(message, Optional.empty());
  }

  static Reply failed(Status.Code code, String message) {
    return new Failed(new Status(code, message));
  }

  static CompletionStage<Reply> now(Reply reply) {
    return CompletableFuture.completedFuture(reply);
  }
}
