package io.conclave.http.grpc;

import io.conclave.http.AnswerRoom;
import io.conclave.http.ClientAddress;
import io.conclave.http.grpc.Status.Code;
import io.conclave.http.wire.TransferRoom;
import io.conclave.raft.core.Bytes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * The server side of one gRPC call, which is one HTTP/2 stream. It assembles the request messages,
 * passes them to {@link Calls}, and responds through a {@link GrpcAnswer}. A unary call has one
 * request, one response and a status; a {@link StreamedCall} has any number of requests and
 * responses. gRPC puts five bytes before each message: a compression flag and the length.
 */
final class GrpcCall {
  private static final AsciiString POST = AsciiString.cached("POST");
  private static final AsciiString PATH = Http2Headers.PseudoHeaderName.PATH.value();
  private static final AsciiString TOKEN = AsciiString.cached("token");
  private static final AsciiString AUTHORIZATION = AsciiString.cached("authorization");

  private static final AsciiString TIMEOUT = AsciiString.cached("grpc-timeout");

  /** Limit on the metadata that a call keeps or repeats: its token and its path. */
  private static final int KEPT_METADATA_BYTES_MAX = 8 << 10;

  /**
   * The header that is "true" if the client wants a response only from a member that knows a
   * leader.
   */
  private static final AsciiString HAS_LEADER = AsciiString.cached("hasleader");

  private static final Status NO_LEADER = new Status(Code.UNAVAILABLE, "etcdserver: no leader");
  private static final Status DEADLINE_EXCEEDED =
      new Status(Code.DEADLINE_EXCEEDED, "context deadline exceeded");

  /**
   * Initial delay before retrying a message for which no memory could be reserved. It doubles with
   * each retry.
   */
  private static final int ROOM_MILLIS_MIN = 50;

  private static final int ROOM_MILLIS_MAX = 3_200;

  private final GrpcServer server;
  private final GrpcConnection connection;
  private final ChannelHandlerContext context;
  private final GrpcAnswer answer;
  private final Runnable sending = this::takeTurn;

  /** The method being called, or null if the path names none. */
  private EtcdApi.Call called;

  private Credentials from;

  /** The streaming call, or null if the call is unary or has ended. */
  private StreamedCall streamed;

  /**
   * The pending {@link LongReply}, which is canceled when the call ends; otherwise a completed
   * future.
   */
  private Future<?> awaited = CompletableFuture.completedFuture(null);

  private boolean waitsForRoom;
  private int roomMillis = ROOM_MILLIS_MIN;

  private final byte[] prefix = new byte[GrpcAnswer.PREFIX_BYTES];
  private int prefixBytes;

  /**
   * The part of the request message received so far. It is dropped if its reservation is evicted.
   */
  private volatile byte[] message = {};

  private int messageBytes;
  private int wantedBytes;
  private final TransferRoom.Guest room;

  /** Whether further input is ignored, because the request is complete or the call has ended. */
  private boolean taken;

  /** True while the request is being passed to its handler, which may respond synchronously. */
  private boolean calling;

  private boolean clientHasEnded;

  /**
   * The deadline on the scale of {@link System#nanoTime}; empty if there is none, or once the timer
   * runs.
   */
  private OptionalLong deadlineNanos = OptionalLong.empty();

  private Future<?> deadlineTimer = awaited;

  /** Set when the call has ended, so that a write that still waits for a leader is dropped. */
  private volatile boolean over;

  GrpcCall(
      GrpcServer server,
      GrpcConnection connection,
      ChannelHandlerContext context,
      Http2Stream stream) {
    this.server = server;
    this.connection = connection;
    this.context = context;
    this.answer = new GrpcAnswer(server, connection, context, stream, this::wakeUp);
    this.room = server.requests().guest(() -> message = new byte[0]);
  }

