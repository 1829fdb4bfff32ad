package io.conclave.net.grpc;

import java.util.concurrent.CompletionStage;

/** Handles the calls of a v3 service, whether they arrive over gRPC or the JSON gateway. */
@FunctionalInterface
public interface Calls {
  /**
   * Handles a unary call. The stage always completes normally, with a reply. May be called on a
   * connection's event loop.
   */
  CompletionStage<Reply> handle(Rpc<?, ?> call, Message request, Credentials from);

  /**
   * Opens a {@linkplain Rpc#streams streaming} call. Called on the event loop of its connection.
   *
   * @param wakeUp to be run, from any thread, when the call has something to send after it had
   *     nothing
   */
  default StreamedCall open(Rpc<?, ?> call, Credentials from, Runnable wakeUp) {
    throw new IllegalArgumentException(call.path() + " is not a streaming call");
  }

  /** Reports a gRPC call that has failed before any of its requests was passed on. */
  default void onEndedEarly(String path, Credentials from, Status status) {}
}
