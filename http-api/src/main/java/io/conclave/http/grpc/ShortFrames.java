package io.conclave.http.grpc;

import io.conclave.http.AnswerRoom;
import io.conclave.http.transport.LoopBuffer;
import io.conclave.raft.core.Bytes;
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
 * Writes a short message and the headers around it as one buffer. Netty's encoder would queue them,
 * and make seven buffers with a promise each. Windows, the table of headers and the state of the
 * stream stay Netty's.
 */
final class ShortFrames {
  /** For the heads of three frames, and the headers of a call that succeeds. */
  private static final int AROUND_BYTES = 96;

  /** For a message before which no other waits. */
  private static final LoopBuffer ALONE = new LoopBuffer(AnswerRoom.SMALL_BYTES + AROUND_BYTES);

  private final GrpcConnection connection;
  private final Http2RemoteFlowController windows;
  private final Http2HeadersEncoder headers;

  ShortFrames(GrpcConnection connection) {
    this.connection = connection;
    this.windows = connection.encoder().flowController();
    this.headers =
        (Http2HeadersEncoder) connection.encoder().configuration().headersConfiguration();
  }

  /** Whether a message is short, overtakes nothing, and the client has room for it. */
  boolean fits(Http2Stream stream, Bytes message) {
    int bytes = GrpcAnswer.PREFIX_BYTES + message.length();
    return bytes <= AnswerRoom.SMALL_BYTES
        && windows.channelHandlerContext().channel().isWritable()
        && !windows.hasFlowControlled(stream)
        && bytes <= windows.windowSize(stream)
        && bytes <= windows.windowSize(connection.connection().connectionStream());
  }

  /**
   * @param head if the answer begins with this message
   * @param message one that {@link #fits}
   * @param trailers if it ends with it
   */
  ChannelFuture write(
      ChannelHandlerContext context,
      Http2Stream stream,
      Optional<Http2Headers> head,
      Bytes message,
      Optional<Http2Headers> trailers) {
    int bytes = GrpcAnswer.PREFIX_BYTES + message.length();
    ByteBuf frames =
        connection.unsent(0) == message.length()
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
      context.close(); // the client's table may lack headers that ours has now
      return context.newFailedFuture(tooLongForClient);
    }
    ChannelFuture written = context.write(frames);
    if (trailers.isPresent()) {
      // Until then it counts among the streams that one client may have.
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
