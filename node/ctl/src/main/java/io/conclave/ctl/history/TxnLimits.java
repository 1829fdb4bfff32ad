package io.conclave.ctl.history;

import io.conclave.net.grpc.ChangeListResponse;

/** The size of a transaction that the member accepts. */
public record TxnLimits(int operations, int bytes) {
  /**
   * No transaction is larger than this, whatever the member's flags are. A request may have 50,000
   * fields, and a guarded write has nine.
   */
  static final TxnLimits LARGEST = new TxnLimits(5000, 64 << 20);

  /** The size of each transaction if a plan needs several, so that other clients wait little. */
  static final TxnLimits BATCH = new TxnLimits(1000, 1 << 20);

  /** Returns the limits that the member reports, but not more than {@link #LARGEST}. */
  static TxnLimits reportedIn(ChangeListResponse response) {
    return new TxnLimits(
        Math.clamp(response.maxTxnOps(), 1, LARGEST.operations),
        Math.clamp(response.maxRequestBytes(), 1, LARGEST.bytes));
  }

  TxnLimits plus(TxnLimits other) {
    return new TxnLimits(
        operations + other.operations,
        (int) Math.min((long) bytes + other.bytes, Integer.MAX_VALUE));
  }

  TxnLimits min(TxnLimits other) {
    return new TxnLimits(Math.min(operations, other.operations), Math.min(bytes, other.bytes));
  }
}
