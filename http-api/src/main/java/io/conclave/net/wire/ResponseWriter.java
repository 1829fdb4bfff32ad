package io.conclave.net.wire;

import io.conclave.net.transport.LoopBuffer;
import io.conclave.net.transport.SocketFacts;
import io.conclave.net.wire.TransferBudget.Holder;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Writes the responses of one connection, one at a time and in pieces. The next piece is written
 * only when the kernel has accepted the previous one. Must be used on the connection's event loop.
 */
final class ResponseWriter {
  private static final int SWITCHING_PROTOCOLS = 101;
  private static final int SMALL_PIECE_BYTES = 2 << 10;

  /**
   * Maximum size of one write, so that a client that reads a long response slowly shows progress.
   */
  static final int PIECE_BYTES_MAX = 64 << 10;

  /** Maximum framing around the data of a chunk: 16 digits and two CRLFs. */
  private static final int FRAMING_BYTES = 20;

  private static final ByteBuffer NO_BODY = ByteBuffer.allocate(0).asReadOnlyBuffer();
  private static final byte[] LAST_CHUNK = HeadWriter.ascii("0\r\n\r\n");
  private static final LoopBuffer SMALL_PIECE = new LoopBuffer(SMALL_PIECE_BYTES);

  private final Channel channel;
  private final HttpConnection connection;

  private Optional<Response> response = Optional.empty();

  /** The body of the current response, if it is streamed. */
  private Optional<StreamedBody> stream = Optional.empty();

  private boolean inChunks;

  /** The unsent data bytes of the chunk whose size has been sent. */
  private long chunkBytesLeft;

  /** The unsent part of the body, or of the stream's current piece. */
  private ByteBuffer rest = NO_BODY;

  /** Whether a write is pending because the kernel's send buffer is full. */
  private boolean full;

  /**
   * @param connection is notified when the send buffer is full and when a response has been sent
   */
  ResponseWriter(Channel channel, HttpConnection connection) {
    this.channel = channel;
    this.connection = connection;
  }

  /**
   * Writes a short text directly: an interim response, or the connection's final error response.
   */
  void sendNow(byte[] text) {
    channel.writeAndFlush(SMALL_PIECE.take().writeBytes(text));
  }

  /**
   * Starts to send a response.
   *
   * @param request the head of the request that it responds to
   * @param isLast whether the connection is closed after this response
   */
  void send(Response outgoing, Head request, boolean isLast) {
    response = Optional.of(outgoing);
    stream = outgoing.stream();
    rest = stream.isPresent() ? NO_BODY : outgoing.body();
    long length = stream.map(StreamedBody::length).orElse((long) rest.remaining());
    inChunks = length < 0 && !request.isHttp10() && outgoing.status() != SWITCHING_PROTOCOLS;
    HeadWriter text = head(outgoing, request, length, isLast);
    if (request.method().equals("HEAD")) {
      rest = NO_BODY;
      stream.ifPresent(StreamedBody::close);
      stream = Optional.empty();
    }
    stream.ifPresent(body -> body.begin(connection::sendSoon));
    if (stream.isPresent() && !inChunks) {
      pull(); // send any data that is ready together with the head
    }
    int count = Math.min(rest.remaining(), Math.max(0, PIECE_BYTES_MAX - text.length()));
    ByteBuf piece = piece(text.length() + count).writeBytes(text.bytes(), 0, text.length());
    write(take(piece, count));
    sendRest();
  }

  private HeadWriter head(Response outgoing, Head request, long length, boolean isLast) {
    HeadWriter text = HeadWriter.begin(outgoing.status(), outgoing.reason());
    outgoing.writeHeaders(text);
    text.date();
    if (outgoing.status() == SWITCHING_PROTOCOLS) {
      text.text("Connection: Upgrade\r\n");
    } else if (isLast) {
      text.text("Connection: close\r\n");
    } else if (request.isHttp10()) {
      text.text("Connection: keep-alive\r\n");
    }
    if (inChunks) {
      text.text("Transfer-Encoding: chunked\r\n");
    }
    if (!outgoing.contentType().isEmpty()) {
      text.text("Content-Type: ").text(outgoing.contentType()).text("\r\n");
    }
    if (length >= 0 && outgoing.mayHaveBody()) {
      text.text("Content-Length: ").number(length).text("\r\n");
    }
    return text.text("\r\n");
  }

