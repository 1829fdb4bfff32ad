package io.conclave.net.grpc;

import io.conclave.base.Bytes;
import io.conclave.base.ShortLists;
import io.conclave.keyspace.key.KeyRange;
import java.util.Optional;

/** Classifies v3 calls for the shared limits and for the log of requests. */
public final class CallTraits {
  private static final int KEY_BYTES_MAX = 200;

  /** The key that {@code etcdctl endpoint health} reads. */
  private static final Bytes HEALTH_KEY = Bytes.utf8("health");

  private CallTraits() {}

  /** Whether a call lasts as long as its client or another one wants, and so is never slow. */
  public static boolean waits(Rpc<?, ?> call) {
    return call.streams()
        ? !call.equals(KvService.RANGE_STREAM)
        : call.equals(LockService.LOCK) || call.equals(ElectionService.CAMPAIGN);
  }

  /** Whether a unary request is a write whose client waits only for Raft. */
  static boolean proposes(Rpc<?, ?> call, Message request) {
    return request instanceof TxnRequest txn ? writes(txn) : !call.isRead() && !waits(call);
  }

  private static boolean writes(TxnRequest txn) {
    return ShortLists.any(txn.success(), CallTraits::writes)
        || ShortLists.any(txn.failure(), CallTraits::writes);
  }

  private static boolean writes(RequestOp operation) {
    return operation
        .requestTxn()
        .map(CallTraits::writes)
        .orElse(operation.requestRange().isEmpty());
  }

  /** Whether a unary request is served even on a connection beyond the limit. */
  static boolean isProbe(Rpc<?, ?> call, Message request) {
    return call.service() == Service.HEALTH
        || call.equals(MaintenanceService.STATUS)
        || call.equals(MaintenanceService.ALARM)
        || call.equals(ClusterService.MEMBER_LIST)
        || call.equals(AuthService.AUTHENTICATE)
        || (request instanceof RangeRequest range
            && range.key().equals(HEALTH_KEY)
            && range.rangeEnd().isEmpty());
  }

  /**
   * Returns the keys of a request, shortened for the log. Those of a transaction are the keys of
   * its first operation.
   */
  public static Optional<KeyRange> keys(Message request) {
    KeyRange found = null;
    for (RequestKeys keys : RequestKeys.of(request)) {
      if (!keys.isComparison()) {
        return shortened(keys.range());
      }
      found = found == null ? keys.range() : found;
    }
    return found == null ? Optional.empty() : shortened(found);
  }

  private static Optional<KeyRange> shortened(KeyRange range) {
    Bytes key = range.key();
    Bytes end = range.end();
    return key.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new KeyRange(
                key.slice(0, Math.min(key.length(), KEY_BYTES_MAX)),
                end.slice(0, Math.min(end.length(), KEY_BYTES_MAX))));
  }
}
