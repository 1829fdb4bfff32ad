package io.conclave.testkit.linear;

import io.conclave.testkit.linear.Operation.Action;
import io.conclave.testkit.linear.Operation.Result;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * An operation, normalized for the search. Written values that no read returned and no comparison
 * expected are indistinguishable, so one value replaces them all. The search then tries only one of
 * many unobserved writes.
 */
record Move(Operation operation, Action action) {

  /** Normalizes the operations that may have had or seen an effect, in order of invocation. */
  static List<Move> of(List<Operation> operations) {
    List<Operation> real =
        operations.stream()
            .filter(Move::matters)
            .sorted(Comparator.comparingLong(Operation::invoked))
            .toList();
    Set<String> mentioned = new HashSet<>();
    real.forEach(operation -> mention(operation, mentioned));
    Optional<String> standIn =
        real.stream()
            .map(operation -> written(operation.action()))
            .flatMap(Optional::stream)
            .filter(value -> !mentioned.contains(value))
            .findFirst();
    return real.stream().map(operation -> of(operation, mentioned, standIn)).toList();
  }

  boolean isUnknown() {
    return operation.isUnknown();
  }

  /** Returns the register's next state, or empty if the result is impossible in {@code state}. */
  Optional<Optional<String>> step(Optional<String> state) {
    return RegisterModel.step(state, action, operation.result());
  }

  private static Move of(Operation operation, Set<String> mentioned, Optional<String> standIn) {
    Action action = operation.action();
    boolean isHidden = written(action).filter(value -> !mentioned.contains(value)).isPresent();
    if (!isHidden) {
      return new Move(operation, action);
    }
    String value = standIn.orElseThrow();
    return new Move(
        operation,
        switch (action) {
          case Action.Set unused -> new Action.Set(value);
          case Action.CompareAndSet(String expected, String unused) ->
              new Action.CompareAndSet(expected, value);
          case Action.Read unused -> action;
          case Action.Delete unused -> action;
        });
  }

  private static Optional<String> written(Action action) {
    return switch (action) {
      case Action.Set(String value) -> Optional.of(value);
      case Action.CompareAndSet(String unused, String value) -> Optional.of(value);
      case Action.Read unused -> Optional.empty();
      case Action.Delete unused -> Optional.empty();
    };
  }

  private static void mention(Operation operation, Set<String> mentioned) {
    if (operation.result() instanceof Result.Value(String value)) {
      mentioned.add(value);
    }
    if (operation.action() instanceof Action.CompareAndSet(String expected, String unused)) {
      mentioned.add(expected);
    }
  }

  private static boolean matters(Operation operation) {
    boolean unknownRead = operation.action() instanceof Action.Read && operation.isUnknown();
    return !unknownRead && !(operation.result() instanceof Result.Failed);
  }
}
