package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import java.util.Collections;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the limits of etcd, which does not report them. The probes are transactions without writes,
 * so they do not reach the log.
 */
final class EtcdLimits {
  private static final int BYTES_DEFAULT = 3 << 19;

  /** Every usable etcd accepts a request of this size. */
  private static final int SMALL_BYTES = 8 << 10;

  /** etcd's gRPC server accepts messages that exceed {@code --max-request-bytes} by this much. */
  private static final int GRPC_ALLOWANCE = 512 << 10;

  /** etcd adds an id and the user's name to a request before it checks the size. */
  private static final int HEADER_BYTES = 256;

  /** This exceeds the largest limit that etcd recommends, which is 10 MiB. */
  private static final int PROBE_BYTES = 11 << 20;

  private static final Pattern REFUSAL =
      Pattern.compile("received message larger than max \\(\\d+ vs\\. (\\d{1,9})\\)");

  private EtcdLimits() {}

  /** Returns the limits as far as they matter for a transaction of the wanted size. */
  static TxnLimits probe(Store store, TxnLimits wanted) throws StoreFailure {
    return new TxnLimits(
        operations(store, Math.min(wanted.operations(), TxnLimits.LARGEST.operations())),
        wanted.bytes() <= SMALL_BYTES ? SMALL_BYTES : bytes(store) - HEADER_BYTES);
  }

  private static int operations(Store store, int wanted) throws StoreFailure {
    int accepted = 1;
    int refused = wanted + 1;
    for (int next = wanted; accepted < next; next = (accepted + refused) / 2) {
      if (fits(store, reads(next, 1))) {
        accepted = next;
      } else {
        refused = next;
      }
    }
    return accepted;
  }

  private static boolean fits(Store store, TxnRequest probe) throws StoreFailure {
    try {
      store.txn(probe);
    } catch (StoreFailure failure) {
      if (failure.hasTooManyOperations() || failure.isTooLarge()) {
        return false;
      }
      if (!failure.isDenied()) { // The limits are checked before the permissions.
        throw failure;
      }
    }
    return true;
  }

  /** gRPC refuses a message by its announced length, and names its limit. */
  private static int bytes(Store store) {
    try {
      store.txn(reads(1, PROBE_BYTES));
      return PROBE_BYTES - GRPC_ALLOWANCE;
    } catch (StoreFailure failure) {
      Matcher limit = REFUSAL.matcher(String.valueOf(failure.getMessage()));
      int named = limit.find() ? Integer.parseInt(limit.group(1)) - GRPC_ALLOWANCE : 0;
      return named > HEADER_BYTES ? named : BYTES_DEFAULT;
    }
  }

  private static TxnRequest reads(int count, int keyBytes) {
    RequestOp read = Store.range(new RangeRequest().key(Bytes.adopt(new byte[keyBytes])));
    return new TxnRequest().failure(Collections.nCopies(count, read));
  }
}
