package io.conclave.net.grpc;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.metrics.GrpcMetrics;
import io.conclave.net.clients.Client;
import io.conclave.net.clients.ClientTracking;
import io.conclave.net.grpc.Status.Code;
import io.conclave.net.http.OtherProtocol;
import io.conclave.net.http.PercentEncoding;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.transport.SocketFacts;
import io.conclave.net.wire.StreamedBody;
import io.conclave.net.wire.TransferBudget.Holder;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.ReadOnlyHttp2Headers;
import io.netty.util.AsciiString;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.IntConsumer;

/**
 * Writes the response side of one gRPC call: any number of messages, then a status. A call that
 * fails immediately sends only the status.
 */
final class GrpcResponseWriter {
  static final int PREFIX_BYTES = 5;
  private static final AsciiString GRPC = OtherProtocol.GRPC;
  private static final AsciiString CONTENT_TYPE = AsciiString.cached("content-type");
  private static final AsciiString STATUS = AsciiString.cached("grpc-status");
  private static final AsciiString MESSAGE = AsciiString.cached("grpc-message");
  private static final AsciiString OK = AsciiString.cached("200");
  private static final Http2Headers HEAD =
      ReadOnlyHttp2Headers.serverHeaders(false, OK, CONTENT_TYPE, GRPC);
  private static final Http2Headers SUCCESS =
      ReadOnlyHttp2Headers.trailers(false, STATUS, AsciiString.cached("0"));

  /**
   * Limit on the unsent bytes of one call. Once it is reached, no further messages are produced.
   */
  private static final int UNSENT_BYTES_MAX = 64 << 10;

  /** Memory overhead of a waiting message: its buffers, a promise and its reservation. */
  static final int OVERHEAD_BYTES = 512;

  /**
   * Long messages are written in pieces of this size, so that a slow reader's progress is visible.
   */
  private static final int PIECE_BYTES_MAX = 64 << 10;

  /** In {@code grpc-message}, all of printable ASCII except the percent sign stays unescaped. */
  private static final String LITERAL_IN_MESSAGES = " !\"#$&'()*+,-./:;<=>?@[\\]^_`{|}~";

  private final GrpcServer server;
  private final GrpcConnection connection;
  private final ChannelHandlerContext context;
  private final Http2Stream stream;
  private final Runnable onWritable;
  private boolean begun;
  private boolean ended;
  private long unsentBytes;

  /** A message is in Netty's queue, where it waits for the client's window. */
  private boolean queued;

  /** The message that is being sent in pieces, or null. */
  private PiecewiseBody bodyOrNull;

  /** Whether the call ends successfully once {@link #bodyOrNull} has been sent. */
  private boolean endsWithBody;

  /** The counters of the call's method; null if it is unknown, and once its end is counted. */
  private GrpcMetrics.Method countersOrNull;

  /** The result of {@link GrpcMetrics.Method#started}. */
  private long start;

  /** The client, which is known before any message is sent. */
  private Client sender;

  private String path = "";

  /** Whether the call counts as slow if it takes long. */
  private boolean isTimed;

  private Optional<KeyRange> keys = Optional.empty();
  private long requestBytes;
  private long sentBytes;

  private final Runnable sendingPiece = this::sendPiece;

  /**
   * @param onWritable runs, as a separate task, when {@link #isWritable} becomes true again
   */
  GrpcResponseWriter(
      GrpcServer server,
      GrpcConnection connection,
      ChannelHandlerContext context,
      Http2Stream stream,
      Runnable onWritable) {
    this.server = server;
    this.connection = connection;
    this.context = context;
    this.stream = stream;
    this.onWritable = onWritable;
  }

  /** Counts the start of the call, and from now on its responses and its status. */
  void countAs(Rpc<?, ?> method) {
    countersOrNull = server.counters().of(method);
    start = countersOrNull.started();
    path = method.path();
  }

  void attributeTo(Client client) {
    sender = client;
  }

  /** Describes a message of the call for the log of requests. */
  void describe(Rpc<?, ?> method, Message request, int bytes) {
    isTimed = !CallTraits.waits(method);
    keys = keys.isPresent() ? keys : CallTraits.keys(request);
    requestBytes += bytes;
  }

  private void countSentBytes(int bytes) {
    server.counters().countSentBytes(bytes);
    sender.countSentBytes(bytes);
    sentBytes += bytes;
  }

  /** Marks the response as complete. Only the first status of a call is counted. */
  private void markEnded(Code code) {
    ended = true;
    if (countersOrNull != null) {
      long nanos = countersOrNull.handled(code.number(), start);
      countersOrNull = null;
      ClientTracking.Log log = connection.senders().tracking().log();
      if (sender != null && log.wants(isTimed, nanos)) {
        log.add(
            new ClientTracking.EndedRequest(
                sender.id(),
                "gRPC",
                path,
                keys,
                code.number(),
                requestBytes,
                sentBytes,
                isTimed,
                nanos));
      }
    }
  }

  private void countMessage() {
    if (countersOrNull != null) {
      countersOrNull.sent();
    }
  }

  /** Whether a message, or the status, has been sent. */
  boolean hasResponded() {
    return begun || ended;
  }

