package io.conclave.net.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The measurement of incomplete header blocks, however the bytes are split into reads. */
final class OpenHeaderBlockTest {
  private final OpenHeaderBlock block = new OpenHeaderBlock();

  private static ByteBuf frame(byte type, int flags, int length) {
    return Unpooled.buffer()
        .writeMedium(length)
        .writeByte(type)
        .writeByte(flags)
        .writeInt(1)
        .writeZero(length);
  }

  private long after(ByteBuf received, int readBytes) {
    long open = -1;
    while (received.isReadable()) {
      open = block.bytesAfter(received.readSlice(Math.min(readBytes, received.readableBytes())));
    }
    return open;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 7, 100_000})
  void countsFragmentsUntilTheLastOneIsComplete(int readBytes) {
    assertEquals(0, after(Http2CodecUtil.connectionPrefaceBuf(), readBytes));
    assertEquals(0, after(frame(Http2FrameTypes.DATA, 0, 300), readBytes));
    assertEquals(500, after(frame(Http2FrameTypes.HEADERS, 0, 500), readBytes));
    assertEquals(800, after(frame(Http2FrameTypes.CONTINUATION, 0, 300), readBytes));
    ByteBuf last = frame(Http2FrameTypes.CONTINUATION, Http2Flags.END_HEADERS, 100);
    assertEquals(800, after(last.readSlice(50), readBytes));
    assertEquals(0, after(last, readBytes));
  }
}
