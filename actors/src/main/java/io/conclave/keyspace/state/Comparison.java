package io.conclave.keyspace.state;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.tree.Node;
import java.util.ArrayList;
import java.util.List;

/** Evaluates the condition of a v2 compare-and-swap or compare-and-delete against a file. */
final class Comparison {
  private static final Bytes OPEN = Bytes.utf8("[");
  private static final Bytes DIFFERS = Bytes.utf8(" != ");
  private static final Bytes CLOSE = Bytes.utf8("]");
  private static final Bytes SPACE = Bytes.utf8(" ");

  private Comparison() {}

  /**
   * Returns the cause of error 101 in etcd's wording, or an empty list if the condition holds. The
   * cause is returned in parts so that the values are not copied.
   */
  static List<Value> mismatch(Command.Condition condition, Node file, ComparedValues compared) {
    List<Value> cause = new ArrayList<>();
    if (condition.hasPrevValue()) {
      Value stored = file.content();
      if (!compared.isEqual(stored, condition.prevValue())) {
        addDifference(condition.prevValue(), stored, cause);
      }
    }
    if (condition.prevIndex() != 0 && condition.prevIndex() != file.modifiedIndex()) {
      if (!cause.isEmpty()) {
        cause.add(SPACE);
      }
      addDifference(
          Bytes.utf8(Long.toUnsignedString(condition.prevIndex())),
          Bytes.utf8(Long.toUnsignedString(file.modifiedIndex())),
          cause);
    }
    return cause;
  }

  private static void addDifference(Bytes given, Value stored, List<Value> cause) {
    cause.addAll(List.of(OPEN, given, DIFFERS, stored, CLOSE));
  }
}
