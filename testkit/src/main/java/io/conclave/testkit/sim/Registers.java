package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Command.Condition;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.Lookup;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.testkit.linear.Operation.Action;
import io.conclave.testkit.linear.Operation.Result;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * The keys that v2 and v3 clients share as registers. Generates operations on them, and translates
 * between operations of a {@code History} and the commands and outcomes of the real key space. New
 * keys replace the old ones periodically, so that each history stays short.
 */
final class Registers {
  private static final int KEYS = 3;

  private final RandomGenerator random;
  private final long epochMicros;
  private final boolean bothApis;
  private final Map<String, String> lastKnown = new HashMap<>();
  private long nextValue = 1;

  /**
   * @param epochMicros interval after which new keys are used
   * @param bothApis whether v3 clients write the keys too; this makes no difference to Raft
   */
  Registers(RandomGenerator random, long epochMicros, boolean bothApis) {
    this.bothApis = bothApis;
    this.random = random;
    this.epochMicros = epochMicros;
  }

  String key(long nowMicros) {
    return "/r/" + nowMicros / epochMicros + "-" + random.nextInt(KEYS);
  }

  Action action(String key) {
    int draw = random.nextInt(100);
    if (draw < 40) {
      return new Action.Read();
    } else if (draw < 75) {
      return new Action.Set(value());
    } else if (draw < 95) {
      return new Action.CompareAndSet(lastKnown.getOrDefault(key, "nothing"), value());
    }
    return new Action.Delete();
  }

  private String value() {
    return "v" + nextValue++;
  }

  /** Returns the command for an action, which must not be a read. */
  Command command(String key, Action action) {
    KeyPath path = KeyPath.of(key);
    String value =
        switch (action) {
          case Action.Set set -> set.value();
          case Action.CompareAndSet set -> set.value();
          case Action.Delete() -> "v" + nextValue;
          case Action.Read() -> throw new IllegalArgumentException("a read is no command");
        };
    return bothApis && Twins.isWrittenByV3(value) ? Twins.command(key, action) : ofV2(path, action);
  }

  private static Command ofV2(KeyPath path, Action action) {
    return switch (action) {
      case Action.Set(String value) ->
          new Command.Set(path, Bytes.utf8(value), false, Ttl.PERMANENT, false);
      case Action.CompareAndSet(String expected, String value) ->
          new Command.CompareAndSwap(
              path,
              Bytes.utf8(value),
              false,
              Ttl.PERMANENT,
              false,
              Condition.value(Bytes.utf8(expected)));
      case Action.Delete() -> new Command.Delete(path, false, false);
      case Action.Read() -> throw new IllegalArgumentException("a read is no command");
    };
  }

  /** Whether no other command has the same bytes. */
  static boolean isUnique(Action action) {
    return !(action instanceof Action.Delete);
  }

  Result result(String key, Outcome outcome) {
    return switch (outcome) {
      case Outcome.Changed(KeyEvent event) -> {
        if (event.node().hasValue()) {
          lastKnown.put(key, event.node().value().utf8());
        }
        yield new Result.Done();
      }
      case Outcome.Refused(V2Error error) -> refusal(error);
      case Outcome.Operated operated -> Twins.result(operated.result());
      case Outcome.Rejected unfit -> new Result.Failed();
      default -> throw new SafetyViolation("a register was answered " + outcome);
    };
  }

  private static Result refusal(V2Error error) {
    return switch (error.code()) {
      case KEY_NOT_FOUND -> new Result.Absent();
      case COMPARE_FAILED -> new Result.Mismatch();
      default -> throw new SafetyViolation("a register was answered " + error);
    };
  }

  Result read(String key, KeySpace tree) {
    return switch (tree.get(KeyPath.of(key), false, false, 0)) {
      case Lookup.Found(KeyEvent event) -> {
        String value = event.node().value().utf8();
        lastKnown.put(key, value);
        Twins.check(key, Optional.of(value), bothApis, tree);
        yield new Result.Value(value);
      }
      case Lookup.Refused(V2Error error) -> {
        Twins.check(key, Optional.empty(), bothApis, tree);
        yield refusal(error);
      }
    };
  }
}
