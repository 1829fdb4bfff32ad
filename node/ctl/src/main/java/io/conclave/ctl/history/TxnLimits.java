package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.Compare;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.TxnRequest;
import java.util.Collections;
import java.util.List;

/**
 * The size of a transaction that the member accepts. No call reports {@code --max-txn-ops} and
 * {@code --max-request-bytes}, so they are found with requests that change nothing.
 */
record TxnLimits(int operations, int bytes) {
  /**
   * No transaction is larger than this, whatever the member's flags are. A request may have 50,000
   * fields, and a guarded write has nine.
   */
  static final TxnLimits LARGEST = new TxnLimits(5000, 64 << 20);

  /** The size of each transaction if a plan needs several, so that other clients wait little. */
  static final TxnLimits BATCH = new TxnLimits(1000, 1 << 20);

  private static final KeyRange NO_KEYS = new KeyRange(Bytes.utf8("b"), Bytes.utf8("a"));

  private interface Probe {
    boolean fits(int size) throws StoreFailure;
  }

  /** Returns the member's limit on operations, but not more than {@code wanted}. */
  static int findOperations(Store store, int wanted) throws StoreFailure {
    return largest(wanted, count -> accepts(store, withOperations(count)));
  }

  /** Returns the member's limit on the size of a request, but not more than {@code wanted}. */
  static int findBytes(Store store, int wanted) throws StoreFailure {
    return largest(wanted, size -> accepts(store, withBytes(size)));
  }

  TxnLimits min(TxnLimits other) {
    return new TxnLimits(Math.min(operations, other.operations), Math.min(bytes, other.bytes));
  }

  private static int largest(int wanted, Probe probe) throws StoreFailure {
    if (probe.fits(wanted)) {
      return wanted;
    }
    int fitting = 1;
    int refused = wanted;
    while (refused - fitting > 1) {
      int middle = (fitting + refused) >>> 1;
      if (probe.fits(middle)) {
        fitting = middle;
      } else {
        refused = middle;
      }
    }
    return fitting;
  }

  private static TxnRequest withOperations(int count) {
    return probe(
        Collections.nCopies(count, new Compare().key(NO_KEYS.key()).rangeEnd(NO_KEYS.end())));
  }

  private static TxnRequest withBytes(int size) {
    long padding = Math.max(0, size - padded(0).encodedBytes());
    long excess = padded(padding).encodedBytes() - size; // the lengths of the fields have grown
    return padded(Math.max(0, padding - excess));
  }

  private static TxnRequest padded(long bytes) {
    Bytes padding = Bytes.adopt(new byte[(int) bytes]);
    return probe(List.of(new Compare().key(NO_KEYS.key()).rangeEnd(NO_KEYS.end()).value(padding)));
  }

  /**
   * Returns a write, since only writes have the size limit. It reads a future revision, so the
   * member refuses it after checking the limits, and does not append it to the log.
   */
  private static TxnRequest probe(List<Compare> compares) {
    RangeRequest future = Store.rangeOf(NO_KEYS).revision(Long.MAX_VALUE);
    return new TxnRequest()
        .compare(compares)
        .success(List.of(Store.range(future)))
        .failure(List.of(Store.delete(NO_KEYS)));
  }

  private static boolean accepts(Store store, TxnRequest probe) throws StoreFailure {
    try {
      store.txn(probe);
      return true;
    } catch (StoreFailure refusal) {
      if (refusal.isTemporary()) {
        throw refusal;
      }
      return !refusal.isTooLarge() && !refusal.hasTooManyOperations();
    }
  }
}
