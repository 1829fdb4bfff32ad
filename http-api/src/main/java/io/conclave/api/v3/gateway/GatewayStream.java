package io.conclave.api.v3.gateway;

import io.conclave.json.JsonBytes;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.MessageJsonWriter;
import io.conclave.net.grpc.MessageMemory;
import io.conclave.net.grpc.PiecewiseBody;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.Status;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.StreamedBody;
import io.conclave.net.wire.TransferBudget.Holder;
import io.conclave.net.wire.TransferBudget.Reservation;
import java.nio.ByteBuffer;
import java.util.Optional;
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

  private final MessageMemory memory;

  private Optional<Status> end = Optional.empty();

  /** Notifies the connection that there is more to send. Does nothing until sending has begun. */
  private volatile Runnable wakeUp = () -> {};

  private volatile boolean stopped;
  private volatile boolean serverStops;
  private volatile boolean leaderLost;

  /**
   * @param connection see {@link io.conclave.net.wire.Waiter#connection}
   * @param lineEnd the text after each message; a WebSocket has none
   * @param closed called when the stream is closed
   */
  GatewayStream(
      LongResponses longResponses,
      Rpc<?, ?> method,
      Object connection,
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
    this.memory = new MessageMemory(budget, method, connection, this::wakeUp);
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
    serverStops = true;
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
    if (end.isPresent() || (stopped && (!serverStops || call.isFinite()))) {
      return Optional.empty();
    }
    if (stopped || leaderLost) {
      end = Optional.of((stopped ? EtcdError.STOPPED : EtcdError.NO_LEADER).status());
      return end.map(this::error);
    }
    if (memory.isWaiting()) {
      return Optional.empty();
    }
    Optional<Message> message = call.next();
    if (message.isEmpty()) {
      memory.releaseUnlessLoading(call);
      end = call.end();
      return end.filter(GatewayStream::isFailure).map(this::error);
    }
    if (message.get().isLazy()) {
      int bytes = longResponses.sendBytes();
      longLine =
          call.memory()
              .or(() -> memory.take(bytes).map(held -> held.withSendBytes(bytes)))
              .map(held ->
                  longResponses.openJson(
                      message.get(), held, BEFORE, "}" + lineEnd, call::countSentBytes));
      longLine.ifPresentOrElse(line -> line.begin(this::wakeUp), call::takeBack);
      return Optional.empty();
    }
    JsonBytes json = new JsonBytes(256).raw(BEFORE);
    MessageJsonWriter.write(json, message.get());
    ByteString line = json.raw('}').raw(lineEnd).toByteString();
    if (line.length() > ResponseBudget.SMALL_BYTES) {
      if (!budget.canEverFit(line.length())) {
        end = Optional.of(EtcdError.EXHAUSTED_PLAIN.status(budget.refusalMessage(line.length())));
        return end.map(this::error);
      }
      reservation = call.memory().or(() -> memory.take(line.length()));
      if (reservation.isEmpty()) {
        call.takeBack();
        return Optional.empty();
      }
    } else {
      memory.release();
    }
    call.countSentBytes(message.get().encodedBytes());
    return Optional.of(line.asByteBuffer());
  }

  @Override
  public long bytesToFollow() {
    return longLine.map(PiecewiseBody::bytesToFollow).orElse(0L);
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
    return end.isPresent() || (stopped && !serverStops) ? State.WHOLE : State.GOING_ON;
  }

  @Override
  public void onBlocked(int bytes, Holder connection) {
    reservation.ifPresent(held -> held.awaitClient(bytes, connection));
    longLine.ifPresent(line -> line.onBlocked(bytes, connection));
  }

  @Override
  public void readerGone() {
    stopped = true;
    wakeUp.run();
  }

  @Override
  public void close() {
    releaseLine();
    memory.release();
    call.close();
    closed.accept(this);
  }

  private void releaseLine() {

    reservation.ifPresent(Reservation::release);
    reservation = Optional.empty();
    longLine.ifPresent(PiecewiseBody::close);
    longLine = Optional.empty();
  }
}
