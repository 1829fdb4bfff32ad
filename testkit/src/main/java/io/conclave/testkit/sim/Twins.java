package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.Compare;
import io.conclave.keyspace.command.KeyOperation.DeleteRange;
import io.conclave.keyspace.command.KeyOperation.Put;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.Relation;
import io.conclave.keyspace.command.KeyOperation.Target;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.testkit.linear.Operation.Action;
import io.conclave.testkit.linear.Operation.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Writes registers through v3: each transaction also writes a twin key, which v2 cannot name. A
 * read that finds one without the other has seen half a transaction.
 */
final class Twins {
  private static final int THIRDS = 4;

  private Twins() {}

  /** Whether a value is written through v3, which is the case for even-numbered values. */
  static boolean isWrittenByV3(String value) {
    return number(value) % 2 == 0;
  }

  private static long number(String value) {
    return Long.parseLong(value.substring(1));
  }

  static Command command(String key, Action action) {
    return new Command.Operate(
        switch (action) {
          case Action.Set(String value) -> set(key, value);
          case Action.CompareAndSet(String expected, String value) ->
              new Txn(
                  List.of(
                      new Compare(
                          KeyRange.of(Bytes.utf8(key)),
                          Target.VALUE,
                          Relation.EQUAL,
                          0,
                          Bytes.utf8(expected))),
                  List.of(put(key, value), put(twin(key), value)),
                  List.of(Range.of(KeyRange.of(Bytes.utf8(key)))));
          case Action.Delete() ->
              new Txn(List.of(), List.of(delete(key), delete(twin(key))), List.of());
          case Action.Read() -> throw new IllegalArgumentException("a read is no command");
        });
  }

  /**
   * Builds the transaction for a set. Some also put a third key, which other transactions create;
   * if it is missing, the whole transaction must have no effect.
   */
  private static KeyOperation set(String key, String value) {
    List<KeyOperation> puts = new ArrayList<>();
    puts.add(put(key, value));
    puts.add(new Txn(List.of(), List.of(put(twin(key), value)), List.of()));
    long turn = number(value) / 2 % THIRDS;
    if (turn < 2) {
      puts.add(new Put(Bytes.utf8("third" + key), Bytes.EMPTY, turn == 0, false, false));
    }
    return new Txn(List.of(), puts, List.of());
  }

  private static String twin(String key) {
    return "twin" + key;
  }

  private static Put put(String key, String value) {
    return new Put(Bytes.utf8(key), Bytes.utf8(value), false, false, false);
  }

  private static DeleteRange delete(String key) {
    return new DeleteRange(KeyRange.of(Bytes.utf8(key)), false);
  }

  static Result result(KeyResult result) {
    if (!(result instanceof KeyResult.Decided(boolean succeeded, List<KeyResult> results))) {
      throw new SafetyViolation("a transaction was answered " + result);
    }
    return switch (results.getFirst()) {
      case KeyResult.Written written -> new Result.Done();
      case KeyResult.Deleted deleted ->
          deleted.count() == 0 ? new Result.Absent() : new Result.Done();
      case KeyResult.Found found ->
          found.keys().isEmpty() ? new Result.Absent() : new Result.Mismatch();
      case KeyResult.Decided unused -> throw new SafetyViolation("answered " + result);
      case KeyResult.Deferred unused -> throw new SafetyViolation("answered " + result);
    };
  }

  /**
   * Checks that v3 finds the same value at {@code key} as v2 did, and that its twin matches.
   *
   * @param hasTwins whether v3 writes in this run
   */
  static void check(String key, Optional<String> value, boolean hasTwins, KeySpace tree) {
    List<KeyValue> found = find(key, tree);
    SafetyChecker.check(
        found.stream().map(one -> one.value().utf8()).toList().equals(value.stream().toList()),
        "v2 sees %s in %s, v3 %s",
        value,
        key,
        found);
    if (hasTwins && value.filter(Twins::isWrittenByV3).isPresent()) {
      List<KeyValue> twins = find(twin(key), tree);
      SafetyChecker.check(
          twins.size() == 1
              && twins.getFirst().value().equals(found.getFirst().value())
              && twins.getFirst().revisions().modified() == found.getFirst().revisions().modified(),
          "half a transaction: %s beside %s",
          found,
          twins);
    }
  }

  private static List<KeyValue> find(String key, KeySpace tree) {
    KeyOperation get = Range.of(KeyRange.of(Bytes.utf8(key)));
    return ((KeyResult.Found) ((Outcome.Operated) tree.read(get)).result()).keys();
  }
}
