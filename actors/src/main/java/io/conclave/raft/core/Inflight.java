package io.conclave.raft.core;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Tracks the AppendEntries messages in flight from this member to one peer, and the size of their
 * entries. Messages are numbered and keep their order, so the response to one proves that all
 * earlier ones have left the network: they arrived or were lost. Neither a timeout nor a new term
 * proves that.
 */
final class Inflight {
  private record Sent(long number, long bytes) {}

  private final Deque<Sent> unacknowledged = new ArrayDeque<>();
  private long last;
  private long bytes;

  /**
   * Records a sent message and returns its number.
   *
   * @param size bytes of its entries, 0 if it has none
   */
  long sent(long size) {
    last++;
    if (size > 0) {
      unacknowledged.add(new Sent(last, size));
      bytes += size;
    }
    return last;
  }

  /**
   * Records the peer's response to message {@code number}, which covers all earlier messages; 0
   * covers none.
   */
  void acknowledged(long number) {
    while (!unacknowledged.isEmpty() && unacknowledged.peek().number() <= number) {
      bytes -= unacknowledged.poll().bytes();
    }
  }

  /** The number of the newest message. */
  long last() {
    return last;
  }

  /** Total size of the entries in flight, in bytes. */
  long bytes() {
    return bytes;
  }

  /** Number of messages in flight that carry entries. */
  int messages() {
    return unacknowledged.size();
  }
}
