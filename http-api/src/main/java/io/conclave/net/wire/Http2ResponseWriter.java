package io.conclave.net.wire;

import io.conclave.net.wire.TransferBudget.Holder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Writes the response of one {@link Http2Exchange} in pieces. The next piece is produced only when
 * the previous one has passed the client's flow control windows and the kernel has accepted it.
 * Must be used on the connection's event loop.
 */
final class Http2ResponseWriter {
  private static final ByteBuffer NO_BODY = ByteBuffer.allocate(0).asReadOnlyBuffer();

  private final Http2ServerConnection connection;
  private final ChannelHandlerContext context;
  private final Http2Stream stream;
  private final Http2Exchange exchange;
  private final Runnable sending = this::sendNext;

  /** Whether a response has begun, or the stream has closed. */
  private boolean begun;

  /** The response, until it has been written or abandoned. */
  private Optional<Response> response = Optional.empty();

  private Optional<StreamedBody> streamed = Optional.empty();

  /** The unsent part of the body, or of the current piece of a streamed body. */
  private ByteBuffer rest = NO_BODY;

  /** Whether a write is in progress. */
  private boolean writing;

  Http2ResponseWriter(
      Http2ServerConnection connection,
      ChannelHandlerContext context,
      Http2Stream stream,
      Http2Exchange exchange) {
    this.connection = connection;
    this.context = context;
    this.stream = stream;
    this.exchange = exchange;
  }

  boolean hasBegun() {
    return begun;
  }

  void sendContinue() {
    write(new DefaultHttp2Headers().status(HttpResponseStatus.CONTINUE.codeAsText()), false);
    connection.tasks().add(sending); // the queue flushes
  }

  /**
   * Starts to send the response. The headers are sent at once, because they tell the client of a
   * watch that it has begun.
   *
   * @param omitsBody whether the request's method is HEAD
   */
  void send(Response outgoing, boolean omitsBody) {
    begun = true;
    response = Optional.of(outgoing);
    streamed = outgoing.stream();
    rest = streamed.isPresent() ? NO_BODY : outgoing.body();
    long length = streamed.map(StreamedBody::length).orElse((long) rest.remaining());
    Http2Headers headers = headers(outgoing, length);
    if (omitsBody || streamed.isEmpty() && length == 0) {
      await(write(headers, true), 0, true);
    } else {
      write(headers, false);
      streamed.ifPresent(body -> body.begin(this::sendSoon));
    }
    connection.tasks().add(sending);
  }

  private static Http2Headers headers(Response outgoing, long length) {
    Http2Headers headers = new DefaultHttp2Headers(false, 8);
    headers.status(Integer.toString(outgoing.status()));
    outgoing.writeHeaders((name, value) -> {
      if (value.chars().noneMatch(HeadWriter::isControl)) {
        headers.add(name.toLowerCase(Locale.ROOT), value.strip());
      }
    });
    headers.set(HttpHeaderNames.DATE, HeadWriter.currentDate());
    if (!outgoing.contentType().isEmpty()) {
      headers.set(HttpHeaderNames.CONTENT_TYPE, outgoing.contentType());
    }
    if (length >= 0 && outgoing.mayHaveBody()) {
      headers.setLong(HttpHeaderNames.CONTENT_LENGTH, length);
    }
    return headers;
  }

  /** Schedules writing. May be called from any thread. */
  private void sendSoon() {
    exchange.later(() -> connection.tasks().add(sending), () -> {});
  }

  /** Writes the next piece of the body, or its end, if there is one. */
  private void sendNext() {
    if (response.isEmpty()) {
      return;
    }
    if (!writing && pull()) {
      int count = Math.min(rest.remaining(), ResponseWriter.PIECE_BYTES_MAX);
      ByteBuf piece = Unpooled.wrappedBuffer(rest.slice(rest.position(), count));
      rest.position(rest.position() + count);
      response.get().onWritten(count);
      write(piece, streamed.isEmpty() && !rest.hasRemaining());
    } else if (streamed.isPresent() && streamed.get().state() == StreamedBody.State.BROKEN) {
      exchange.cut(); // also frees a pending write, whose memory may be needed
    } else if (!writing && streamed.orElseThrow().state() == StreamedBody.State.WHOLE) {
      write(Unpooled.EMPTY_BUFFER, true);
    }
  }

  /** Returns whether there is data to send, after asking a streamed body for more if necessary. */
  private boolean pull() {
    while (streamed.isPresent() && !rest.hasRemaining()) {
      Optional<ByteBuffer> next = streamed.get().next();
      rest = next.orElse(NO_BODY);
      if (next.isEmpty()) {
        return false;
      }
    }
    return rest.hasRemaining();
  }

  private ChannelFuture write(Http2Headers headers, boolean isLast) {
    return connection
        .encoder()
        .writeHeaders(context, stream.id(), headers, 0, isLast, context.newPromise());
  }

  private void write(ByteBuf piece, boolean isLast) {
    int bytes = piece.readableBytes();
    await(
        connection
            .encoder()
            .writeData(context, stream.id(), piece, 0, isLast, context.newPromise()),
        bytes,
        isLast);
  }

  private void await(ChannelFuture written, int bytes, boolean isLast) {
    writing = true;
    response.ifPresent(
        sent -> sent.onBlocked(bytes, Holder.of(exchange::cut, exchange::waitsForMember)));
    exchange.startIdleTimer();
    written.addListener(done -> {
      writing = false;
      exchange.stopIdleTimer();
      if (!done.isSuccess()) {
        close();
        exchange.cut();
      } else if (isLast) {
        close();
        resetIfClientKeepsSending();
      } else {
        connection.tasks().add(sending);
      }
    });
  }

  /**
   * Stops a client that still sends its request after the whole response (RFC 9113 §8.1). The reset
   * is delayed, because some clients discard the response if it comes at once.
   */
  private void resetIfClientKeepsSending() {
    if (stream.state().remoteSideOpen()) {
      Runnable reset = () -> connection.reset(context, stream.id(), Http2Error.NO_ERROR);
      context.executor().schedule(reset, HttpConnection.LINGER_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /** Releases the response, whether or not it is complete. Nothing more is sent. */
  void close() {
    begun = true;
    response.ifPresent(Response::discard);
    response = Optional.empty();
    streamed = Optional.empty();
    rest = NO_BODY;
  }
}
