package io.conclave.net.wire;

import java.util.function.BooleanSupplier;

/**
 * A request that may have to wait for the memory of a {@link TransferBudget}.
 *
 * @param client equal for the requests of one client. Clients take turns
 * @param connection an object whose identity stands for the request's connection. The connections
 *     of a client take turns, and the requests of one keep their order
 * @param heldBytes the memory that the request takes while it waits, which limits the queue
 * @param hasGone whether the client has given up
 * @param isRepeated whether the request has had its turn, but needs more memory than it got
 */
public record Waiter(
    Object client, Object connection, long heldBytes, BooleanSupplier hasGone, boolean isRepeated) {
  /** The approximate heap of the objects of any request in progress. */
  public static final int REQUEST_BYTES = 1 << 10;

  private static final int RESERVE_DIVISOR = 8;
  private static final int SMALL_HOLDER_DIVISOR = 16;

  public Waiter(Object client, Object connection, long heldBytes, BooleanSupplier hasGone) {
    this(client, connection, heldBytes, hasGone, false);
  }

  /**
   * Whether a queue has room for a request of {@code bytes}. Beyond its limit lies a reserve for
   * the clients that hold little, so that a client who fills the queue is the only one to be
   * refused.
   */
  public static boolean fits(long bytes, long heldByClient, long heldByAll, long limit) {
    boolean isSmallHolder = heldByClient + bytes <= limit / SMALL_HOLDER_DIVISOR;
    return bytes == 0
        || heldByAll == 0
        || heldByAll + bytes <= limit + (isSmallHolder ? limit / RESERVE_DIVISOR : 0);
  }

  /** Returns a waiter for work that has been admitted, and that the queue never refuses. */
  public static Waiter admitted(Object connection) {
    return new Waiter(connection, connection, 0, () -> false);
  }

  public Waiter repeated() {
    var own = new Object();
    return new Waiter(own, own, 0, hasGone, true);
  }
}
