package io.conclave.api.v3;

import io.conclave.json.JsonBytes;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.MessageJsonWriter;
import io.conclave.net.grpc.PiecewiseBody;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.StreamedBody;
import io.conclave.net.wire.TransferBudget.Reservation;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.util.ByteString;

/** The HTTP body of a streaming call on the JSON gateway: one line of JSON for each response. */
final class GatewayStream implements StreamedBody {
  private static final String BEFORE = "{\"result\":";
  private static final String AFTER = "}\n";

  private final ResponseBudget budget;
  private final LongResponses longResponses;
  private final Consumer<GatewayStream> closed;
  private StreamedCall call;

  /** The reservation for the line that is being sent. */
  private Optional<Reservation> reservation = Optional.empty();

  /** The line that is being sent in pieces. */
  private Optional<PiecewiseBody> longLine = Optional.empty();

  /** The wait for the memory of the next line; otherwise a completed future. */
  private CompletableFuture<Void> awaitedMemory = CompletableFuture.completedFuture(null);

  private Optional<Status> end = Optional.empty();

  /** Notifies the connection that there is more to send. Does nothing until sending has begun. */
  private volatile Runnable wakeUp = () -> {};

  private volatile boolean stopped;

  /**
   * @param closed called when the stream is closed
   */
  GatewayStream(
      ResponseBudget budget, LongResponses longResponses, Consumer<GatewayStream> closed) {
    this.longResponses = longResponses;
    this.budget = budget;
    this.closed = closed;
  }

  /**
   * Attaches the call whose responses this stream sends.
   *
   * @param begun a call that has already received the client's requests
   * @return the call's status, if it failed before its first response
   */
  Optional<Status> attach(StreamedCall begun) {
    call = begun;
    if (call.next().isPresent()) {
      call.takeBack();
      return Optional.empty();
    }
    return call.end().filter(GatewayStream::isFailure);
  }

  private static boolean isFailure(Status status) {
    return status.code() != Status.Code.OK;
  }

  /** Signals that there is something to send. May be called from any thread. */
  void wakeUp() {
    wakeUp.run();
  }

  /**
   * Ends the stream, so that the client retries at another member. May be called from any thread.
   */
  void stop() {
    stopped = true;
    wakeUp.run();
  }

  @Override
  public long length() {
    return -1;
  }

  @Override
  public void begin(Runnable toSendMore) {
    wakeUp = toSendMore;
  }

  @Override
  public Optional<ByteBuffer> next() {
    Optional<Status> failure =
        longLine.filter(line -> !line.hasBegun()).flatMap(PiecewiseBody::failure);
    if (failure.isPresent()) {
      releaseLine();
      end = failure;
      return end.map(GatewayStream::error);
    }
    if (longLine.isPresent() && longLine.get().state() != State.WHOLE) {
      return stopped ? Optional.empty() : longLine.get().next();
    }
    releaseLine();
    if (stopped || end.isPresent()) {
      return Optional.empty();
    }
    Optional<Message> message = call.next();
    if (message.isEmpty()) {
      end = call.end();
      return end.filter(GatewayStream::isFailure).map(GatewayStream::error);
    }
    if (message.get().isLazy()) {
      var encoding = MessageJsonWriter.between(BEFORE, AFTER);
      longLine = longResponses.open(message.get(), Optional.empty(), encoding);
      longLine.ifPresentOrElse(
          line -> line.begin(this::wakeUp), () -> waitForBudget(LongResponses.SEND_BYTES_MIN));
      return Optional.empty();
    }
    JsonBytes json = new JsonBytes(256).raw(BEFORE);
    MessageJsonWriter.write(json, message.get());
    ByteString line = json.raw(AFTER).toByteString();
    if (line.length() > ResponseBudget.SMALL_BYTES) {
      reservation = budget.reserve(line.length());
      if (reservation.isEmpty() && !budget.canEverFit(line.length())) {
        end = Optional.of(EtcdError.EXHAUSTED_PLAIN.status(budget.refusalMessage(line.length())));
        return end.map(GatewayStream::error);
      }
      if (reservation.isEmpty()) {
        waitForBudget(line.length());
        return Optional.empty();
      }
    }
    return Optional.of(line.asByteBuffer());
  }

  private void waitForBudget(long bytes) {
    call.takeBack();
    awaitedMemory = budget.whenAvailable(bytes);
    awaitedMemory.thenRunAsync(
        this::wakeUp, Thread::startVirtualThread); // never from within next()
  }

  private static ByteBuffer error(Status status) {
    return new JsonBytes(256)
        .raw("{\"error\":{\"grpc_code\":")
        .number(status.code().number())
        .raw(",\"http_code\":")
        .number(status.code().http())
        .raw(",\"message\":")
        .string(status.message())
        .raw("}}\n")
        .toByteString()
        .asByteBuffer();
  }

  @Override
  public State state() {
    if (longLine.isPresent()
        && (stopped || longLine.get().hasBegun() && longLine.get().state() == State.BROKEN)) {
      return State.BROKEN;
    }
    if (stopped && end.isEmpty() && call.isFinite()) {
      return State.BROKEN;
    }
    return stopped || end.isPresent() ? State.WHOLE : State.GOING_ON;
  }

  @Override
  public void onBlocked(int bytes, Runnable cut) {
    reservation.ifPresent(held -> held.awaitReader(bytes, cut));
  }

  @Override
  public void readerGone() {
    stop();
  }

  @Override
  public void close() {
    releaseLine();
    call.close();
    closed.accept(this);
  }

  private void releaseLine() {
    awaitedMemory.cancel(false);
    reservation.ifPresent(Reservation::release);
    reservation = Optional.empty();
    longLine.ifPresent(PiecewiseBody::close);
    longLine = Optional.empty();
  }
}
