package io.conclave.net.grpc;

import io.conclave.settings.PlannedHeap;
import java.util.concurrent.Semaphore;

/**
 * Limits the number of values and the nesting depth of a client's message while it is parsed. An
 * empty nested message takes two bytes on the wire, but fifty on the heap.
 */
public final class ReadLimits {
  /**
   * Maximum nesting depth. etcd allows 128 operations in a transaction, and each nested transaction
   * counts as one.
   */
  static final int DEPTH_MAX = 300;

  /** The limit on values, unless transactions may be so large that they need more. */
  static final int VALUES_MAX = 50_000;

  /** Covers one comparison and one operation in each branch, with all their fields. */
  private static final int OPERATION_VALUES = 40;

  /** Keeps all large messages together below about a quarter of the heap. */
  private static final int HEAP_BYTES_PER_VALUE = 256;

  /** The number of values that one permit of the shared budget covers. */
  private static final int STEP_VALUES = 1024;

  /** Allows 256 nested transactions in etcd's log, twice its default, and protects the stack. */
  private static final int TRUSTED_DEPTH_MAX = 515;

  private final long valuesMax;
  private final Semaphore shared;
  private int heldPermits;
  private long values;
  private int depthMax = DEPTH_MAX;

  ReadLimits(long valuesMax) {
    this(valuesMax, new Semaphore(Integer.MAX_VALUE));
  }

  /** Creates limits that charge {@code shared} for the values beyond {@link #VALUES_MAX}. */
  ReadLimits(long valuesMax, Semaphore shared) {
    this.valuesMax = valuesMax;
    this.shared = shared;
  }

  /** Returns a budget for all requests of a server, which admits one of the largest. */
  static Semaphore newBudget() {
    long permits = PlannedHeap.maximum() / HEAP_BYTES_PER_VALUE / STEP_VALUES;
    return new Semaphore(Math.clamp(permits, 0, Integer.MAX_VALUE));
  }

  /** Returns the message's memory to the budget, when its call has ended. */
  public void release() {
    if (heldPermits > 0) {
      shared.release(heldPermits);
      heldPermits = 0;
    }
  }

  /** Returns the limit on values that admits transactions of this size, if the heap holds them. */
  public static long valuesMax(long txnOperationsMax) {
    return Math.max(VALUES_MAX, Math.min(txnOperationsMax, operationsInHeap()) * OPERATION_VALUES);
  }

  /** Returns the number of operations that the heap allows, even if they set all their fields. */
  public static long operationsInHeap() {
    return PlannedHeap.maximum() / HEAP_BYTES_PER_VALUE / OPERATION_VALUES;
  }

  /** Returns the limits for a server's response or a file, which may list any number of keys. */
  static ReadLimits trusted() {
    var limits = new ReadLimits(Long.MAX_VALUE);
    limits.depthMax = TRUSTED_DEPTH_MAX;
    return limits;
  }

  void count() throws MalformedMessage {
    if (++values > valuesMax) {
      throw new MalformedMessage(
          "the message has more than "
              + valuesMax
              + " fields: split it, or raise --max-txn-ops and the heap");
    }
    if (values > VALUES_MAX && values % STEP_VALUES == 0) {
      if (!shared.tryAcquire()) {
        throw MalformedMessage.overBudget();
      }
      heldPermits++;
    }
  }

  void checkDepth(int depth) throws MalformedMessage {
    if (depth > depthMax) {
      throw new MalformedMessage("the message is nested deeper than " + depthMax);
    }
  }
}
