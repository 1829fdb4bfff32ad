package io.conclave.api.v3;

import io.conclave.api.keys.KeyLimits;
import io.conclave.base.Bytes;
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
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.MessageType;
import io.conclave.net.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Validates a KV request and converts it to a {@link KeyOperation}. It refuses what etcd 3.4
 * refuses, with the same messages.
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

  private static final List<String> REQUESTS =
      List.of("request_range", "request_put", "request_delete_range", "request_txn");

  private final KeyLimits limits;

  KeyRequests(KeyLimits limits) {
    this.limits = limits;
  }

  /** Thrown for an invalid request. */
  static final class Refused extends Exception {
    private static final long serialVersionUID = 1;

    private final transient Status status;

    private Refused(Status status) {
      super(status.message(), null, false, false);
      this.status = status;
    }

    Status status() {
      return status;
    }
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

  private static int ranges(KeyOperation operation) {
    if (operation instanceof Txn txn) {
      return Stream.concat(txn.success().stream(), txn.failure().stream())
          .mapToInt(KeyRequests::ranges)
          .sum();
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
    return switch (request.type().name()) {
      case "RangeRequest" -> range(request);
      case "PutRequest" -> put(request);
      case "DeleteRangeRequest" -> new DeleteRange(keys(request), request.flag("prev_kv"));
      case "TxnRequest" -> txn(request, operationsMax);
      default ->
          throw new IllegalArgumentException(
              request.type().name() + " is not a request of the KV service");
    };
  }

  private Range range(Message request) throws Refused {
    return new Range(
        keys(request),
        Math.max(0, request.number("limit")),
        enumField(request, "sort_order", Order.values()),
        enumField(request, "sort_target", SortTarget.values()),
        request.flag("keys_only"),
        request.flag("count_only"),
        bounds(request, "mod"),
        bounds(request, "create"),
        Math.max(0, request.number("revision")));
  }

  private static Bounds bounds(Message request, String what) {
    return new Bounds(
        Math.max(0, request.number("min_" + what + "_revision")),
        Math.max(0, request.number("max_" + what + "_revision")));
  }

  private Put put(Message request) throws Refused {
    Bytes key = key(request);
    Bytes value = request.bytes("value");
    boolean keepsValue = request.flag("ignore_value");
    if (keepsValue && !value.isEmpty()) {
      throw new Refused(EtcdError.VALUE_PROVIDED.status());
    }
    boolean keepsLease = request.flag("ignore_lease");
    long lease = request.number("lease");
    if (keepsLease && lease != 0) {
      throw new Refused(EtcdError.LEASE_PROVIDED.status());
    }
    checkSize(value.length(), limits.valueBytesMax());
    return new Put(key, value, lease, keepsValue, keepsLease, request.flag("prev_kv"));
  }

  private Txn txn(Message request, int operationsMax) throws Refused {
    List<Message> compares = request.messages("compare");
    List<Message> success = request.messages("success");
    List<Message> failure = request.messages("failure");
    int most = Math.max(compares.size(), Math.max(success.size(), failure.size()));
    if (most > operationsMax) {
      throw new Refused(EtcdError.TOO_MANY_OPERATIONS.status());
    }
    List<Compare> wanted = new ArrayList<>();
    for (Message compare : compares) {
      wanted.add(compare(compare));
    }
    int left = operationsMax - most;
    return new Txn(wanted, branch(success, left), branch(failure, left));
  }

  private List<KeyOperation> branch(List<Message> requests, int operationsMax) throws Refused {
    List<KeyOperation> operations = new ArrayList<>();
    for (Message request : requests) {
      Message given =
          REQUESTS.stream()
              .flatMap(name -> request.message(name).stream())
              .findFirst()
              .orElseThrow(() -> new Refused(EtcdError.KEY_NOT_FOUND.status()));
      operations.add(read(given, operationsMax));
    }
    return operations;
  }

  private Compare compare(Message request) throws Refused {
    KeyRange keys = keys(request);
    Target target = enumField(request, "target", Target.values());
    long number =
        switch (target) {
          case VERSION -> request.number("version");
          case CREATE -> request.number("create_revision");
          case MOD -> request.number("mod_revision");
          case LEASE -> request.number("lease");
          case VALUE -> 0;
        };
    Relation relation = enumField(request, "result", Relation.values());
    return new Compare(keys, target, relation, number, request.bytes("value"));
  }

  private KeyRange keys(Message request) throws Refused {
    return new KeyRange(key(request), request.bytes("range_end"));
  }

  private Bytes key(Message request) throws Refused {
    Bytes key = request.bytes("key");
    int end = request.type().name().equals("PutRequest") ? 0 : request.bytes("range_end").length();
    checkKey(key, end);
    return key;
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

  /** Reads an enum field. The constants in {@code all} must be in the order of etcd's numbers. */
  private static <T extends Enum<T>> T enumField(Message request, String name, T[] all)
      throws Refused {
    long number = request.number(name);
    if (number < 0 || number >= all.length) {
      MessageType type = request.type();
      throw new Refused(EtcdError.UNKNOWN_ENUM_VALUE.status(number, name, type.name()));
    }
    return all[(int) number];
  }
}
