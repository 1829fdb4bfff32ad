package io.conclave.keyspace.state;

import io.conclave.base.Bytes;
import io.conclave.base.ShortLists;
import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.Compare;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.Relation;
import io.conclave.keyspace.command.KeyOperation.SortTarget;
import io.conclave.keyspace.command.KeyOperation.Target;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.FileNode;
import io.conclave.keyspace.tree.FlatWalk;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Compares stored values with the operands of commands, and predicts whether that reads the disk.
 * The cached bytes of a large value can be evicted at any moment, so an instance holds them from
 * the prediction until the next one.
 */
public final class ComparedValues {
  private Map<Value, Bytes> cached = Map.of();

  ComparedValues() {}

  /** Whether a v3 operation may read the disk to compare or to sort, in either branch. */
  public static boolean mayRead(ReadView tree, KeyOperation operation) {
    return switch (operation) {
      case Range range -> sortsLargeValues(KeySpace.behind(tree).root(), range);
      case Txn txn ->
          ShortLists.any(
                  txn.compares(), each -> comparesLargeValues(KeySpace.behind(tree).root(), each))
              || ShortLists.any(txn.success(), each -> mayRead(tree, each))
              || ShortLists.any(txn.failure(), each -> mayRead(tree, each));
      default -> false;
    };
  }

  /** Whether a v3 operation may read the disk to sort, in either branch. */
  public static boolean maySort(ReadView tree, KeyOperation operation) {
    return switch (operation) {
      case Range range -> sortsLargeValues(KeySpace.behind(tree).root(), range);
      case Txn txn ->
          ShortLists.any(txn.success(), each -> maySort(tree, each))
              || ShortLists.any(txn.failure(), each -> maySort(tree, each));
      default -> false;
    };
  }

  /**
   * Whether a command compares the order of large values. Only such a command can fail because a
   * value is damaged: for equality, the length and the checksum are enough.
   */
  public static boolean ordersLargeValues(ReadView tree, Command command) {
    return !allValueComparisons(
        command,
        each -> isEquality(each) || !comparesLargeValues(KeySpace.behind(tree).root(), each));
  }

  /**
   * Reads the values whose order a command compares, in either branch. This may block.
   *
   * @throws UnreadableValue with the key, if one of them can't be read
   */
  public static void readOrdered(ReadView tree, Command command) {
    allValueComparisons(
        command,
        compare -> {
          FlatWalk walk = new FlatWalk(KeySpace.behind(tree).root(), compare.keys());
          while (!isEquality(compare) && walk.next()) {
            try {
              Value value = walk.file().content();
              if (compare.keys().isOneKey()) {
                value.readAndCache();
              } else {
                value.read();
              }
            } catch (UnreadableValue unreadable) {
              throw unreadable.ofKey(walk.key());
            }
          }
          return true;
        });
  }

  static boolean sortsLargeValues(Directory root, Range range) {
    return range.target() == SortTarget.VALUE
        && !range.keys().isOneKey()
        && root.largeValueBytes() > 0;
  }

  private static boolean comparesLargeValues(Directory root, Compare compare) {
    if (compare.target() != Target.VALUE || root.largeValueBytes() == 0) {
      return false;
    }
    return !compare.keys().isOneKey()
        || root.keyOrNull(compare.keys().key()) instanceof FileNode file
            && file.largeValueBytes() > 0;
  }

  private static boolean isEquality(Compare compare) {
    return compare.relation() == Relation.EQUAL || compare.relation() == Relation.NOT_EQUAL;
  }

  private static boolean allValueComparisons(Command command, Predicate<Compare> test) {
    return switch (command) {
      case Command.WithCaller withCaller -> allValueComparisons(withCaller.command(), test);
      case Command.Operate(Txn txn) -> allValueComparisons(txn, test);
      default -> true;
    };
  }

  private static boolean allValueComparisons(Txn txn, Predicate<Compare> test) {
    for (Compare compare : txn.compares()) {
      if (compare.target() == Target.VALUE && !test.test(compare)) {
        return false;
      }
    }
    return allValueComparisons(txn.success(), test) && allValueComparisons(txn.failure(), test);
  }

  private static boolean allValueComparisons(List<KeyOperation> branch, Predicate<Compare> test) {
    for (KeyOperation each : branch) {
      if (each instanceof Txn nested && !allValueComparisons(nested, test)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Takes the cached bytes of the large values that a command compares.
   *
   * @return false if the command may need a value that is not cached
   */
  boolean takeCached(Directory root, Command command) {
    cached = Map.of();
    return switch (command) {
      case Command.WithCaller withCaller -> takeCached(root, withCaller.command());
      case Command.CompareAndSwap swap -> takeCached(root, swap.key(), swap.condition());
      case Command.CompareAndDelete delete -> takeCached(root, delete.key(), delete.condition());
      case Command.Operate(Txn txn) -> allValueComparisons(txn, each -> takeCached(root, each));
      default -> true;
    };
  }

  private boolean takeCached(Directory root, KeyPath key, Command.Condition condition) {
    return !condition.hasPrevValue()
        || !(root.descendantOrNull(key.names()) instanceof FileNode file)
        || file.largeValueBytes() == 0
        || file.valueLength() != condition.prevValue().length()
        || take(file.content());
  }

  private boolean takeCached(Directory root, Compare compare) {
    if (!comparesLargeValues(root, compare)) {
      return true;
    }
    if (!compare.keys().isOneKey()) {
      return false;
    }
    Value stored = root.keyOrNull(compare.keys().key()).content();
    return isEquality(compare) && stored.length() != compare.value().length() || take(stored);
  }

  private boolean take(Value stored) {
    Bytes bytes = stored.cachedOrNull();
    if (bytes != null && bytes != stored) {
      cached = cached.isEmpty() ? new IdentityHashMap<>(2) : cached;
      cached.put(stored, bytes);
    }
    return bytes != null;
  }

  boolean isEqual(Value stored, Bytes operand) {
    return stored.length() == operand.length() && cachedOrStored(stored).equals(operand);
  }

  /** Returns the order of a value and the operand. For an equality, only 0 has a meaning. */
  int order(Value stored, Compare compare) {
    if (isEquality(compare)) {
      return isEqual(stored, compare.value()) ? 0 : 1;
    }
    return cachedOrStored(stored).read().compareTo(compare.value());
  }

  private Value cachedOrStored(Value stored) {
    Bytes bytes = cached.isEmpty() ? null : cached.get(stored);
    return bytes == null ? stored : bytes;
  }
}
