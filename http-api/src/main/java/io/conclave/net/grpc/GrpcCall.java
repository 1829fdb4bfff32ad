package io.conclave.net.grpc;

import io.conclave.base.Bytes;
import io.conclave.net.http.ClientAddress;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.transport.EventLoops;
import io.conclave.net.wire.StreamHandler;
import io.conclave.net.wire.TransferBudget;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * The server side of one gRPC call, which is one HTTP/2 stream. It assembles the request messages,
 * passes them to {@link Calls}, and responds through a {@link GrpcResponseWriter}. A unary call has
 * one request, one response and a status; a {@link StreamedCall} has any number of requests and
 * responses. gRPC puts five bytes before each message: a compression flag and the length.
 */
final class GrpcCall implements StreamHandler {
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

  /** A call passes through these phases in order, and may end in any of them. */
  private enum Phase {
    /** Only this phase reads input. A streaming call stays in it until it ends. */
    RECEIVING,
    /** The unary request is being passed to its handler, which may reply synchronously. */
    DISPATCHING,
    /** The handler has returned, and its reply is awaited or being sent. */
    RESPONDING,
    /** The call's resources are released, and nothing more can be sent. */
    ENDED
  }

  private final GrpcServer server;
  private final GrpcConnection connection;
  private final ChannelHandlerContext context;
  private final GrpcResponseWriter response;
  private final Runnable sending = this::runSendTask;

  /** The method being called, or null if the path names none. */
  private Rpc<?, ?> method;

  private Credentials from;

  /** Whether the call counts against the limit on calls. */
  private boolean admitted;

  /** The streaming call, or null if the call is unary or has ended. */
  private StreamedCall streamed;

  /**
   * The pending {@link LongReply}, which is canceled when the call ends; otherwise a completed
   * future.
   */
  private Future<?> awaited = CompletableFuture.completedFuture(null);

  /** The wait for the memory of the next streamed message; otherwise a completed future. */
  private Future<?> awaitedMemory = awaited;

  private final byte[] prefix = new byte[GrpcResponseWriter.PREFIX_BYTES];
  private int prefixBytes;

  /**
   * The part of the request message received so far. It is dropped if its reservation is evicted.
   */
  private volatile byte[] message = {};

  private int messageBytes;
  private int wantedBytes;
  private final Reservation requestReservation;

  /**
   * Only the event loop changes the phase. Other threads read it to drop the write of an ended call
   * that still waits for a leader.
   */
  private volatile Phase phase = Phase.RECEIVING;

  /** Whether the client has closed its half of the stream, which it may do in any phase. */
  private boolean clientHasEnded;

  /**
   * The deadline on the scale of {@link System#nanoTime}; empty if there is none, or once the timer
   * runs.
   */
  private OptionalLong deadlineNanos = OptionalLong.empty();

  private Future<?> deadlineTimer = awaited;

  GrpcCall(
      GrpcServer server,
      GrpcConnection connection,
      ChannelHandlerContext context,
      Http2Stream stream) {
    this.server = server;
    this.connection = connection;
    this.context = context;
    this.response = new GrpcResponseWriter(server, connection, context, stream, this::wakeUp);
    this.requestReservation = server.requestBudget().newReservation(() -> message = new byte[0]);
  }

