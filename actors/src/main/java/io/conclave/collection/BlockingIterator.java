package io.conclave.collection;

import java.util.Iterator;

/** An iterator of which a few steps may read the disk for a long time. */
public interface BlockingIterator<T> extends Iterator<T> {
  /** Whether the next call of {@link #next} is such a step. */
  boolean nextMayBlock();
}
