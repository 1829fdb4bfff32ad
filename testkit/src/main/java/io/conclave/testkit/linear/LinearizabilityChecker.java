package io.conclave.testkit.linear;

import io.conclave.testkit.linear.Operation.Action;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether the history of one register is linearizable: whether every operation can be
 * placed at one instant between its call and its response, so that all results match {@link
 * RegisterModel}. An operation of unknown outcome may happen at any time after its call, or never;
 * a failed one did not happen.
 *
 * <p>The search places an operation of unknown outcome only where no completed one fits, and only
 * directly before one that would not fit without it: anywhere else it explains no more than its
 * absence does. Of several with the same action, the earliest is used. So a history with many lost
 * responses is hardly harder to check than another.
 *
 * @see "Wing, Gong: Testing and Verifying Concurrent Objects (1993); Lowe: Testing for
 *     linearizability (2017), whose memory of configurations keeps this from being exponential"
 */
public final class LinearizabilityChecker {
  private final List<Move> completed;
  private final List<Move> unknown;

  /** For each operation of unknown outcome, the previous one with the same action, or -1. */
  private final int[] same;

  private final int configurationsMax;
  private final BitSet linearized = new BitSet();
  private final BitSet happened = new BitSet();
  private final Set<Configuration> seen = new HashSet<>();
  private final Deque<Step> steps = new ArrayDeque<>();
  private final Event head = new Event(null, -1, 0, null);
  private Optional<String> state = RegisterModel.INITIAL;
  private int unexplained;
  private int longestAttempt = -1;
  private Operation stuckAt;

  /** The result of checking a history. */
  public sealed interface Verdict {
    record Linearizable() implements Verdict {}

    /**
     * No valid order exists.
     *
     * @param stuckAt the operation whose response the longest attempt could not explain
     * @param explained number of operations that this attempt had linearized
     */
    record NotLinearizable(Operation stuckAt, int explained) implements Verdict {}

    /** The search exceeded its limit. This counts as a failure. */
    record GaveUp(int configurations) implements Verdict {}
  }

  /**
   * A state of the search.
   *
   * @param from number of the first completed operation that is not linearized
   * @param beyond the linearized operations after it, counted from {@code from}
   * @param happened the linearized operations of unknown outcome
   */
  private record Configuration(
      int from, BitSet beyond, BitSet happened, Optional<String> register) {}

  /** A linearized operation with the register's previous value, for backtracking. */
  private sealed interface Step {
    Optional<String> before();

    record Completed(Event call, Optional<String> before) implements Step {}

    record Unknown(int number, Optional<String> before) implements Step {}
  }

  /**
   * Checks one history.
   *
   * @param operations the operations on one register, in any order
   * @param configurationsMax number of search states after which to give up; one takes about 200
   *     bytes
   */
  public static Verdict check(List<Operation> operations, int configurationsMax) {
    return new LinearizabilityChecker(operations, configurationsMax).search();
  }

  private LinearizabilityChecker(List<Operation> operations, int configurationsMax) {
    List<Move> moves = Move.of(operations);
    this.completed = moves.stream().filter(move -> !move.isUnknown()).toList();
    this.unknown = moves.stream().filter(Move::isUnknown).toList();
    this.same = new int[unknown.size()];
    this.configurationsMax = configurationsMax;
    this.unexplained = completed.size();
    findSame();
    link();
  }

  private Verdict search() {
    Event event = head.next;
    while (unexplained > 0) {
      if (event.isCall()) {
        event = tryCompleted(event) ? head.next : event.next;
      } else {
        Optional<Event> next = tryUnknown(0, event) ? Optional.of(head.next) : backtrack(event);
        if (next.isEmpty()) {
          return new Verdict.NotLinearizable(stuckAt, longestAttempt);
        }
        event = next.get();
      }
      if (seen.size() > configurationsMax) {
        return new Verdict.GaveUp(seen.size());
      }
    }
    return new Verdict.Linearizable();
  }

