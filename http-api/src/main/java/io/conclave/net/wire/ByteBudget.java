package io.conclave.net.wire;

import java.util.concurrent.atomic.AtomicLong;

/**
 * A limit on the total bytes held for one purpose, such as request bodies being read or responses
 * being sent. Each of those is limited by itself, but thousands of connections may hold one each.
 * Thread-safe.
 */
public final class ByteBudget {
  private final long bytesMax;
  private final AtomicLong reserved = new AtomicLong();

  public ByteBudget(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Reserves {@code bytes}. Returns false, and reserves nothing, if they do not fit. */
  public boolean reserve(long bytes) {
    long before = reserved.get();
    while (before + bytes <= bytesMax) {
      long seen = reserved.compareAndExchange(before, before + bytes);
      if (seen == before) {
        return true;
      }
      before = seen;
    }
    return false;
  }

  public void release(long bytes) {
    reserved.addAndGet(-bytes);
  }

  public long reserved() {
    return reserved.get();
  }
}
