package io.conclave.testkit.wire;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.Rpc;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.netty.handler.codec.http2.Http2DataFrame;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Frame;
import io.netty.handler.codec.http2.Http2GoAwayFrame;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersFrame;
import io.netty.handler.codec.http2.Http2ResetFrame;
import io.netty.handler.codec.http2.Http2StreamChannelBootstrap;
import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * One call of a {@link GrpcClient}. It keeps the responses until a thread takes them.
 *
 * @param <R> the response
 */
public final class GrpcStream<R extends Message> {
  private final Rpc<?, R> method;
  private final Duration timeout;

  /** An empty element marks the end of the call. */
  private final BlockingQueue<Optional<Bytes>> messages = new LinkedBlockingQueue<>();

  private final CompletableFuture<Long> resetCode = new CompletableFuture<>();
  private boolean endTaken;
  private volatile boolean headersSent;
  private volatile boolean refused;
  final CompletableFuture<GrpcResponse<R>> outcome = new CompletableFuture<>();
  final Channel channel;

  GrpcStream(Channel connection, Rpc<?, R> method, Duration timeout) throws IOException {
    this.method = method;
    this.timeout = timeout;
    var opened = new Http2StreamChannelBootstrap(connection).handler(new Reader()).open();
    opened.awaitUninterruptibly();
    if (!opened.isSuccess()) {
      throw new IOException(opened.cause());
    }
    this.channel = opened.getNow();
  }

  public void send(Message request) {
    sendPart(GrpcClient.framed(Protobuf.encode(request)));
  }

  /** Sends bytes that need not be a whole message. */
  public void sendPart(Bytes part) {
    var _ = writeData(part, false);
  }

  /** Closes the sending side. */
  public void end() {
    var _ = writeData(Bytes.EMPTY, true);
  }

  /** Resets the stream. */
  public void close() {
    var _ = channel.close();
  }

  /** Sets whether the client reads incoming messages. */
  public void read(boolean reads) {
    channel.config().setAutoRead(reads);
  }

  /** Whether a response has arrived that was not taken yet. */
  public boolean hasNext() {
    return messages.stream().anyMatch(Optional::isPresent);
  }

  /** Returns the next response, and fails if the call ends instead. */
  public R next() throws IOException {
    return nextOrEnd().orElseThrow(() -> new EOFException(method.name() + " has ended"));
  }

  /**
   * Returns the next response, or empty at the end of the call.
   *
   * @throws GrpcClient.ErrorStatus once before the end of a call that failed
   * @throws SocketTimeoutException if no response came in time; the call stays open
   */
  public Optional<R> nextOrEnd() throws IOException {
    if (endTaken) {
      return Optional.empty();
    }
    Optional<Bytes> next;
    try {
      next = messages.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    }
    if (next == null) {
      throw new SocketTimeoutException("no response to " + method.name());
    }
    if (next.isPresent()) {
      return Optional.of(GrpcResponse.decode(method, next.get()));
    }
    endTaken = true;
    awaitEnd().requireOk();
    return Optional.empty();
  }

  /** Returns the status code and its message, once the server has ended the call. */
  public String status() throws IOException {
    GrpcResponse<R> end = awaitEnd();
    return end.text().isEmpty() ? end.status() : end.status() + " " + end.text();
  }

  /** Whether the call has failed, and was never sent or was refused by a reset or a GOAWAY. */
  public boolean isUnprocessed() {
    return outcome.isCompletedExceptionally() && (refused || !headersSent);
  }

  /** Waits until the server resets the stream, and returns the error code. */
  public long awaitReset() {
    return resetCode.orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS).join();
  }

  GrpcResponse<R> awaitEnd() throws IOException {
    return awaitEnd(timeout);
  }

  /** Waits at most that long until the server has ended the call. */
  public GrpcResponse<R> awaitEnd(Duration limit) throws IOException {
    try {
      return outcome.get(limit.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw new IOException(Objects.requireNonNull(e.getCause()).getMessage(), e);
    } catch (TimeoutException e) {
      throw new SocketTimeoutException(method.name() + " did not end");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    }
  }

  void writeHeaders(Http2Headers headers, boolean last) {
    var _ =
        channel
            .write(new DefaultHttp2HeadersFrame(headers, last))
            .addListener(written -> headersSent = written.isSuccess());
  }

  ChannelFuture writeData(Bytes data, boolean last) {
    return channel.writeAndFlush(
        new DefaultHttp2DataFrame(Unpooled.wrappedBuffer(data.unsafeArray()), last));
  }

  private final class Reader extends SimpleChannelInboundHandler<Http2Frame> {
    private static final int RESERVED_BYTES_MAX = 256 << 20;

    private final ByteBuf received = Unpooled.buffer();
    private String http = "";
    private Bytes last = Bytes.EMPTY;

    @Override
    protected void channelRead0(ChannelHandlerContext context, Http2Frame frame) {
      if (frame instanceof Http2DataFrame data) {
        received.writeBytes(data.content());
        splitMessages();
        if (data.isEndStream()) {
          finish("", "");
        }
      } else if (frame instanceof Http2HeadersFrame head) {
        Http2Headers headers = head.headers();
        http = headers.get(":status", http).toString();
        if (head.isEndStream()) {
          finish(headers.get("grpc-status", ""), headers.get("grpc-message", ""));
        }
      }
    }

    /** Netty passes a GOAWAY only to the streams above its last stream. */
    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (event instanceof Http2ResetFrame frame) {
        resetCode.complete(frame.errorCode());
      }
      if (event instanceof Http2GoAwayFrame
          || (event instanceof Http2ResetFrame reset
              && reset.errorCode() == Http2Error.REFUSED_STREAM.code())) {
        refused = true;
      }
      context.fireUserEventTriggered(event);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      if (!outcome.isDone()) {
        outcome.completeExceptionally(new IOException(method.name() + " ended without a status"));
        messages.add(Optional.empty());
      }
    }

    private void finish(CharSequence status, CharSequence text) {
      outcome.complete(new GrpcResponse<>(method, http, status.toString(), text.toString(), last));
      messages.add(Optional.empty());
    }

    private void splitMessages() {
      while (received.readableBytes() >= GrpcClient.PREFIX_BYTES
          && received.readableBytes() - GrpcClient.PREFIX_BYTES
              >= received.getUnsignedInt(received.readerIndex() + 1)) {
        int length = received.skipBytes(1).readInt();
        last = Bytes.adopt(ByteBufUtil.getBytes(received.readSlice(length)));
        messages.add(Optional.of(last));
      }
      received.discardReadBytes();
      if (received.readableBytes() >= GrpcClient.PREFIX_BYTES) {
        // Netty grows a buffer in steps of 4 MiB, which would copy a large message many times.
        int announced = (int) Math.min(received.getUnsignedInt(1), RESERVED_BYTES_MAX);
        received.ensureWritable(
            Math.max(0, GrpcClient.PREFIX_BYTES + announced - received.readableBytes()));
      }
    }
  }
}
