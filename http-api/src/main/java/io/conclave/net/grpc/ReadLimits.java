package io.conclave.net.grpc;

/**
 * Limits the number of values and the nesting depth of a client's message while it is parsed. An
 * empty nested message takes two bytes on the wire, but fifty on the heap.
 */
final class ReadLimits {
  /**
   * Maximum nesting depth. etcd allows 128 operations in a transaction, and each nested transaction
   * counts as one.
   */
  static final int DEPTH_MAX = 300;

  private static final int VALUES_MAX = 50_000;

  /** Allows 256 nested transactions in etcd's log, twice its default, and protects the stack. */
  private static final int TRUSTED_DEPTH_MAX = 515;

  private long left = VALUES_MAX;
  private int depthMax = DEPTH_MAX;

  /** Returns the limits for a server's response or a file, which may list any number of keys. */
  static ReadLimits trusted() {
    var limits = new ReadLimits();
    limits.left = Long.MAX_VALUE;
    limits.depthMax = TRUSTED_DEPTH_MAX;
    return limits;
  }

  void count() throws MalformedMessage {
    if (--left < 0) {
      throw new MalformedMessage("the message has more than " + VALUES_MAX + " fields");
    }
  }

  void checkDepth(int depth) throws MalformedMessage {
    if (depth > depthMax) {
      throw new MalformedMessage("the message is nested deeper than " + depthMax);
    }
  }
}
