package io.conclave.net.grpc;

import io.conclave.base.Bytes;
import io.conclave.member.Requester;
import io.conclave.net.http.ClientAddress;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.transport.EventLoops;
import io.conclave.net.wire.StreamHandler;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.watch.range.ResumePoint;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * The server side of one gRPC call, which is one HTTP/2 stream. It passes its {@link
 * IncomingMessages} to {@link Calls}, and responds through a {@link GrpcResponseWriter}. A unary
 * call has one request, one response and a status; a {@link StreamedCall} has any number of
 * requests and responses.
 */
final class GrpcCall implements StreamHandler {

  private static final AsciiString TOKEN = AsciiString.cached("token");
  private static final AsciiString AUTHORIZATION = AsciiString.cached("authorization");

  private static final AsciiString TIMEOUT = AsciiString.cached("grpc-timeout");

  private static final AsciiString ENCODING = AsciiString.cached("grpc-encoding");

  /** Limit on the metadata that a call keeps or repeats: its token and its path. */
  private static final int KEPT_METADATA_BYTES_MAX = 8 << 10;

  /**
   * The header that is "true" if the client wants a response only from a member that knows a
   * leader.
   */
  private static final AsciiString HAS_LEADER = AsciiString.cached("hasleader");

  /** etcd's Go client sends this header, and repeats a call that is handed back. */
  private static final AsciiString API_VERSION = AsciiString.cached("client-api-version");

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
  private final IncomingMessages requests;
  private final GrpcResponseWriter response;
  private final CallMove move;
  private final Runnable sending = this::runSendTask;

  /** The method being called, or null if the path names none. */
  private Rpc<?, ?> method;

  private Credentials from;

  /** The path of the call, until a request is passed on or the call ends; otherwise null. */
  private String pathUntilDispatch;

  /** Whether the call counts against the limit on calls. */
  private boolean admitted;

  /** The streaming call, or null if the call is unary or has ended. */
  private StreamedCall streamed;

  /**
   * The pending {@link LongReply}, which is canceled when the call ends; otherwise a completed
   * future.
   */
  private Future<?> awaited = CompletableFuture.completedFuture(null);

  /** The memory for the messages of {@link #streamed}; null if the call is unary. */
  private MessageMemory messageMemory;

  private boolean usesGzip;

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

  /** The error at the deadline, which depends on whether the call may have had an effect. */
  private EtcdError lateError = EtcdError.DEADLINE_EXCEEDED;

  GrpcCall(
      GrpcServer server,
      GrpcConnection connection,
      ChannelHandlerContext context,
      Http2Stream stream) {
    this.server = server;
    this.connection = connection;
    this.context = context;
    this.response = new GrpcResponseWriter(server, connection, context, stream, this::wakeUp);
    this.move = new CallMove(server.moves(), connection, context.executor(), this);
    this.requests = new IncomingMessages(server, connection, context, stream, this);
  }

