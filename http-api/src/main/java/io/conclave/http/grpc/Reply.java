package io.conclave.http.grpc;

import io.conclave.http.AnswerRoom;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** What becomes of a call. */
public sealed interface Reply {
  /**
   * @param place reserved for the message and {@link LongResponses#SEND_BYTES_MIN} more; released
   *     when the message is sent
   */
  record Done(Message message, Optional<AnswerRoom.Place> place) implements Reply {
    void leave() {
      place.ifPresent(AnswerRoom.Place::leave);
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
