package io.conclave.net.wire;

/** The body of a request that has not arrived completely. Thread-safe. */
public interface PendingBody {
  /**
   * Returns the length of the body that is still to come, or a negative number if it is unknown.
   */
  long bodyBytes();

  /**
   * Passes the body to {@code reader} as it arrives. If this is never called, the body is
   * discarded.
   */
  void read(Exchange.BodyReader reader);
}