  /** Starts the call from its request headers. */
  void begin(Http2Headers headers) {
    String rawPath = headers.path() == null ? "" : headers.path().toString();
    String path = rawPath.startsWith("/") ? rawPath.substring(1) : rawPath;
    method = EtcdApi.ofGrpc(path).orElse(null);
    pathUntilDispatch = path;
    boolean fits = token(headers).length() + rawPath.length() <= KEPT_METADATA_BYTES_MAX;
    from = credentials(fits ? token(headers) : "");
    if (method != null) {
      response.countAs(method);
    }
    if (!readDeadline(headers.get(TIMEOUT))) {
      end(EtcdError.MALFORMED_TIMEOUT.status());
      return;
    }
    // The client of a call with no time left has given up, so the call must have no effect.
    if ("0n".contentEquals(headers.get(TIMEOUT, ""))) {
      end(EtcdError.DEADLINE_EXCEEDED.status());
      return;
    }
    if (!fits) {
      end(EtcdError.HEADERS_TOO_LARGE.status());
      return;
    }
    usesGzip = "gzip".contentEquals(headers.get(ENCODING, ""));
    boolean needsLeader = "true".contentEquals(headers.get(HAS_LEADER, ""));
    move.begin(headers.get(API_VERSION), headers.get(HttpHeaderNames.USER_AGENT, ""), needsLeader);
    if (needsLeader && !server.hasLeader()) {
      end(EtcdError.NO_LEADER.status());
      return;
    }
    if (method != null) {
      response.attributeTo(from.sender());
      if (method.streams() && !admitConnection()) {
        return;
      }
      admitted = server.callBegins(from.sender(), method);
      if (!admitted) {
        end(EtcdError.TOO_MANY_REQUESTS.status());
        return;
      }
      if (move.isSilentWatch(method)) {
        handBack(); // A watch that began here would resume at this member's old revision.
        return;
      }
      streamed = method.streams() ? server.calls().open(method, from, this::wakeUp) : null;
      if (needsLeader && streamed != null) {
        server.needsLeader(this);
      }
      if (streamed != null) {
        messageMemory =
            new MessageMemory(server.responseBudget(), method, from.client(), this::wakeUp);
        startDeadlineTimer();
        checkSoonIfStuck();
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
              .schedule(() -> endNow(lateError.status()), nanos, TimeUnit.NANOSECONDS);
    }
  }

  /** Clients of etcd send {@code token}; the gateway of etcd passes {@code authorization} on. */
  private static CharSequence token(Http2Headers headers) {
    return headers.get(TOKEN, headers.get(AUTHORIZATION, ""));
  }

  private Credentials credentials(CharSequence header) {
    ClientAddress address = connection.client(context);
    String token = Credentials.tokenOf(header.toString());
    return new Credentials(
        token,
        address,
        connection.senders().ofToken(token),
        new Requester(() -> phase == Phase.ENDED, move::repeatsElsewhere, false));
  }

  /** Has the call checked for being stuck, if it waits and the member has an obstacle. */
  void checkSoonIfStuck() {
    if (phase == Phase.RESPONDING || streamed != null) {
      move.checkSoon(method);
    }
  }

  /**
   * Hands a stream back after its remaining responses, and returns true, if its client reads them
   * and then resumes exactly.
   */
  boolean handBackStream(ResumePoint.Client client) {
    if (!response.isWritable() || streamed.isLoading() || !streamed.handBack(client)) {
      return false;
    }
    requests.close();
    wakeUp();
    return true;
  }

  /** Ignores further requests, and soon tells the client to repeat the call elsewhere. */
  void handBack() {
    if (!response.hasEnded()) {
      requests.close();
      move.endAfterDelay();
    }
  }

  @Override
  public void receive(ByteBuf data, boolean end) {
    clientHasEnded |= end;
    requests.receive(data, end);
    startDeadlineTimer();
  }

  @Override
  public boolean isPaused() {
    return requests.isWaiting();
  }

  /** Whether the call may have more than one request. */
  boolean streams() {
    return method.streams();
  }

  /** Returns the identity under which the call waits for memory. */
  String tenant() {
    return from.sender().id().tenant();
  }

  /** Whether the client has announced that it compresses with gzip. */
  boolean usesGzip() {
    return usesGzip;
  }

  /** Reports that the client has finished sending, after its last message. */
  void onLastMessage() {
    streamed.clientEnds();
    wakeUp();
  }

  /**
   * Takes a message, and must release its memory. A request keeps it until its reply, so that flow
   * control also limits the writes that wait for Raft. One that waits for another client does not.
   */
  void onMessage(Bytes whole, Optional<Reservation> memory) {
    if (streamed == null) {
      phase = Phase.DISPATCHING;
    }
    if (streamed == null
        && !method.isRead()
        && connection.addUnsent(0) > ResponseBudget.SMALL_BYTES
        && server.responseBudget().isOverdrawn()) {
      memory.ifPresent(Reservation::release);
      end(EtcdError.TOO_MANY_REQUESTS.status());
      return;
    }
    int wantedBytes = whole.length();
    server.counters().of(method).received();
    server.counters().countReceivedBytes(wantedBytes);
    from.sender().countRequest(wantedBytes);
    if (wantedBytes > EventLoops.LARGE_READ_BYTES) {
      EventLoops.enlargeReads(context.channel()); // More large requests are likely to follow.
    }
    ReadLimits limits = server.limits().forRequest();
    boolean awaitsReply = false;
    try {
      Message request = Protobuf.decodeRequest(method.request(), whole, limits);
      if (!connection.senders().isAdmitted()
          && !CallTraits.isProbe(method, request)
          && !admitConnection()) {
        return;
      }
      response.describe(method, request, wantedBytes);
      pathUntilDispatch = null;
      if (streamed == null) {
        if (CallTraits.proposes(method, request)) {
          // Go's client repeats even a write after DeadlineExceeded, while its own context lives.
          lateError = EtcdError.WRITE_TIMED_OUT;
        }
        CompletionStage<Reply> reply = server.calls().handle(method, request, from);
        if (reply instanceof LongReply longReply) {
          awaited = longReply;
        }
        awaitsReply = true;
        reply.whenComplete((given, bug) -> {
          limits.release();
          memory.ifPresent(Reservation::release);
          respondOnEventLoop(given, bug);
        });
      } else {
        move.awaitResponse(true);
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
      checkSoonIfStuck();
      if (!awaitsReply || CallTraits.waits(method)) {
        memory.ifPresent(Reservation::release);
      }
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
      case Reply.Failed(Status status) when status.equals(CallMove.HANDED_BACK) -> handBack();
      case Reply.Failed(Status status) -> end(status);
      case Reply.Done done when response.hasEnded() -> done.release(); // the client has gone
      case Reply.Done(Message result, Optional<Reservation> reservation) ->
          reservation.ifPresentOrElse(
              held -> response.sendWithin(result, held, true), () -> respondWithoutMemory(result));
    }
    if (!isDuringRead) {
      connection.flushSoon(context); // otherwise the connection flushes after this read
    }
  }

  /** The response to an applied write is sent even if that exceeds the budget. */
  private void respondWithoutMemory(Message result) {
    long bytes = response.bytesToReserve(result);
    ResponseBudget budget = server.responseBudget();
    if (bytes == 0 || !method.isRead()) {
      response.send(
          result, bytes == 0 ? Optional.empty() : Optional.of(budget.reserveAnyway(bytes)), true);
    } else if (!budget.canEverFit(bytes)) {
      end(EtcdError.EXHAUSTED.status(budget.refusalMessage(bytes)));
    } else {
      CompletableFuture<Optional<Reservation>> turn =
          budget.awaitForRead(bytes, from.waiter(result));
      if (turn.isDone()) {
        respondInTurn(result, turn.join());
        return;
      }
      awaited = turn;
      turn.thenAcceptAsync(
          granted -> {
            respondInTurn(result, granted);
            connection.flushSoon(context);
          },
          context.executor());
    }
  }

  private void respondInTurn(Message result, Optional<Reservation> granted) {
    if (response.hasEnded()) {
      granted.ifPresent(Reservation::release);
    } else if (granted.isPresent()) {
      response.send(result, granted, true);
    } else {
      server.responseBudget().countRefusal();
      end(EtcdError.SLOW_CLIENTS.status());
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
    while (!response.hasEnded() && response.isWritable() && !messageMemory.isWaiting()) {
      Optional<Message> next = streamed.next();
      if (next.isEmpty()) {
        messageMemory.releaseUnlessLoading(streamed);
        streamed.end().ifPresent(this::end);
        break;
      }
      move.awaitResponse(false);
      streamed
          .memory()
          .ifPresentOrElse(
              own -> response.send(next.get(), Optional.of(own), false),
              () -> sendInTurn(next.get()));
    }
  }

  private void sendInTurn(Message next) {
    long bytes = response.bytesToReserve(next);
    if (bytes == 0) {
      messageMemory.release();
      response.send(next, Optional.empty(), false);
    } else if (!server.responseBudget().canEverFit(bytes)) {
      end(EtcdError.EXHAUSTED.status(server.responseBudget().refusalMessage(bytes)));
    } else {
      messageMemory
          .take(bytes)
          .ifPresentOrElse(
              held -> response.send(next, Optional.of(held), false), streamed::takeBack);
    }
  }

  void end(Status status) {
    if (pathUntilDispatch != null && status.code() != Status.Code.OK) {
      server.calls().onEndedEarly(pathUntilDispatch, from, status);
    }
    if (status.equals(CallMove.HANDED_BACK) && !response.hasEnded()) {
      server.moves().countHandBack();
      connection.sendAway(
          true); // This comes first, so that the next attempt gets a new connection.
    }
    response.end(status, clientHasEnded);
    ended();
  }

  /**
   * Ends the call because the member has had no leader for too long. May be called from any thread.
   */
  void failWithoutLeader() {
    context.executor().execute(() -> endNow(EtcdError.NO_LEADER.status()));
  }

  void endNow(Status status) {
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
    if (method != null && method.streams()) {
      context.executor().execute(response::resetIfBlocked);
    }
  }

  /** Releases the call's resources, however it ended. Nothing more can be sent. */
  @Override
  public void ended() {
    phase = Phase.ENDED;
    pathUntilDispatch = null;
    deadlineTimer.cancel(false);
    move.close();
    response.close();
    awaited.cancel(false);
    requests.close();
    if (streamed != null) {
      messageMemory.release();
      connection.tasks().remove(sending);
      streamed.close();
      streamed = null;
    }
  }
}
