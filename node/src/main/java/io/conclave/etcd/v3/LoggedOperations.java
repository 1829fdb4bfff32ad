package io.conclave.etcd.v3;

import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.etcd.format.Message;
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
import java.util.List;

/**
 * Decodes the KV requests in etcd's log, with the field numbers of {@code rpc.proto}. etcd has
 * validated them, so the limits of our API don't apply. What only shapes a response is left out.
 */
final class LoggedOperations {
  /** Twice what etcd accepts by default. The limit protects the stack. */
  private static final int DEPTH_MAX = 256;

  private LoggedOperations() {}

  static Put put(Message put) {
    return new Put(
        key(put, 1), put.bytes(2), put.number(3), put.isTrue(5), put.isTrue(6), put.isTrue(4));
  }

  static DeleteRange delete(Message delete) {
    return new DeleteRange(new KeyRange(key(delete, 1), delete.bytes(2)), delete.isTrue(3));
  }

  static Txn txn(Message txn) {
    return txn(txn, 0);
  }

  private static Txn txn(Message txn, int depth) {
    if (depth > DEPTH_MAX) {
      throw new MalformedData("a transaction is nested deeper than " + DEPTH_MAX + " levels");
    }
    return new Txn(
        txn.messages(1).stream().map(LoggedOperations::compare).toList(),
        branch(txn.messages(2), depth),
        branch(txn.messages(3), depth));
  }

  private static List<KeyOperation> branch(List<Message> requests, int depth) {
    KeyOperation[] operations = new KeyOperation[requests.size()];
    for (int i = 0; i < operations.length; i++) {
      operations[i] = operation(requests.get(i), depth);
    }
    return List.of(operations);
  }

  private static KeyOperation operation(Message request, int depth) {
    int field = request.fields().isEmpty() ? 0 : request.fields().getFirst().number();
    return switch (field) {
      case 1 -> range(request.message(field));
      case 2 -> put(request.message(field));
      case 3 -> delete(request.message(field));
      case 4 -> txn(request.message(field), depth + 1);
      default -> throw new MalformedData("a transaction has an unknown operation");
    };
  }

  private static Range range(Message range) {
    var keys = new KeyRange(key(range, 1), range.bytes(2));
    long revision = range.number(4);
    return new Range(
        keys, 0, Order.NONE, SortTarget.KEY, false, false, Bounds.NONE, Bounds.NONE, revision);
  }

  private static Compare compare(Message compare) {
    Target target = constant(Target.values(), compare.number(2));
    return new Compare(
        new KeyRange(key(compare, 3), compare.bytes(64)),
        target,
        constant(Relation.values(), compare.number(1)),
        compare.number(4 + target.ordinal()), // The operands are in the order of the targets.
        compare.bytes(7));
  }

  private static <T> T constant(T[] all, long number) {
    if (number < 0 || number >= all.length) {
      throw new MalformedData("a comparison has the unknown value " + number);
    }
    return all[(int) number];
  }

  private static Bytes key(Message request, int field) {
    if (request.bytes(field).isEmpty()) {
      throw new MalformedData("a request has no key");
    }
    return request.bytes(field);
  }
}
