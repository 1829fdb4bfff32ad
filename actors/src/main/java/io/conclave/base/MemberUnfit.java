package io.conclave.base;

/**
 * Thrown when the data is intact, but this process can't work with it. The member has to stop, and
 * the message tells the operator how to start it instead.
 */
public abstract sealed class MemberUnfit extends RuntimeException
    permits LaterVersion, HeapTooSmall {
  private static final long serialVersionUID = 1;

  MemberUnfit(String message) {
    super(message);
  }
}
