package io.conclave.net.wire;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;

/**
 * Follows the frame boundaries of a connection to measure a header block that is not complete yet.
 * Netty buffers such a block without reporting it, and it has to count against a memory budget.
 */
final class OpenHeaderBlock {
  private static final int CLIENT_PREFACE_BYTES = 24;
  private static final int TYPE = 3;
  private static final int FLAGS = 4;

  private final byte[] frameHeader = new byte[Http2CodecUtil.FRAME_HEADER_LENGTH];
  private int frameHeaderBytes;
  private int payloadLeft = CLIENT_PREFACE_BYTES;
  private long blockBytes;
  private boolean endsBlock;

  /** Returns the size of the open block after these bytes, without consuming them. */
  long bytesAfter(ByteBuf received) {
    for (int at = received.readerIndex(); at < received.writerIndex(); ) {
      if (payloadLeft > 0) {
        int skipped = Math.min(payloadLeft, received.writerIndex() - at);
        at += skipped;
        payloadLeft -= skipped;
      } else {
        frameHeader[frameHeaderBytes++] = received.getByte(at++);
        if (frameHeaderBytes == frameHeader.length) {
          beginFrame();
        }
      }
      if (endsBlock && payloadLeft == 0) {
        blockBytes = 0;
      }
    }
    return blockBytes;
  }

  private void beginFrame() {
    frameHeaderBytes = 0;
    payloadLeft =
        (frameHeader[0] & 0xff) << 16 | (frameHeader[1] & 0xff) << 8 | frameHeader[2] & 0xff;
    byte type = frameHeader[TYPE];
    boolean isFragment = type == Http2FrameTypes.HEADERS || type == Http2FrameTypes.CONTINUATION;
    boolean isLast = (frameHeader[FLAGS] & Http2Flags.END_HEADERS) != 0;
    // The last fragment keeps the earlier ones buffered until it has arrived.
    blockBytes = isFragment && !isLast ? blockBytes + payloadLeft : blockBytes;
    endsBlock = isFragment && isLast;
  }
}