  /** Linearizes the operation next, unless its result does not fit or that state was visited. */
  private boolean tryCompleted(Event call) {
    Optional<Optional<String>> after = after(call.move);
    if (after.isEmpty()) {
      return false;
    }
    linearized.set(call.number);
    if (!isNew(after.get())) {
      linearized.clear(call.number);
      return false;
    }
    steps.push(new Step.Completed(call, state));
    state = after.get();
    call.unlink();
    call.response.unlink();
    unexplained--;
    return true;
  }

  /** Linearizes one operation of unknown outcome that was called before this response. */
  private boolean tryUnknown(int first, Event response) {
    for (int number = happened.nextClearBit(first);
        number < unknown.size() && unknown.get(number).operation().invoked() < response.instant;
        number = happened.nextClearBit(number + 1)) {
      if (tryUnknown(number)) {
        return true;
      }
    }
    return false;
  }

  private boolean tryUnknown(int number) {
    if (same[number] >= 0 && !happened.get(same[number])) {
      return false;
    }
    Optional<Optional<String>> after = after(unknown.get(number));
    if (after.isEmpty() || after.get().equals(state)) {
      return false;
    }
    happened.set(number);
    if (!isNew(after.get())) {
      happened.clear(number);
      return false;
    }
    steps.push(new Step.Unknown(number, state));
    state = after.get();
    return true;
  }

  /**
   * Returns the register's value after the operation. Empty if the operation cannot happen now, or
   * if it does not need the operation of unknown outcome directly before it.
   */
  private Optional<Optional<String>> after(Move move) {
    Optional<Optional<String>> after = move.step(state);
    boolean idle =
        steps.peek() instanceof Step.Unknown(int unused, Optional<String> before)
            && after.equals(move.step(before));
    return idle ? Optional.empty() : after;
  }

  private boolean isNew(Optional<String> register) {
    int from = linearized.nextClearBit(0);
    BitSet beyond = linearized.get(from, Math.max(from, linearized.length()));
    return seen.add(new Configuration(from, beyond, (BitSet) happened.clone(), register));
  }

  /**
   * Undoes steps until there is an alternative.
   *
   * @return the event at which to continue; empty if everything has been tried
   */
  private Optional<Event> backtrack(Event response) {
    note(response);
    while (!steps.isEmpty()) {
      Step last = steps.pop();
      state = last.before();
      switch (last) {
        case Step.Completed(Event call, Optional<String> unused) -> {
          linearized.clear(call.number);
          call.response.relink();
          call.relink();
          unexplained++;
          return Optional.of(call.next);
        }
        case Step.Unknown(int number, Optional<String> unused) -> {
          happened.clear(number);
          if (tryUnknown(number + 1, firstResponse())) {
            return Optional.of(head.next);
          }
        }
      }
    }
    return Optional.empty();
  }

  private Event firstResponse() {
    Event event = head.next;
    while (event.isCall()) {
      event = event.next;
    }
    return event;
  }

  private void note(Event response) {
    if (steps.size() > longestAttempt) {
      longestAttempt = steps.size();
      stuckAt = response.move.operation();
    }
  }

  private void findSame() {
    Map<Action, Integer> latest = new HashMap<>();
    for (int number = 0; number < unknown.size(); number++) {
      Integer before = latest.put(unknown.get(number).action(), number);
      same[number] = before == null ? -1 : before;
    }
  }

  private void link() {
    List<Event> events = new ArrayList<>();
    for (int number = 0; number < completed.size(); number++) {
      Move move = completed.get(number);
      Event response = new Event(move, number, move.operation().returned(), null);
      events.add(response);
      events.add(new Event(move, number, move.operation().invoked(), response));
    }
    events.sort(Comparator.comparingLong(event -> event.instant));
    Event last = head;
    for (Event event : events) {
      last.next = event;
      event.previous = last;
      last = event;
    }
  }
}
