package io.conclave.net.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.concurrent.FastThreadLocalThread;

/**
 * One reusable buffer for each event loop, for bytes that are consumed immediately, as most are.
 * Allocating and freeing pooled buffers for the request and the response costs 5 % of a GET.
 */
public final class LoopBuffer {
  private final int bytes;
  private final FastThreadLocal<ByteBuf> buffers;

  /**
   * @param bytes the capacity; keep it small, because a user that retains the buffer holds all of
   *     it
   */
  public LoopBuffer(int bytes) {
    this.bytes = bytes;
    this.buffers =
        new FastThreadLocal<>() {
          @Override
          protected ByteBuf initialValue() {
            return ByteBufAllocator.DEFAULT.directBuffer(bytes, bytes);
          }

          @Override
          protected void onRemoval(ByteBuf buffer) {
            buffer.release();
          }
        };
  }

  /**
   * Returns an empty buffer that the caller must release; a new one if the last is still in use.
   */
  public ByteBuf take() {
    if (!FastThreadLocalThread.currentThreadWillCleanupFastThreadLocals()) {
      return ByteBufAllocator.DEFAULT.directBuffer(
          bytes, bytes); // this thread would never free its own
    }
    if (buffers.get().refCnt() > 1) {
      buffers.remove();
    }
    return buffers.get().retain().clear();
  }
}
