package io.conclave.http.routes;

import io.conclave.http.AnswerRoom;
import io.conclave.http.JsonBytes;
import io.conclave.http.grpc.LongResponses;
import io.conclave.http.grpc.Message;
import io.conclave.http.grpc.MessageJsonWriter;
import io.conclave.http.grpc.PiecewiseBody;
import io.conclave.http.grpc.Status;
import io.conclave.http.grpc.StreamedCall;
import io.conclave.http.wire.StreamedBody;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.pekko.util.ByteString;

/** The HTTP body of a streaming call on the JSON gateway: one line of JSON for each response. */
final class GatewayStream implements StreamedBody {
  /**
   * Initial delay before retrying a line for which no memory could be reserved. It doubles with
   * each retry.
   */
  private static final int ROOM_MILLIS_MIN = 50;

  private static final int ROOM_MILLIS_MAX = 3_200;

  private static final String BEFORE = "{\"result\":";
  private static final String AFTER = "}\n";

  private final AnswerRoom room;
  private final LongResponses longResponses;
  private final Consumer<GatewayStream> closed;
  private StreamedCall call;

  /** The reservation for the line that is being sent. */
  private Optional<AnswerRoom.Place> place = Optional.empty();

  /** The line that is being sent in pieces. */
  private Optional<PiecewiseBody> longLine = Optional.empty();

  private int roomMillis = ROOM_MILLIS_MIN;

  private Optional<Status> end = Optional.empty();

  /** Notifies the connection that there is more to send. Does nothing until sending has begun. */
  private volatile Runnable wakeUp = () -> {};

  private volatile boolean stopped;

  /**
   * @param closed called when the stream is closed
   */
  GatewayStream(AnswerRoom room, LongResponses longResponses, Consumer<GatewayStream> closed) {
    this.longResponses = longResponses;
    this.room = room;
    this.closed = closed;
  }

  /**
   * Attaches the call whose responses this stream sends.
   *
   * @param begun a call that has already received the client's requests
   * @return the call's status, if it failed before its first response
   */
  Optional<Status> follow(StreamedCall begun) {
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
    if (longLine.isPresent() && longLine.get().state() != State.WHOLE) {
      return stopped ? Optional.empty() : longLine.get().next();
    }
    leavePlace();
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
      longLine.ifPresentOrElse(line -> line.begin(this::wakeUp), this::waitForRoom);
      return Optional.empty();
    }
    JsonBytes json = new JsonBytes(256).raw(BEFORE);
    MessageJsonWriter.write(json, message.get());
    ByteString line = json.raw(AFTER).toByteString();
    if (line.length() > AnswerRoom.SMALL_BYTES) {
      place = room.take(line.length());
      if (place.isEmpty() && !room.isEverRoomFor(line.length())) {
        end = Optional.of(new Status(Status.Code.RESOURCE_EXHAUSTED, room.cause(line.length())));
        return end.map(GatewayStream::error);
      }
      if (place.isEmpty()) {
        waitForRoom();
        return Optional.empty();
      }
    }
    roomMillis = ROOM_MILLIS_MIN;
    return Optional.of(line.asByteBuffer());
  }

  private void waitForRoom() {
    call.takeBack();
    CompletableFuture.delayedExecutor(roomMillis, TimeUnit.MILLISECONDS).execute(wakeUp);
    roomMillis = Math.min(2 * roomMillis, ROOM_MILLIS_MAX);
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
    if (longLine.isPresent() && (stopped || longLine.get().state() == State.BROKEN)) {
      return State.BROKEN;
    }
    return stopped || end.isPresent() ? State.WHOLE : State.GOING_ON;
  }

  @Override
  public void waits(int bytes, Runnable cut) {
    place.ifPresent(held -> held.awaitReader(bytes, cut));
  }

  @Override
  public void readerGone() {
    stop();
  }

  @Override
  public void close() {
    leavePlace();
    call.close();
    closed.accept(this);
  }

  private void leavePlace() {
    place.ifPresent(AnswerRoom.Place::leave);
    place = Optional.empty();
    longLine.ifPresent(PiecewiseBody::close);
    longLine = Optional.empty();
  }
}
