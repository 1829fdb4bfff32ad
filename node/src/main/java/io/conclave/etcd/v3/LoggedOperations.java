package io.conclave.etcd.v3;

import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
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
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import java.util.List;

/**
 * Converts the KV requests in etcd's log to operations. etcd has validated them, so the limits of
 * our API don't apply. What only shapes a response is left out.
 */
final class LoggedOperations {
  private LoggedOperations() {}

  static Put put(PutRequest put) {
    return new Put(
        key(put.key()),
        put.value(),
        put.lease(),
        put.ignoreValue(),
        put.ignoreLease(),
        put.prevKv());
  }

  static DeleteRange delete(DeleteRangeRequest delete) {
    return new DeleteRange(new KeyRange(key(delete.key()), delete.rangeEnd()), delete.prevKv());
  }

  static Txn txn(TxnRequest txn) {
    return new Txn(
        txn.compare().stream().map(LoggedOperations::compare).toList(),
        branch(txn.success()),
        branch(txn.failure()));
  }

  private static List<KeyOperation> branch(List<RequestOp> requests) {
    KeyOperation[] operations = new KeyOperation[requests.size()];
    for (int i = 0; i < operations.length; i++) {
      operations[i] = operation(requests.get(i));
    }
    return List.of(operations);
  }

  private static KeyOperation operation(RequestOp request) {
    return switch (request.requestCase()) {
      case REQUEST_RANGE -> range(request.requestRangeOrEmpty());
      case REQUEST_PUT -> put(request.requestPutOrEmpty());
      case REQUEST_DELETE_RANGE -> delete(request.requestDeleteRangeOrEmpty());
      case REQUEST_TXN -> txn(request.requestTxnOrEmpty());
      case NOT_SET -> throw new MalformedData("a transaction has an unknown operation");
    };
  }

  private static Range range(RangeRequest range) {
    var keys = new KeyRange(key(range.key()), range.rangeEnd());
    long revision = range.revision();
    return new Range(
        keys, 0, Order.NONE, SortTarget.KEY, false, false, Bounds.NONE, Bounds.NONE, revision);
  }

  private static Compare compare(io.conclave.net.grpc.Compare compare) {
    Target target = constant(Target.values(), compare.targetNumber());
    return new Compare(
        new KeyRange(key(compare.key()), compare.rangeEnd()),
        target,
        constant(Relation.values(), compare.resultNumber()),
        switch (target) {
          case VERSION -> compare.version();
          case CREATE -> compare.createRevision();
          case MOD -> compare.modRevision();
          case LEASE -> compare.lease();
          case VALUE -> 0;
        },
        compare.value());
  }

  private static <T> T constant(T[] all, long number) {
    if (number < 0 || number >= all.length) {
      throw new MalformedData("a comparison has the unknown value " + number);
    }
    return all[(int) number];
  }

  private static Bytes key(Bytes key) {
    if (key.isEmpty()) {
      throw new MalformedData("a request has no key");
    }
    return key;
  }
}
