package io.conclave.proxy;

import io.conclave.net.wire.ChunkedBody;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Decodes the responses of a member, and tracks the sizes of their chunks, which Netty does not
 * reveal. So the proxy can pass each chunk on as one chunk without holding it whole.
 */
final class ResponseDecoder extends HttpResponseDecoder {
  private static final int LINE_BYTES_MAX = 4 << 10;
  private static final int HEAD_BYTES_MAX = 64 << 10;
  private static final int PART_BYTES_MAX = 16 << 10;

  private final BooleanSupplier isHeadRequest;
  private Optional<ChunkedBody> chunks = Optional.empty();

  ResponseDecoder(BooleanSupplier isHeadRequest) {
    super(LINE_BYTES_MAX, HEAD_BYTES_MAX, PART_BYTES_MAX);
    this.isHeadRequest = isHeadRequest;
  }

  /** Returns how many bytes of the same chunk follow the part that was decoded last. */
  long bytesToFollow() {
    return chunks.map(ChunkedBody::missingBytes).orElse(0L);
  }

  @Override
  protected boolean isContentAlwaysEmpty(HttpMessage head) {
    return isHeadRequest.getAsBoolean() || super.isContentAlwaysEmpty(head);
  }

  /** Netty decodes a head or one part of a chunk in each call, and delivers it before the next. */
  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf input, List<Object> parts)
      throws Exception {
    int from = input.readerIndex();
    super.decode(context, input, parts);
    chunks.ifPresent(
        body -> track(body, ByteBufUtil.getBytes(input, from, input.readerIndex() - from)));
    for (Object part : parts) {
      if (part instanceof LastHttpContent) {
        chunks = Optional.empty();
      } else if (part instanceof HttpMessage head && HttpUtil.isTransferEncodingChunked(head)) {
        chunks = Optional.of(new ChunkedBody());
      }
    }
  }

  private static void track(ChunkedBody body, byte[] consumed) {
    int at = 0;
    int dataBytes;
    do {
      dataBytes = body.read(consumed, at, consumed.length);
      at = body.end() + dataBytes;
    } while (dataBytes > 0);
  }
}