  /** Whether the response is complete or the stream closed, so that nothing more can be sent. */
  boolean hasEnded() {
    return ended;
  }

  /**
   * Whether another message may be sent. False while too many bytes are unsent, or the last message
   * is waiting for the client's flow control window or being sent in pieces.
   */
  boolean isWritable() {
    return !queued && bodyOrNull == null && unsentBytes < UNSENT_BYTES_MAX;
  }

  /** Returns the memory that a message without a reservation needs now, which may be none. */
  long bytesToReserve(Message message) {
    if (message.isLazy()) {
      return server.longResponses().sendBytes();
    }
    long length = message.encodedBytes();
    return connection.addUnsent(0) + length > ResponseBudget.SMALL_BYTES
        ? length + OVERHEAD_BYTES
        : 0;
  }

  /**
   * Sends a message whose reservation was made before it was built, whole or in pieces.
   *
   * @param isLast whether the call ends successfully with this message
   */
  void sendWithin(Message message, Reservation reserved, boolean isLast) {
    if (server.longResponses().needsPieces(message, Optional.of(reserved))) {
      sendInPieces(message, reserved, isLast);
    } else {
      sendWhole(message, Optional.of(reserved), isLast);
    }
  }

  /** Sends a message for which {@link #bytesToReserve} have been reserved. */
  void send(Message message, Optional<Reservation> reserved, boolean isLast) {
    if (message.isLazy()) {
      sendInPieces(
          message,
          reserved.orElseThrow().withSendBytes(server.longResponses().sendBytes()),
          isLast);
    } else {
      sendWhole(message, reserved, isLast);
    }
  }

  private void sendWhole(Message message, Optional<Reservation> reservation, boolean isLast) {
    int length = Math.toIntExact(message.encodedBytes());
    connection.addUnsent(length);
    Optional<Http2Headers> head = begun ? Optional.empty() : Optional.of(HEAD);
    begun = true;
    unsentBytes += length;
    reservation.ifPresent(held -> held.awaitClient(holder()));

    ShortFrames frames = connection.shortFrames();
    boolean isShort = frames.fits(stream, length);
    countMessage();
    countSentBytes(length);
    if (isLast && isShort) {
      markEnded(Code.OK);
    }
    queued = !isShort;
    ChannelFuture written =
        isShort
            ? frames.write(
                context,
                stream,
                head,
                Protobuf.encode(message),
                isLast ? Optional.of(SUCCESS) : Optional.empty())
            : queue(head, framed(message, length), reservation);
    written.addListener(sent -> {
      reservation.ifPresent(held -> held.recordProgress(length)); // it may be pinned
      reservation.ifPresent(Reservation::release);
      sent(length, !isShort);
    });
    if (isLast) {
      end(Status.OK, true);
    }
  }

  private Holder holder() {
    return Holder.of(this::resetStream, () -> SocketFacts.lags(context.channel()));
  }

  private static void encode(Message message, int pieceBytes, PiecewiseBody body)
      throws LongReply.Refused {
    long length = message.encodedBytes();
    if (length > Integer.MAX_VALUE) {
      // Not ResourceExhausted: some clients would repeat a transaction that is applied.
      throw new LongReply.Refused(EtcdError.RESPONSE_TOO_LARGE.status());
    }
    // The prefix is in the first piece, so that a value that fails early yields a status.
    Protobuf.encode(
        Bytes.adopt(prefix((int) length)),
        message.loading(body),
        body.enlargePieces(pieceBytes, length),
        body::put);
  }

  private static byte[] prefix(int length) {
    return ByteBuffer.allocate(PREFIX_BYTES).putInt(1, length).array();
  }

  private void sendInPieces(Message message, Reservation reserved, boolean isLast) {
    PiecewiseBody body =
        server.longResponses().open(message, reserved, (to, bytes) -> encode(message, bytes, to));
    body.sendThrough(holder());
    bodyOrNull = body;
    endsWithBody = isLast;
    body.begin(() -> context.executor().execute(() -> connection.tasks().add(sendingPiece)));
  }

  /** Passes the next piece to Netty, once the previous one has been written. */
  private void sendPiece() {
    if (bodyOrNull == null) {
      return;
    }
    if (bodyOrNull.state() == StreamedBody.State.BROKEN) {
      endBrokenBody(bodyOrNull.failure().orElseThrow());
      return;
    }
    Optional<ByteBuffer> piece = queued ? Optional.empty() : bodyOrNull.next();
    if (piece.isPresent()) {
      if (!begun) {
        begun = true;
        write(HEAD, false);
      }
      int bytes = piece.get().remaining();
      countSentBytes(bytes);
      queued = true;
      write(Unpooled.wrappedBuffer(piece.get()), bodyOrNull::recordProgress)
          .addListener(sent -> {
            queued = false;
            connection.tasks().add(sendingPiece);
          });
      if (bytes > PIECE_BYTES_MAX) {
        // Encrypting the pieces of all streams in one flush would keep other connections waiting.
        connection.flush(context);
      }
    } else if (!queued && bodyOrNull.state() == StreamedBody.State.WHOLE) {
      countMessage();
      closeBody();
      if (endsWithBody) {
        end(Status.OK, true);
      } else {
        onWritable.run();
      }
    }
  }