  /**
   * Starts the call from its request headers.
   *
   * @param hasPlace false if the server has too many calls in progress; the call is then refused
   */
  void begin(Http2Headers headers, boolean hasPlace) {
    if (!hasPlace) {
      end(Status.TOO_MANY_REQUESTS);
      return;
    }
    CharSequence type = headers.get(GrpcAnswer.CONTENT_TYPE);
    if (!POST.contentEquals(headers.method())
        || type == null
        || !AsciiString.of(type).startsWith(GrpcAnswer.GRPC)) {
      taken = true;
      answer.refuse();
      return;
    }
    if (!readDeadline(headers.get(TIMEOUT))) {
      fail(Code.INTERNAL, "malformed grpc-timeout");
      return;
    }
    if (token(headers).length() + headers.get(PATH, "").length() > KEPT_METADATA_BYTES_MAX) {
      fail(Code.INVALID_ARGUMENT, "the token and the path of a call are limited to 8 KiB");
      return;
    }
    boolean needsLeader = "true".contentEquals(headers.get(HAS_LEADER, ""));
    if (needsLeader && !server.hasLeader()) {
      end(NO_LEADER);
      return;
    }
    String asked = headers.path() == null ? "" : headers.path().toString();
    String path = asked.startsWith("/") ? asked.substring(1) : asked;
    Optional<EtcdApi.Call> known = EtcdApi.ofGrpc(path);
    if (known.isPresent()) {
      called = known.get();
      from = credentials(headers);
      streamed = called.streams() ? server.calls().open(called, from, this::wakeUp) : null;
      if (needsLeader && streamed != null) {
        server.needsLeader(this);
      }
      if (streamed != null) {
        startDeadlineTimer();
      }
      return;
    }
    int slash = path.lastIndexOf('/');
    String service = path.substring(0, Math.max(0, slash));
    fail(
        Code.UNIMPLEMENTED,
        slash > 0 && EtcdApi.hasService(service)
            ? "unknown method %s for service %s".formatted(path.substring(slash + 1), service)
            : "unknown service " + service);
  }

  /** Returns false if the header is malformed. */
  private boolean readDeadline(CharSequence timeoutOrNull) {
    if (timeoutOrNull != null) {
      GrpcTimeout.nanos(timeoutOrNull)
          .ifPresent(nanos -> deadlineNanos = OptionalLong.of(System.nanoTime() + nanos));
    }
    return timeoutOrNull == null || deadlineNanos.isPresent();
  }

  /**
   * Starts the deadline timer, unless the call has ended. Most reads finish immediately and need
   * none.
   */
  private void startDeadlineTimer() {
    if (deadlineNanos.isPresent() && !answer.hasEnded()) {
      long nanos = deadlineNanos.getAsLong() - System.nanoTime();
      deadlineNanos = OptionalLong.empty();
      deadlineTimer =
          context.executor().schedule(() -> endNow(DEADLINE_EXCEEDED), nanos, TimeUnit.NANOSECONDS);
    }
  }

  /** Clients of etcd send {@code token}; the gateway of etcd passes {@code authorization} on. */
  private static CharSequence token(Http2Headers headers) {
    return headers.get(TOKEN, headers.get(AUTHORIZATION, ""));
  }

  private Credentials credentials(Http2Headers headers) {
    var address = ((InetSocketAddress) context.channel().remoteAddress()).getAddress();
    return new Credentials(token(headers).toString(), new ClientAddress(address, ""), () -> over);
  }

  void receive(ByteBuf data, boolean end) {
    clientHasEnded |= end;
    while (data.isReadable() && !taken) {
      if (prefixBytes < prefix.length) {
        prefix[prefixBytes++] = data.readByte();
        if (prefixBytes == prefix.length) {
          beginMessage();
        }
      } else {
        keep(data);
      }
      if (!taken && prefixBytes == prefix.length && messageBytes == wantedBytes) {
        call();
      }
    }
    startDeadlineTimer();
    if (!end || taken) {
      return;
    }
    if (streamed != null && prefixBytes == 0) {
      streamed.clientEnds();
      wakeUp();
    } else {
      fail(Code.INTERNAL, "the request has ended before its message");
    }
  }

  private void beginMessage() {
    ByteBuf read = Unpooled.wrappedBuffer(prefix);
    boolean compressed = read.readByte() != 0;
    wantedBytes = read.readInt();
    int most = server.limits().requestBytesMax();
    if (compressed) {
      fail(Code.UNIMPLEMENTED, "grpc: compressed messages are not supported");
    } else if (wantedBytes < 0 || wantedBytes > most) {
      fail(Code.INVALID_ARGUMENT, "etcdserver: request is too large");
    }
  }

  private void keep(ByteBuf data) {
    int more = Math.min(data.readableBytes(), wantedBytes - messageBytes);
    byte[] into = message;
    room.moved(more);
    if (into.length < messageBytes + more) {
      int larger = Math.min(wantedBytes, Math.max(messageBytes + more, 2 * into.length));
      boolean isWhole = messageBytes + more == wantedBytes;
      // One connection may have thousands of incomplete messages, so these count in full.
      if (!room.hold(isWhole ? larger : TransferRoom.OWN_BYTES + larger, true)) {
        end(Status.TOO_MANY_REQUESTS);
        return;
      }
      into = Arrays.copyOf(into, larger);
      message = into;
    }
    data.readBytes(into, messageBytes, more);
    messageBytes += more;
    if (room.isOut()) {
      end(Status.TOO_MANY_REQUESTS);
    }
  }

