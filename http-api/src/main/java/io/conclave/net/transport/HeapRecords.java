package io.conclave.net.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslHandler;

/**
 * Gives the JDK's TLS engine its records in pooled heap buffers, which it decrypts in place. From a
 * socket's direct buffer, it would copy each record through several new arrays.
 */
final class HeapRecords {
  private HeapRecords() {}

  /** Configures a new handler, and returns it. BoringSSL reads direct buffers without a copy. */
  static SslHandler in(SslHandler tls) {
    if (!(tls.engine() instanceof ReferenceCountedOpenSslEngine)) {
      tls.setCumulator(HeapRecords::cumulate);
    }
    return tls;
  }

  private static ByteBuf cumulate(ByteBufAllocator pool, ByteBuf held, ByteBuf more) {
    if (held.isReadable() && held.hasArray() && held.refCnt() == 1) {
      try {
        return held.discardSomeReadBytes().writeBytes(more);
      } finally {
        more.release();
      }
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
}