  /**
   * The status of an unreadable value follows the piece that is being sent, even within a message.
   * An evicted response can't wait for its client.
   */
  private void endBrokenBody(Status why) {
    if (why.code() == Code.INTERNAL) {
      end(why, endsWithBody);
    } else if (!queued) {
      closeBody();
      end(why, endsWithBody);
    }
  }

  private void closeBody() {
    if (bodyOrNull != null) {
      bodyOrNull.close();
      bodyOrNull = null;
    }
  }

  /**
   * Returns a message with its prefix. It is encoded into a pooled buffer if it will probably leave
   * at once. One that waits for its client would keep the pool's whole chunk alive.
   */
  private ByteBuf framed(Message message, int length) {
    if (message.encoded != null
        || length > PIECE_BYTES_MAX
        || !connection.shortFrames().isUnhindered(stream, length)) {
      return Unpooled.wrappedBuffer(prefix(length), Protobuf.encode(message).unsafeArray());
    }
    ByteBuf data = context.alloc().heapBuffer(PREFIX_BYTES + length).writeByte(0).writeInt(length);
    Protobuf.encode(message, data.array(), data.arrayOffset() + PREFIX_BYTES);
    return data.writerIndex(PREFIX_BYTES + length);
  }

  /** Queues a message in Netty, which sends it as the client's flow control window allows. */
  private ChannelFuture queue(
      Optional<Http2Headers> head, ByteBuf data, Optional<Reservation> reservation) {
    head.ifPresent(fields -> write(fields, false));
    return write(data, bytes -> reservation.ifPresent(held -> held.recordProgress(bytes)));
  }

  private ChannelFuture write(ByteBuf data, IntConsumer onProgress) {
    while (data.readableBytes() > PIECE_BYTES_MAX) {
      write(data.readRetainedSlice(PIECE_BYTES_MAX))
          .addListener(sent -> onProgress.accept(PIECE_BYTES_MAX));
    }
    return write(data);
  }

  private ChannelFuture write(Http2Headers fields, boolean ends) {
    return connection
        .encoder()
        .writeHeaders(context, stream.id(), fields, 0, ends, context.newPromise());
  }

  private ChannelFuture write(ByteBuf data) {
    return connection
        .encoder()
        .writeData(context, stream.id(), data, 0, false, context.newPromise());
  }

  /**
   * Resets the stream, as needed when its reservation is evicted. May be called from any thread.
   * After this error etcd clients restart a watch, and none treats it as permission to repeat a
   * write.
   */
  private void resetStream() {
    context
        .executor()
        .execute(() -> connection.reset(context, stream.id(), Http2Error.INTERNAL_ERROR));
  }

  private void sent(int length, boolean wasQueued) {
    boolean wasWritable = isWritable();
    queued &= !wasQueued;
    unsentBytes -= length;
    connection.addUnsent(-length);
    if (!wasWritable && isWritable() && !ended) {
      context.executor().execute(onWritable);
    }
  }

  /**
   * Ends the call with a status.
   *
   * @param clientHasEnded whether the client has finished sending; if not, the stream is also
   *     reset, so that it stops
   */
  void end(Status status, boolean clientHasEnded) {
    if (ended) {
      return;
    }
    if (countersOrNull != null && status.isOverQuota()) {
      countersOrNull.refusedByQuota();
    }
    markEnded(status.code());
    boolean isWithinMessage = bodyOrNull != null && bodyOrNull.hasBegun();
    closeBody();
    if (isWithinMessage) {
      resetStream(); // a status would wait behind the piece that the client is not reading
      return;
    }
    Http2Headers end = new DefaultHttp2Headers(false, 4);
    if (!begun) {
      end.status(OK).set(CONTENT_TYPE, GRPC);
    }
    end.set(STATUS, Integer.toString(status.code().number()));
    if (status.code() != Code.OK) {
      end.set(MESSAGE, PercentEncoding.encode(Bytes.utf8(status.message()), LITERAL_IN_MESSAGES));
    }
    ChannelFuture written = write(end, true);
    if (clientHasEnded) {
      return;
    }
    if (connection.encoder().flowController().hasFlowControlled(stream)) {
      // An earlier reset would discard the status, and look like a clean end.
      Runnable reset = () -> connection.reset(context, stream.id(), Http2Error.NO_ERROR);
      written.addListener(sent -> connection.tasks().add(reset));
    } else {
      // It leaves with the status, because nginx takes a later reset for its next request's.
      connection
          .encoder()
          .writeRstStream(context, stream.id(), Http2Error.NO_ERROR.code(), context.newPromise());
    }
  }

  /** Resets the stream if its status waits for a client that does not read. */
  void resetIfBlocked() {
    connection.flush(context);
    if (connection.encoder().flowController().hasFlowControlled(stream)) {
      resetStream();
    }
  }

  /** Releases resources after the stream has closed, whether or not the response was complete. */
  void close() {
    markEnded(Code.CANCELED);
    closeBody();
  }
}
