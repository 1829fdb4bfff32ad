package io.conclave.api.v3;

import io.conclave.api.keys.KeyLimits;
import io.conclave.base.Bytes;
import io.conclave.base.ShortLists;
import io.conclave.keyspace.command.Expansion;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.Bounds;
import io.conclave.keyspace.command.KeyOperation.Compare;
import io.conclave.keyspace.command.KeyOperation.DeleteRange;
import io.conclave.keyspace.command.KeyOperation.Order;
import io.conclave.keyspace.command.KeyOperation.Put;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.Relation;
import io.conclave.keyspace.command.KeyOperation.SortTarget;
import io.conclave.keyspace.command.KeyOperation.Target;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.CompactionRequest;
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LongReply.Refused;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.settings.PlannedHeap;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Validates a KV request and converts it to a {@link KeyOperation}. It refuses what etcd refuses,
 * with the same messages.
 */
final class KeyRequests {
  /**
   * Maximum nesting of transactions, regardless of --max-txn-ops: members decode at most 200
   * levels.
   */
  private static final int DEPTH_MAX = 129;

  /**
   * Limit on the ranges of a request, including nested transactions. Each range may visit all keys,
   * and copies up to 4 KiB of them before the memory for the response is reserved.
   */
  private static final int RANGES_MAX = 1_024;

  /**
   * Limit on the {@link Expansion} of one write. That takes new memory even if the keys exist,
   * because readers keep the earlier tree, and each member may propose such a write at once.
   */
  private static final long EXPANSION_BYTES_MAX = PlannedHeap.maximum() / 12;

  /** This many puts with usual keys stay within that limit, whatever their values are. */
  static final long USUAL_PUTS_MAX = EXPANSION_BYTES_MAX / (5 << 10);

  private final KeyLimits limits;

  KeyRequests(KeyLimits limits) {
    this.limits = limits;
  }

  KeyOperation read(Message request) throws Refused {
    KeyOperation operation = read(request, limits.txnOperationsMax());
    if (depth(operation) > DEPTH_MAX) {
      throw new Refused(EtcdError.TXN_TOO_DEEP.status(DEPTH_MAX));
    }
    int rangesMax = Math.max(RANGES_MAX, 2 * limits.txnOperationsMax());
    if (ranges(operation) > rangesMax) {
      throw new Refused(EtcdError.TOO_MANY_RANGES.status(rangesMax));
    }
    if (operation instanceof Txn txn
        && (WrittenKeys.overlap(txn.success()) || WrittenKeys.overlap(txn.failure()))) {
      throw new Refused(EtcdError.DUPLICATE_KEY.status());
    }
    if (!operation.isRead()) {
      checkSize(request.encodedBytes(), limits.requestBytesMax());
      long expansionBytes = Expansion.bytesOf(operation);
      if (expansionBytes > EXPANSION_BYTES_MAX) {
        throw new Refused(EtcdError.EXPANDS_TOO_MUCH.status(expansionBytes, EXPANSION_BYTES_MAX));
      }
    }
    return operation;
  }

  /** Validates a put that the lock or election service makes for a client. */
  Put put(Bytes key, Bytes value, long lease) throws Refused {
    checkKey(key, 0);
    checkSize(value.length(), limits.valueBytesMax());
    checkSize((long) key.length() + value.length(), limits.requestBytesMax());
    return new Put(key, value, lease, false, false, false);
  }

  /** Validates a deletion that the lock or election service makes for a client. */
  DeleteRange delete(Bytes key) throws Refused {
    checkKey(key, 0);
    checkSize(key.length(), limits.requestBytesMax());
    return new DeleteRange(KeyRange.of(key), false);
  }

  private static void checkSize(long bytes, long bytesMax) throws Refused {
    if (bytes > bytesMax) {
      throw new Refused(EtcdError.REQUEST_TOO_LARGE.status());
    }
  }

  private static long ranges(KeyOperation operation) {
    if (operation instanceof Txn txn) {
      return ShortLists.sum(txn.success(), KeyRequests::ranges)
          + ShortLists.sum(txn.failure(), KeyRequests::ranges);
    }
    return operation instanceof Range ? 1 : 0;
  }

  private static int depth(KeyOperation operation) {
    if (!(operation instanceof Txn txn)) {
      return 0;
    }
    int deepest = 0;
    for (List<KeyOperation> branch : List.of(txn.success(), txn.failure())) {
      for (KeyOperation each : branch) {
        deepest = Math.max(deepest, depth(each));
      }
    }
    return 1 + deepest;
  }

  private KeyOperation read(Message request, int operationsMax) throws Refused {
    return switch ((KvService.Request) request) {
      case RangeRequest range -> range(range);
      case PutRequest put -> put(put);
      case DeleteRangeRequest delete ->
          new DeleteRange(keys(delete.key(), delete.rangeEnd()), delete.prevKv());
      case TxnRequest txn -> txn(txn, operationsMax);
      case CompactionRequest compaction ->
          throw new IllegalArgumentException("a compaction is not an operation on keys");
    };
  }

