package io.conclave.ctl.archive.store;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.LongConsumer;

/** Reports its position after each block that is read. */
final class ObservedStream extends FilterInputStream {
  private final LongConsumer observer;
  private long position;

  ObservedStream(InputStream source, LongConsumer observer) {
    super(source);
    this.observer = observer;
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    int count = in.read(bytes, offset, length);
    position += Math.max(0, count);
    observer.accept(position);
    return count;
  }
}