  /** Writes the available data, until the kernel's send buffer is full. */
  void sendRest() {
    if (full && stream.isPresent() && stream.get().state() == StreamedBody.State.BROKEN) {
      connection.cut(); // frees the pending write, whose memory is needed
      return;
    }
    while (response.isPresent() && !full) {
      if (rest.hasRemaining() || pull()) {
        write(inChunks ? chunks() : raw());
      } else if (stream.isEmpty()) {
        end();
        return;
      } else {
        switch (stream.get().state()) {
          case GOING_ON -> {}
          case BROKEN -> connection.cut();
          case WHOLE -> {
            if (chunkBytesLeft > 0) {
              connection.cut();
            } else {
              endStream();
            }
          }
        }
        if (stream.isPresent()) {
          return;
        }
      }
    }
  }

  /** Fetches the stream's next piece. Returns false if it has none now, or there is no stream. */
  private boolean pull() {
    rest = NO_BODY;
    while (stream.isPresent() && !rest.hasRemaining()) {
      Optional<ByteBuffer> next = stream.get().next();
      if (next.isEmpty()) {
        return false;
      }
      rest = next.get();
    }
    return rest.hasRemaining();
  }

  private void endStream() {
    closeStream();
    if (inChunks) {
      write(SMALL_PIECE.take().writeBytes(LAST_CHUNK));
    }
  }

  private ByteBuf raw() {
    int count = Math.min(rest.remaining(), PIECE_BYTES_MAX);
    return take(piece(count), count);
  }

  /**
   * Encodes the next part of a chunk, or several chunks if they are small and already available.
   */
  private ByteBuf chunks() {
    ByteBuf piece =
        piece(Math.min(rest.remaining(), PIECE_BYTES_MAX - FRAMING_BYTES) + FRAMING_BYTES);
    do {
      int count = Math.min(rest.remaining(), piece.writableBytes() - FRAMING_BYTES);
      if (chunkBytesLeft == 0) {
        chunkBytesLeft = rest.remaining() + stream.orElseThrow().bytesToFollow();
        int digits = (67 - Long.numberOfLeadingZeros(chunkBytesLeft)) / 4;
        for (int shift = 4 * (digits - 1); shift >= 0; shift -= 4) {
          piece.writeByte(Character.forDigit((int) (chunkBytesLeft >>> shift) & 15, 16));
        }
        piece.writeShort('\r' << 8 | '\n');
      }
      take(piece, count);
      chunkBytesLeft -= count;
      if (chunkBytesLeft == 0) {
        piece.writeShort('\r' << 8 | '\n');
      }
    } while (!rest.hasRemaining()
        && pull()
        && rest.remaining() <= piece.writableBytes() - FRAMING_BYTES);
    return piece;
  }

  private ByteBuf take(ByteBuf piece, int count) {
    if (response.isPresent()) {
      response.get().onWritten(count);
    }
    int end = rest.limit();
    piece.writeBytes(rest.limit(rest.position() + count));
    rest.limit(end);
    return piece;
  }

  private ByteBuf piece(int bytes) {
    return bytes <= SMALL_PIECE_BYTES
        ? SMALL_PIECE.take()
        : channel.alloc().directBuffer(bytes, bytes);
  }

  private void write(ByteBuf piece) {
    int bytes = piece.readableBytes();
    ChannelFuture taken = channel.writeAndFlush(piece);
    if (!taken.isDone()) {
      full = true;
      response.ifPresent(sent ->
          sent.onBlocked(
              bytes, Holder.of(connection::cut, () -> SocketFacts.lagsInSending(channel))));
      connection.startIdleTimer();
      taken.addListener(done -> {
        full = false;
        connection.stopIdleTimer();
        connection.sendSoon();
      });
    }
  }

  private void end() {
    Response sent = response.orElseThrow();
    response = Optional.empty();
    rest = NO_BODY;
    sent.onFinished();
    connection.onSent();
  }

  /** Notifies the streamed body that the client has closed its side. */
  void readerGone() {
    stream.ifPresent(StreamedBody::readerGone);
  }

  private void closeStream() {
    stream.ifPresent(StreamedBody::close);
    stream = Optional.empty();
  }

  /** Abandons the current response and releases its resources. */
  void close() {
    closeStream();
    response.ifPresent(Response::onFinished);
    response = Optional.empty();
    rest = NO_BODY;
  }
}