  private void call() {
    taken = streamed == null;
    byte[] whole = message;
    boolean hasNoRoomToRespond =
        streamed == null
            && connection.unsent(0) > AnswerRoom.SMALL_BYTES
            && server.answers().isOverdrawn();
    if (hasNoRoomToRespond || !room.hold(wantedBytes, false) || whole.length < wantedBytes) {
      end(Status.TOO_MANY_REQUESTS);
      return;
    }
    calling = true;
    try {
      Message request = Protobuf.decode(called.request(), Bytes.adopt(whole));
      if (streamed == null) {
        CompletionStage<Reply> reply = server.calls().answer(called, request, from);
        if (reply instanceof LongReply waits) {
          awaited = waits;
        }
        reply.whenComplete(this::answerSoon);
      } else {
        streamed.receive(request);
        wakeUp();
      }
    } catch (MalformedMessage malformed) {
      fail(
          Code.INTERNAL,
          "grpc: failed to unmarshal the received message " + malformed.getMessage());
    } finally {
      calling = false;
      message = new byte[0];
      prefixBytes = 0;
      messageBytes = 0;
      room.leave();
    }
  }

  private void answerSoon(Reply reply, Throwable bug) {
    Reply given = bug == null ? reply : Reply.failed(Code.INTERNAL, "etcdserver: " + bug);
    if (context.executor().inEventLoop()) {
      answer(given);
    } else {
      context.executor().execute(() -> answer(given));
    }
  }

  private void answer(Reply reply) {
    switch (reply) {
      case Reply.Failed(Status status) -> fail(status.code(), status.message());
      case Reply.Done done when answer.hasEnded() -> done.leave(); // the client has gone
      case Reply.Done(Message made, Optional<AnswerRoom.Place> place) -> {
        if (answer.send(made, place, true)) {
          break;
        }
        if (called.isRead()) {
          fail(Code.UNAVAILABLE, "etcdserver: too many answers wait for their readers");
        } else {
          answer.sendAnyway(made);
        }
      }
    }
    if (!calling) {
      connection.flushSoon(context); // otherwise the connection flushes after this read
    }
  }

  /** Schedules sending, because the streaming call has a message. May be called from any thread. */
  private void wakeUp() {
    if (!context.executor().inEventLoop()) {
      context.executor().execute(this::wakeUp);
    } else if (!answer.hasEnded()) {
      connection.turns().add(sending);
    }
  }

  private void takeTurn() {
    try {
      sendMore();
    } catch (RuntimeException bug) {
      fail(Code.INTERNAL, "etcdserver: " + bug);
    }
  }

  /**
   * Sends messages of the streaming call for as long as it has any and the client can take them.
   */
  private void sendMore() {
    while (!answer.hasEnded() && answer.hasRoom() && !waitsForRoom) {
      Optional<Message> next = streamed.next();
      if (next.isEmpty()) {
        streamed.end().ifPresent(this::end);
        break;
      }
      if (!answer.send(next.get(), Optional.empty(), false)) {
        long bytes =
            next.get().isLazy()
                ? LongResponses.SEND_BYTES_MIN
                : next.get().encodedBytes() + GrpcAnswer.HOLDER_BYTES;
        if (server.answers().isEverRoomFor(bytes)) {
          streamed.takeBack();
          waitForRoom();
        } else {
          fail(Code.RESOURCE_EXHAUSTED, "etcdserver: " + server.answers().cause(bytes));
        }
        break;
      }
      roomMillis = ROOM_MILLIS_MIN;
    }
  }

  private void waitForRoom() {
    waitsForRoom = true;
    Runnable again =
        () -> {
          waitsForRoom = false;
          wakeUp();
        };
    context.executor().schedule(again, roomMillis, TimeUnit.MILLISECONDS);
    roomMillis = Math.min(2 * roomMillis, ROOM_MILLIS_MAX);
  }

  private void fail(Code code, String text) {
    end(new Status(code, text));
  }

  private void end(Status status) {
    answer.end(status, clientHasEnded);
    ended();
  }

  /**
   * Ends the call because the member has had no leader for too long. May be called from any thread.
   */
  void losesLeader() {
    context.executor().execute(() -> endNow(NO_LEADER));
  }

  private void endNow(Status status) {
    end(status);
    connection.flush(context);
  }

  /** Whether a message, or the status, has been sent. */
  boolean hasResponded() {
    return answer.hasResponded();
  }

  /** Ends a streaming call when the server stops, since it would otherwise delay the shutdown. */
  void stop() {
    if (streamed != null) {
      fail(Code.UNAVAILABLE, "etcdserver: server stopped");
    }
  }

  /** Releases the call's resources, however it ended. Nothing more can be sent. */
  void ended() {
    over = true;
    deadlineTimer.cancel(false);
    answer.close();
    awaited.cancel(false);
    taken = true;
    message = new byte[0];
    room.leave();
    if (streamed != null) {
      connection.turns().remove(sending);
      streamed.close();
      streamed = null;
    }
  }
}
