package io.conclave.collection;

import java.util.Iterator;

/** An iterator of which a few steps take a long time. */
public interface BlockingIterator<T> extends Iterator<T> {
  /** Whether the next call of {@link #next} is such a step. */
  boolean nextIsLong();

  /** Whether it is such a step, and may read the disk. */
  boolean nextMayBlock();
}
