package io.conclave.api.v3.gateway;

import io.conclave.json.JsonBytes;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.MessageJsonWriter;
import io.conclave.net.grpc.PiecewiseBody;
import io.conclave.net.grpc.Status;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.StreamedBody;
import io.conclave.net.wire.TransferBudget.Reservation;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.util.ByteString;

/** The HTTP body of a streaming call on the JSON gateway: one line of JSON for each response. */
final class GatewayStream implements StreamedBody {
  private static final String BEFORE = "{\"result\":";

  private final ResponseBudget budget;
  private final LongResponses longResponses;
  private final Consumer<GatewayStream> closed;
  private final GatewayFormat format;
  private final String lineEnd;
  private final boolean needsLeader;
  private CountedStream call;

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
  private volatile boolean leaderLost;

  /**
   * @param lineEnd the text after each message; a WebSocket has none
   * @param closed called when the stream is closed
   */
  GatewayStream(
      LongResponses longResponses,
      GatewayFormat format,
      String lineEnd,
      boolean needsLeader,
      Consumer<GatewayStream> closed) {
    this.format = format;
    this.lineEnd = lineEnd;
    this.needsLeader = needsLeader;
    this.longResponses = longResponses;
    this.budget = longResponses.budget();
    this.closed = closed;
  }

  /**
   * Attaches the call whose responses this stream sends.
   *
   * @param begun a call that has already received the client's requests
   * @return the call's status, if it failed before its first response
   */
  Optional<Status> attach(CountedStream begun) {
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

  /** Ends a stream that needs a leader after its current line. May be called from any thread. */
  void onLeaderLost() {
    if (needsLeader) {
      leaderLost = true;
      wakeUp.run();
    }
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
      return end.map(this::error);
    }
    if (longLine.isPresent() && longLine.get().state() != State.WHOLE) {
      return stopped ? Optional.empty() : longLine.get().next();
    }
    releaseLine();
    if (stopped || end.isPresent()) {
      return Optional.empty();
    }
    if (leaderLost) {
      end = Optional.of(EtcdError.NO_LEADER.status());
      return end.map(this::error);
    }
    Optional<Message> message = call.next();
    if (message.isEmpty()) {
      end = call.end();
      return end.filter(GatewayStream::isFailure).map(this::error);
    }
    if (message.get().isLazy()) {
      longLine =
          longResponses.openJson(
              message.get(), Optional.empty(), BEFORE, "}" + lineEnd, call::countSentBytes);
      longLine.ifPresentOrElse(
          line -> line.begin(this::wakeUp), () -> waitForBudget(LongResponses.SEND_BYTES_MIN));
      return Optional.empty();
    }
    JsonBytes json = new JsonBytes(256).raw(BEFORE);
    MessageJsonWriter.write(json, message.get());
    ByteString line = json.raw('}').raw(lineEnd).toByteString();
    if (line.length() > ResponseBudget.SMALL_BYTES) {
      reservation = budget.reserve(line.length());
      if (reservation.isEmpty() && !budget.canEverFit(line.length())) {
        end = Optional.of(EtcdError.EXHAUSTED_PLAIN.status(budget.refusalMessage(line.length())));
        return end.map(this::error);
      }
      if (reservation.isEmpty()) {
        waitForBudget(line.length());
        return Optional.empty();
      }
    }
    call.countSentBytes(message.get().encodedBytes());
    return Optional.of(line.asByteBuffer());
  }

  @Override
  public long bytesToFollow() {
    return longLine.map(PiecewiseBody::bytesToFollow).orElse(0L);
  }

  private void waitForBudget(long bytes) {
    call.takeBack();
    awaitedMemory = budget.whenAvailable(bytes);
    awaitedMemory.thenRunAsync(
        this::wakeUp, Thread::startVirtualThread); // never from within next()
  }

  private ByteBuffer error(Status status) {
    call.countAs(status);
    return format.streamError(status, lineEnd).asByteBuffer();
  }

  /** Returns the whole response of a call that failed before its first message. */
  HttpResponse refusal(Status status) {
    return format.refusedStream(status, lineEnd);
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
