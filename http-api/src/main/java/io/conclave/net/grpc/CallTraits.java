package io.conclave.net.grpc;

import io.conclave.base.Bytes;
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
    return switch (request) {
      case RangeRequest range -> shortened(range.key(), range.rangeEnd());
      case PutRequest put -> shortened(put.key(), Bytes.EMPTY);
      case DeleteRangeRequest delete -> shortened(delete.key(), delete.rangeEnd());
      case Compare compare -> shortened(compare.key(), compare.rangeEnd());
      case TxnRequest txn when !txn.success().isEmpty() -> keys(txn.success().getFirst());
      case TxnRequest txn when !txn.failure().isEmpty() -> keys(txn.failure().getFirst());
      case TxnRequest txn when !txn.compare().isEmpty() -> keys(txn.compare().getFirst());
      case WatchRequest watch ->
          watch.createRequest().flatMap(create -> shortened(create.key(), create.rangeEnd()));
      case RequestOp operation ->
          Optional.<Message>empty()
              .or(operation::requestPut)
              .or(operation::requestRange)
              .or(operation::requestDeleteRange)
              .or(operation::requestTxn)
              .flatMap(CallTraits::keys);
      default -> Optional.empty();
    };
  }

  private static Optional<KeyRange> shortened(Bytes key, Bytes end) {
    return key.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new KeyRange(
                key.slice(0, Math.min(key.length(), KEY_BYTES_MAX)),
                end.slice(0, Math.min(end.length(), KEY_BYTES_MAX))));
  }
}