  /** Starts the call from its request headers. */
  void begin(Http2Headers headers) {
    String rawPath = headers.path() == null ? "" : headers.path().toString();
    String path = rawPath.startsWith("/") ? rawPath.substring(1) : rawPath;
    method = EtcdApi.ofGrpc(path).orElse(null);
    if (method != null) {
      response.countAs(method);
    }
    if (!readDeadline(headers.get(TIMEOUT))) {
      end(EtcdError.MALFORMED_TIMEOUT.status());
      return;
    }
    if (token(headers).length() + headers.get(PATH, "").length() > KEPT_METADATA_BYTES_MAX) {
      end(EtcdError.HEADERS_TOO_LARGE.status());
      return;
    }
    boolean needsLeader = "true".contentEquals(headers.get(HAS_LEADER, ""));
    if (needsLeader && !server.hasLeader()) {
      end(EtcdError.NO_LEADER.status());
      return;
    }
    if (method != null) {
      from = credentials(headers);
      response.attributeTo(from.sender());
      if (method.streams() && !admitConnection()) {
        return;
      }
      admitted = server.callBegins(from.sender(), method);
      if (!admitted) {
        end(EtcdError.TOO_MANY_REQUESTS.status());
        return;
      }
      streamed = method.streams() ? server.calls().open(method, from, this::wakeUp) : null;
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
    end(
        slash > 0 && EtcdApi.hasService(service)
            ? EtcdError.UNKNOWN_METHOD.status(path.substring(slash + 1), service)
            : EtcdError.UNKNOWN_SERVICE.status(service));
  }

  /** Ends the call and returns false if its client must not have this connection. */
  private boolean admitConnection() {
    Optional<String> refusal = connection.senders().refusal(from.sender());
    refusal.ifPresent(why -> end(EtcdError.UNAVAILABLE_PLAIN.status(why)));
    return refusal.isEmpty();
  }

  /** Frees the call's share of the limit. Called once. */
  void streamClosed() {
    if (admitted) {
      server.callEnds(this, from.sender());
    }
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
    if (deadlineNanos.isPresent() && !response.hasEnded()) {
      long nanos = deadlineNanos.getAsLong() - System.nanoTime();
      deadlineNanos = OptionalLong.empty();
      deadlineTimer =
          context
              .executor()
              .schedule(
                  () -> endNow(EtcdError.DEADLINE_EXCEEDED.status()), nanos, TimeUnit.NANOSECONDS);
    }
  }

  /** Clients of etcd send {@code token}; the gateway of etcd passes {@code authorization} on. */
  private static CharSequence token(Http2Headers headers) {
    return headers.get(TOKEN, headers.get(AUTHORIZATION, ""));
  }

  private Credentials credentials(Http2Headers headers) {
    ClientAddress address = connection.client(context);
    String token = Credentials.tokenOf(token(headers).toString());
    return new Credentials(
        token, address, connection.senders().ofToken(token), () -> phase == Phase.ENDED);
  }

  @Override
  public void receive(ByteBuf data, boolean end) {
    clientHasEnded |= end;
    while (data.isReadable() && phase == Phase.RECEIVING) {
      if (prefixBytes < prefix.length) {
        prefix[prefixBytes++] = data.readByte();
        if (prefixBytes == prefix.length) {
          beginMessage();
        }
      } else {
        append(data);
      }
      if (phase == Phase.RECEIVING && prefixBytes == prefix.length && messageBytes == wantedBytes) {
        call();
      }
    }
    startDeadlineTimer();
    if (!end || phase != Phase.RECEIVING) {
      return;
    }
    if (streamed != null && prefixBytes == 0) {
      streamed.clientEnds();
      wakeUp();
    } else {
      end(EtcdError.INCOMPLETE_MESSAGE.status());
    }
  }

  private void beginMessage() {
    ByteBuf read = Unpooled.wrappedBuffer(prefix);
    boolean compressed = read.readByte() != 0;
    wantedBytes = read.readInt();
    int most = server.limits().requestBytesMax();
    if (compressed) {
      end(EtcdError.COMPRESSED.status());
    } else if (wantedBytes < 0 || wantedBytes > most) {
      end(EtcdError.REQUEST_TOO_LARGE.status());
    }
  }

  private void append(ByteBuf data) {
    int more = Math.min(data.readableBytes(), wantedBytes - messageBytes);
    byte[] into = message;
    requestReservation.recordProgress(more);
    if (into.length < messageBytes + more) {
      int doubled = Math.max(messageBytes + more, 2 * into.length);
      // A last, small step would copy nearly the whole message again.
      int larger = doubled >= wantedBytes / 2 ? wantedBytes : doubled;
      boolean isWhole = messageBytes + more == wantedBytes;
      // One connection may have thousands of incomplete messages, so these count in full.
      if (!requestReservation.hold(isWhole ? larger : TransferBudget.OWN_BYTES + larger, true)) {
        end(EtcdError.TOO_MANY_REQUESTS.status());
        return;
      }
      into = Arrays.copyOf(into, larger);
      message = into;
    }
    data.readBytes(into, messageBytes, more);
    messageBytes += more;
    if (requestReservation.isEvicted()) {
      end(EtcdError.TOO_MANY_REQUESTS.status());
    }
  }

  private void call() {
    if (streamed == null) {
      phase = Phase.DISPATCHING;
    }
    byte[] whole = message;
    boolean isOverBudget =
        streamed == null
            && connection.addUnsent(0) > ResponseBudget.SMALL_BYTES
            && server.responseBudget().isOverdrawn();
    if (isOverBudget
        || !requestReservation.hold(wantedBytes, false)
        || whole.length < wantedBytes) {
      end(EtcdError.TOO_MANY_REQUESTS.status());
      return;
    }
    server.counters().of(method).received();
    server.counters().countReceivedBytes(wantedBytes);
    from.sender().countRequest(wantedBytes);
    if (wantedBytes > EventLoops.LARGE_READ_BYTES) {
      EventLoops.enlargeReads(context.channel()); // More large requests are likely to follow.
    }
    ReadLimits limits = server.limits().forRequest();
    boolean awaitsReply = false;
    try {
      Message request = Protobuf.decodeRequest(method.request(), Bytes.adopt(whole), limits);
      if (!connection.senders().isAdmitted()
          && !CallTraits.isProbe(method, request)
          && !admitConnection()) {
        return;
      }
      response.describe(method, request, wantedBytes);
      if (streamed == null) {
        CompletionStage<Reply> reply = server.calls().handle(method, request, from);
        if (reply instanceof LongReply longReply) {
          awaited = longReply;
        }
        awaitsReply = true;
        reply.whenComplete(
            (given, bug) -> {
              limits.release();
              respondOnEventLoop(given, bug);
            });
      } else {
        streamed.receive(request);
        wakeUp();
      }
    } catch (MalformedMessage malformed) {
      end(malformed.status(EtcdError.MALFORMED_MESSAGE));
    } finally {
      if (!awaitsReply) {
        limits.release();
      }
      if (phase == Phase.DISPATCHING) {
        phase = Phase.RESPONDING;
      }
      message = new byte[0];
      prefixBytes = 0;
      messageBytes = 0;
      requestReservation.release();
    }
  }

  private void respondOnEventLoop(Reply reply, Throwable bug) {
    Reply given = bug == null ? reply : EtcdError.INTERNAL.reply(bug);
    if (context.executor().inEventLoop()) {
      response(given);
    } else {
      context.executor().execute(() -> response(given));
    }
  }

  private void response(Reply reply) {
    boolean isDuringRead = phase == Phase.DISPATCHING; // Responding may end the call.
    switch (reply) {
      case Reply.Failed(Status status) -> end(status);
      case Reply.OverBudget overBudget -> end(EtcdError.TOO_MANY_REQUESTS.status());
      case Reply.Done done when response.hasEnded() -> done.release(); // the client has gone
      case Reply.Done(Message result, Optional<Reservation> reservation) -> {
        if (response.send(result, reservation, true)) {
          break;
        }
        if (method.isRead()) {
          end(EtcdError.SLOW_CLIENTS.status());
        } else {
          response.sendAnyway(result);
        }
      }
    }
    if (!isDuringRead) {
      connection.flushSoon(context); // otherwise the connection flushes after this read
    }
  }

  /** Schedules sending, because the streaming call has a message. May be called from any thread. */
  private void wakeUp() {
    if (!context.executor().inEventLoop()) {
      context.executor().execute(this::wakeUp);
    } else if (!response.hasEnded()) {
      connection.tasks().add(sending);
    }
  }

  private void runSendTask() {
    try {
      sendMore();
    } catch (RuntimeException bug) {
      end(EtcdError.INTERNAL.status(bug));
    }
  }

  /**
   * Sends messages of the streaming call for as long as it has any and the client can take them.
   */
  private void sendMore() {
    awaitedMemory.cancel(false);
    while (!response.hasEnded() && response.isWritable()) {
      Optional<Message> next = streamed.next();
      if (next.isEmpty()) {
        streamed.end().ifPresent(this::end);
        break;
      }
      if (!response.send(next.get(), Optional.empty(), false)) {
        long bytes =
            next.get().isLazy()
                ? LongResponses.SEND_BYTES_MIN
                : next.get().encodedBytes() + GrpcResponseWriter.OVERHEAD_BYTES;
        if (server.responseBudget().canEverFit(bytes)) {
          streamed.takeBack();
          waitForBudget(bytes);
        } else {
          end(EtcdError.EXHAUSTED.status(server.responseBudget().refusalMessage(bytes)));
        }
        break;
      }
    }
  }

  private void waitForBudget(long bytes) {
    CompletableFuture<Void> available = server.responseBudget().whenAvailable(bytes);
    available.thenRun(this::wakeUp);
    awaitedMemory = available;
  }

  void end(Status status) {
    response.end(status, clientHasEnded);
    ended();
  }

  /**
   * Ends the call because the member has had no leader for too long. May be called from any thread.
   */
  void failWithoutLeader() {
    context.executor().execute(() -> endNow(EtcdError.NO_LEADER.status()));
  }

  private void endNow(Status status) {
    end(status);
    connection.flush(context);
  }

  /** Whether a message, or the status, has been sent. */
  @Override
  public boolean hasResponded() {
    return response.hasResponded();
  }

  /** Ends a streaming call when the server stops, since it would otherwise delay the shutdown. */
  @Override
  public void stop() {
    if (streamed != null) {
      end(EtcdError.STOPPED.status());
    }
  }

  /** Releases the call's resources, however it ended. Nothing more can be sent. */
  @Override
  public void ended() {
    phase = Phase.ENDED;
    deadlineTimer.cancel(false);
    response.close();
    awaited.cancel(false);
    awaitedMemory.cancel(false);
    message = new byte[0];
    requestReservation.release();
    if (streamed != null) {
      connection.tasks().remove(sending);
      streamed.close();
      streamed = null;
    }
  }
}
