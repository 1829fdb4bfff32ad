package io.conclave.net.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslHandler;

/**
 * Gives the JDK's TLS engine its records in pooled heap buffers, which it decrypts in place. From a
 * socket's direct buffer, it would copy each record through several new arrays. An incomplete
 * record waits outside the heap, because no budget counts it.
 */
final class HeapRecords {
  /**
   * The JDK's engine puts at most this much into a record of TLS 1.3, because it adds padding.
   * Netty would offer it 16 KiB, and then copy all following data to join it with the rest.
   */
  private static final int CONTENT_BYTES_MAX = 16_367;

  private static final int HEADER_BYTES = 5;

  private HeapRecords() {}

  /** Configures a new handler, and returns it. BoringSSL reads direct buffers without a copy. */
  static SslHandler in(SslHandler tls) {
    if (!(tls.engine() instanceof ReferenceCountedOpenSslEngine)) {
      tls.setCumulator(HeapRecords::cumulate);
      tls.setWrapDataSize(CONTENT_BYTES_MAX);
    }
    return tls;
  }

  static ByteBuf cumulate(ByteBufAllocator pool, ByteBuf held, ByteBuf more) {
    if (!endsWithRecord(held, more)) {
      return ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(pool, held, more);
    }
    try {
      return pool.heapBuffer(held.readableBytes() + more.readableBytes())
          .writeBytes(held)
          .writeBytes(more);
    } finally {
      held.release();
      more.release();
    }
  }

  private static boolean endsWithRecord(ByteBuf held, ByteBuf more) {
    int bytes = held.readableBytes() + more.readableBytes();
    int at = 0;
    while (at + HEADER_BYTES <= bytes) {
      // The header ends with the length of the rest.
      at += HEADER_BYTES + (byteAt(held, more, at + 3) << Byte.SIZE | byteAt(held, more, at + 4));
    }
    return at == bytes;
  }

  private static int byteAt(ByteBuf held, ByteBuf more, int at) {
    return at < held.readableBytes()
        ? held.getUnsignedByte(held.readerIndex() + at)
        : more.getUnsignedByte(more.readerIndex() + at - held.readableBytes());
  }
}