  private Range range(RangeRequest request) throws Refused {
    return new Range(
        keys(request.key(), request.rangeEnd()),
        Math.max(0, request.limit()),
        sortOption(request.sortOrderNumber(), Order.values()),
        sortOption(request.sortTargetNumber(), SortTarget.values()),
        request.keysOnly(),
        request.countOnly(),
        bounds(request.minModRevision(), request.maxModRevision()),
        bounds(request.minCreateRevision(), request.maxCreateRevision()),
        Math.max(0, request.revision()));
  }

  private static <T extends Enum<T>> T sortOption(long number, T[] all) throws Refused {
    return constant(number, all)
        .orElseThrow(() -> new Refused(EtcdError.INVALID_SORT_OPTION.status()));
  }

  private static Bounds bounds(long min, long max) {
    return new Bounds(Math.max(0, min), Math.max(0, max));
  }

  private Put put(PutRequest request) throws Refused {
    Bytes key = request.key();
    checkKey(key, 0);
    Bytes value = request.value();
    boolean keepsValue = request.ignoreValue();
    if (keepsValue && !value.isEmpty()) {
      throw new Refused(EtcdError.VALUE_PROVIDED.status());
    }
    boolean keepsLease = request.ignoreLease();
    long lease = request.lease();
    if (keepsLease && lease != 0) {
      throw new Refused(EtcdError.LEASE_PROVIDED.status());
    }
    checkSize(value.length(), limits.valueBytesMax());
    return new Put(key, value, lease, keepsValue, keepsLease, request.prevKv());
  }

  private Txn txn(TxnRequest request, int operationsMax) throws Refused {
    var compares = request.compare();
    List<RequestOp> success = request.success();
    List<RequestOp> failure = request.failure();
    int most = Math.max(compares.size(), Math.max(success.size(), failure.size()));
    if (most > operationsMax) {
      throw new Refused(EtcdError.TOO_MANY_OPERATIONS.status());
    }
    List<Compare> wanted = new ArrayList<>();
    for (var compare : compares) {
      wanted.add(compare(compare));
    }
    int left = operationsMax - most;
    return new Txn(wanted, branch(success, left), branch(failure, left));
  }

  private List<KeyOperation> branch(List<RequestOp> requests, int operationsMax) throws Refused {
    List<KeyOperation> operations = new ArrayList<>();
    for (RequestOp request : requests) {
      Message given =
          switch (request.requestCase()) {
            case REQUEST_RANGE -> request.requestRangeOrEmpty();
            case REQUEST_PUT -> request.requestPutOrEmpty();
            case REQUEST_DELETE_RANGE -> request.requestDeleteRangeOrEmpty();
            case REQUEST_TXN -> request.requestTxnOrEmpty();
            case NOT_SET -> throw new Refused(EtcdError.KEY_NOT_FOUND.status());
          };
      operations.add(read(given, operationsMax));
    }
    return operations;
  }

  private Compare compare(io.conclave.net.grpc.Compare request) throws Refused {
    KeyRange keys = keys(request.key(), request.rangeEnd());
    Target target = enumField(request, "target", request.targetNumber(), Target.values());
    long number =
        switch (target) {
          case VERSION -> request.version();
          case CREATE -> request.createRevision();
          case MOD -> request.modRevision();
          case LEASE -> request.lease();
          case VALUE -> 0;
        };
    Relation relation = enumField(request, "result", request.resultNumber(), Relation.values());
    return new Compare(keys, target, relation, number, request.value());
  }

  private KeyRange keys(Bytes key, Bytes end) throws Refused {
    checkKey(key, end.length());
    return new KeyRange(key, end);
  }

  private void checkKey(Bytes key, int rangeEndBytes) throws Refused {
    if (key.isEmpty()) {
      throw new Refused(EtcdError.EMPTY_KEY.status());
    }
    int length = Math.max(key.length(), rangeEndBytes);
    if (length > limits.keyBytesMax()) {
      throw new Refused(EtcdError.KEY_TOO_LONG.status(length, limits.keyBytesMax()));
    }
    int names = 1;
    for (byte each : key.unsafeArray()) {
      names += each == '/' ? 1 : 0;
    }
    if (names > limits.keyDepthMax()) {
      throw new Refused(EtcdError.KEY_TOO_DEEP.status(names, limits.keyDepthMax()));
    }
  }

  private static <T extends Enum<T>> T enumField(Message request, String name, long number, T[] all)
      throws Refused {
    return constant(number, all)
        .orElseThrow(() ->
            new Refused(EtcdError.UNKNOWN_ENUM_VALUE.status(number, name, request.type().name())));
  }

  /** Looks up a constant in {@code all}, which must be in the order of etcd's numbers. */
  private static <T extends Enum<T>> Optional<T> constant(long number, T[] all) {
    return number < 0 || number >= all.length ? Optional.empty() : Optional.of(all[(int) number]);
  }
}
