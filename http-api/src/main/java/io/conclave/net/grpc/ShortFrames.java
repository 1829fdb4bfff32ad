package io.conclave.net.grpc;

import io.conclave.base.Bytes;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.transport.LoopBuffer;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.Optional;

/**
 * Writes a short message and the header frames around it as one buffer. Netty's encoder would queue
 * them, and create seven buffers with a promise each. Netty still keeps the flow control windows,
 * the HPACK table and the stream state.
 */
final class ShortFrames {
  /** Space for three frame headers, and for the headers and trailers of a successful call. */
  private static final int AROUND_BYTES = 96;

  /** The reusable buffer for a message that is the only unsent one on its connection. */
  private static final LoopBuffer ALONE = new LoopBuffer(ResponseBudget.SMALL_BYTES + AROUND_BYTES);

  private final GrpcConnection connection;
  private final Http2RemoteFlowController windows;
  private final Http2HeadersEncoder headers;

  ShortFrames(GrpcConnection connection) {
    this.connection = connection;
    this.windows = connection.encoder().flowController();
    this.headers =
        (Http2HeadersEncoder) connection.encoder().configuration().headersConfiguration();
  }

  /** Whether a message of this length is short and {@linkplain #isUnhindered unhindered}. */
  boolean fits(Http2Stream stream, int length) {
    return GrpcResponseWriter.PREFIX_BYTES + length <= ResponseBudget.SMALL_BYTES
        && isUnhindered(stream, length);
  }

  /**
   * Whether a message would overtake no queued data, and fits the client's flow control windows.
   */
  boolean isUnhindered(Http2Stream stream, int length) {
    int bytes = GrpcResponseWriter.PREFIX_BYTES + length;
    return windows.channelHandlerContext().channel().isWritable()
        && !windows.hasFlowControlled(stream)
        && bytes <= windows.windowSize(stream)
        && bytes <= windows.windowSize(connection.connection().connectionStream());
  }

  /**
   * @param head the response headers, if this is the first message
   * @param message a message that {@link #fits}
   * @param trailers the trailers, if this is the last message
   */
  ChannelFuture write(
      ChannelHandlerContext context,
      Http2Stream stream,
      Optional<Http2Headers> head,
      Bytes message,
      Optional<Http2Headers> trailers) {
    int bytes = GrpcResponseWriter.PREFIX_BYTES + message.length();
    ByteBuf frames =
        connection.addUnsent(0) == message.length()
            ? ALONE.take()
            : context.alloc().directBuffer(bytes + AROUND_BYTES);
    try {
      windows.incrementWindowSize(stream, -bytes);
      windows.incrementWindowSize(connection.connection().connectionStream(), -bytes);
      if (head.isPresent()) {
        addHeaders(frames, stream, head.get(), Http2Flags.END_HEADERS);
      }
      frames.writeMedium(bytes).writeByte(Http2FrameTypes.DATA).writeByte(0).writeInt(stream.id());
      frames.writeByte(0).writeInt(message.length()).writeBytes(message.unsafeArray());
      if (trailers.isPresent()) {
        addHeaders(frames, stream, trailers.get(), Http2Flags.END_HEADERS | Http2Flags.END_STREAM);
      }
    } catch (Http2Exception tooLongForClient) {
      frames.release();
      context.close(); // the client's HPACK table may now differ from ours
      return context.newFailedFuture(tooLongForClient);
    }
    ChannelFuture written = context.write(frames);
    if (trailers.isPresent()) {
      // Until the write completes, the stream counts against the client's limit.
      written.addListener(sent -> connection.closeStreamLocal(stream, written));
    }
    return written;
  }

  private void addHeaders(ByteBuf frames, Http2Stream stream, Http2Headers fields, int flags)
      throws Http2Exception {
    int begin = frames.writerIndex();
    frames.writeMedium(0).writeByte(Http2FrameTypes.HEADERS).writeByte(flags).writeInt(stream.id());
    headers.encodeHeaders(stream.id(), fields, frames);
    frames.setMedium(begin, frames.writerIndex() - begin - Http2CodecUtil.FRAME_HEADER_LENGTH);
    stream.headersSent(false);
  }
}
