package io.conclave.net.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2FrameReader;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2FrameReader;
import io.netty.handler.codec.http2.Http2Headers;

/**
 * Finds out whether the first request of an HTTP/2 connection is a gRPC call, without consuming the
 * input or responding to it.
 */
final class FirstRequest extends Http2FrameAdapter implements AutoCloseable {
  private static final int CLIENT_PREFACE_BYTES = 24;
  private static final int HEADERS_BYTES_MAX = 64 << 10;

  private final Http2FrameReader frames =
      new DefaultHttp2FrameReader(new DefaultHttp2HeadersDecoder(false, HEADERS_BYTES_MAX));

  private int parsedBytes = CLIENT_PREFACE_BYTES;
  private boolean decided;
  private boolean isPlain;

  /**
   * Returns true once the first request has arrived and is not a gRPC call.
   *
   * @param received all input so far; each call parses only what is new
   */
  boolean isPlainHttp(ChannelHandlerContext context, ByteBuf received) {
    if (!decided && received.writerIndex() > parsedBytes) {
      ByteBuf unparsed = received.duplicate().readerIndex(parsedBytes);
      try {
        frames.readFrame(context, unparsed, this);
      } catch (Http2Exception malformed) {
        decided = true; // the connection reports the error when it is served
      }
      parsedBytes = unparsed.readerIndex();
    }
    return isPlain;
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext context, int id, Http2Headers headers, int padding, boolean end) {
    isPlain |= !decided && !OtherProtocol.isCall(headers);
    decided = true;
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext context,
      int id,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean end) {
    onHeadersRead(context, id, headers, padding, end);
  }

  @Override
  public void close() {
    frames.close();
  }
}
