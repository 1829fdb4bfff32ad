package io.conclave.net.grpc;

import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.watch.range.ResumePoint;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The server side of a streaming call. Responses are pulled, not queued: the connection requests
 * the next message when the client has read the earlier ones. Used only on the connection's event
 * loop.
 */
public interface StreamedCall {
  /** Handles the next request message of the client. */
  void receive(Message request);

  /** Returns why the latest request was refused, in a call that takes many requests. */
  default Optional<Status> refusal() {
    return Optional.empty();
  }

  /** Signals that the client has finished sending. It still reads responses. */
  default void clientEnds() {}

  /**
   * Completes when the call has accepted or refused its request. The JSON gateway waits for this
   * before it chooses the HTTP status. A call that completes it later must be thread-safe.
   */
  default CompletionStage<Void> decided() {
    return CompletableFuture.completedFuture(null);
  }

  /** Whether the responses are parts of one result, so that an early end must be an error. */
  default boolean isFinite() {
    return false;
  }

  /** Whether {@link #next} is empty only because the values of a response are being read. */
  default boolean isLoading() {
    return false;
  }

  /** Returns the pinned reservation that covers the responses, unless each needs its own. */
  default Optional<Reservation> memory() {
    return Optional.empty();
  }

  /**
   * Returns the next response, or empty if there is none now. The call then runs its wake-up
   * callback when there is one.
   */
  Optional<Message> next();

  /**
   * Undoes the last {@link #next}, whose message could not be sent and will be returned again.
   * Called immediately, so that a large message is not retained in the meantime.
   */
  void takeBack();

  /**
   * Reports that the last response is not sent, because one of its values was compacted away.
   *
   * @return whether the call can continue without it
   */
  default boolean discardAsCompacted(Message response) {
    return false;
  }

  /**
   * Returns the final status, or empty if the call continues. Called when {@link #next} returns
   * empty.
   */
  Optional<Status> end();

  /**
   * Makes the call end after its remaining responses, if its client would resume it exactly at
   * another member. The call then gets no further request.
   *
   * @return whether the call will end
   */
  default boolean handBack(ResumePoint.Client client) {
    return false;
  }

  /** Releases the call's resources. No further messages are requested. */
  void close();

  /** A call that changes or observes the responses of another one. */
  abstract class Filter implements StreamedCall {
    protected final StreamedCall call;

    protected Filter(StreamedCall call) {
      this.call = call;
    }

    @Override
    public void receive(Message request) {
      call.receive(request);
    }

    @Override
    public Optional<Status> refusal() {
      return call.refusal();
    }

    @Override
    public void clientEnds() {
      call.clientEnds();
    }

    @Override
    public CompletionStage<Void> decided() {
      return call.decided();
    }

    @Override
    public boolean isFinite() {
      return call.isFinite();
    }

    @Override
    public boolean isLoading() {
      return call.isLoading();
    }

    @Override
    public Optional<Reservation> memory() {
      return call.memory();
    }

    @Override
    public void takeBack() {
      call.takeBack();
    }

    @Override
    public boolean handBack(ResumePoint.Client client) {
      return call.handBack(client);
    }

    @Override
    public boolean discardAsCompacted(Message response) {
      return call.discardAsCompacted(response);
    }
  }

  /** Returns a call that fails immediately with the given status. */
  static StreamedCall failed(Status status) {
    return new StreamedCall() {
      @Override
      public void receive(Message request) {}

      @Override
      public Optional<Status> refusal() {
        return Optional.of(status);
      }

      @Override
      public Optional<Message> next() {
        return Optional.empty();
      }

      @Override
      public void takeBack() {}

      @Override
      public Optional<Status> end() {
        return Optional.of(status);
      }

      @Override
      public void close() {}
    };
  }
}
