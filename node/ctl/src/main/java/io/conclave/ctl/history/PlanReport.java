package io.conclave.ctl.history;

import static io.conclave.ctl.history.TerminalText.count;
import static java.util.function.Predicate.not;

import io.conclave.base.Bytes;
import io.conclave.ctl.history.Step.State;
import io.conclave.ctl.history.Step.Write;
import io.conclave.ctl.history.Undo.Switch;
import io.conclave.display.ValueDiff;
import io.conclave.net.grpc.KeyValue;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Set;
import java.util.function.Function;

/** Prints the lists of a plan, and the result of its run. */
public abstract class PlanReport {
  private static final int LISTED_KEYS_MAX = 20;

  protected final PrintStream out;

  /** The beginning of the commands that are suggested, with the connection flags. */
  protected final String program;

  private final Plan plan;
  private final Set<Switch> switches;

  protected PlanReport(Plan plan, Set<Switch> switches, String program, PrintStream out) {
    this.plan = plan;
    this.switches = switches;
    this.program = program;
    this.out = out;
  }

  /** Returns the name of the command. */
  protected abstract String name();

  /** Returns the sentence which says that a number of keys were written. */
  protected abstract String summary(String keys);

  /** Says how to write the rest of a plan whose run has stopped. */
  protected abstract String continuation();

  /** Returns a command of {@code undo} for the keys of the plan. */
  protected abstract String command(String flags);

  final List<Step> pending(Write write) {
    return plan.matching(step -> step.isPending() && step.write() == write);
  }

  protected final String atomicity() {
    return plan.isAtomic
        ? "This is one atomic transaction."
        : "This is not atomic: it takes several transactions of up to %s."
            .formatted(count(plan.limits.operations(), "key"));
  }

  /**
   * @param planned the steps that were pending before the run
   */
  final void printResult(List<Step> planned, UndoRun run) {
    List<Step> unknown = run.hasLostResponse ? run.unsettled : List.of();
    List<Step> known = planned.stream().filter(not(Set.copyOf(unknown)::contains)).toList();
    List<Step> open = known.stream().filter(Step::isPending).toList();
    List<Step> omitted =
        known.stream().filter(step -> !step.isPending() && step.state != State.DONE).toList();
    boolean mayHaveWritten = run.written > 0 || run.hasLostResponse;
    if (run.written == planned.size()) {
      out.println(summary(count(run.written, "key")));
    } else if (mayHaveWritten) {
      out.println(summary("%d of %d keys".formatted(run.written, planned.size())));
    } else {
      out.println("Nothing was written.");
    }
    if (!omitted.isEmpty()) {
      out.printf("The plan no longer holds for %s:%n", count(omitted.size(), "key"));
      listWithReasons(omitted);
    }
    if (!unknown.isEmpty()) {
      out.printf(
          "It is unknown whether the transaction from %s to %s (%s) was applied.%n",
          key(unknown.getFirst()), key(unknown.getLast()), count(unknown.size(), "key"));
    } else if (run.hasLostResponse && !omitted.isEmpty()) {
      out.println("A response was lost, so these keys may have been restored before they changed.");
    }
    if (mayHaveWritten && !open.isEmpty()) {
      out.printf(
          "Not written: %s of the plan, from %s on.%n",
          count(open.size(), "key"), key(open.getFirst()));
    }
    if (run.newLease != 0) {
      out.printf("The keys that were to expire have the new lease %016x.%n", run.newLease);
    }
    if (run.hasHistoryGap && run.written > 0) {
      out.println(
          "The history was compacted meanwhile. No value was overwritten, but a key that was"
              + " created and deleted again in the compacted part may have been restored.");
    }
    if (mayHaveWritten && (!open.isEmpty() || !unknown.isEmpty())) {
      out.println(continuation());
    }
    if (mayHaveWritten) {
      printReversal(planned, run);
    }
  }

  /**
   * Prints a command that selects the writes of the run. A target would also revert what other
   * clients write to the rest of the scope.
   */
  private void printReversal(List<Step> planned, UndoRun run) {
    LongSummaryStatistics written =
        planned.stream()
            .mapToLong(step -> step.writtenAt)
            .filter(at -> at != 0)
            .summaryStatistics();
    if (run.hasLostResponse) {
      written.accept(run.revisionBefore + 1);
      written.accept(Math.max(run.settledAt, run.revisionBefore + 1));
    }
    String target = "--to " + run.revisionBefore;
    String flags =
        run.hasLostResponse && !run.unsettled.isEmpty()
            ? target
            : Mistake.revisionFlag(written.getMin(), written.getMax());
    boolean isOneTransaction = !run.hasLostResponse && written.getMin() == written.getMax();
    if (run.mayHaveOtherWrites() && !isOneTransaction) {
      if (run.newLease != 0) {
        out.printf(
            "To delete the keys of the new lease: %s lease revoke %016x%n", program, run.newLease);
      }
      out.println(
          "The next command may also select writes of other clients. Check its plan before you"
              + " leave out --dry-run.");
      flags += " --dry-run";
    } else if (run.newLease != 0 || switches.contains(Switch.INCLUDE_LEASED)) {
      flags = Switch.INCLUDE_LEASED.flag() + " " + flags;
    }
    out.println("To undo this " + name() + ": " + command(flags));
  }

  protected final void listWithReasons(List<Step> steps) {
    for (State state : State.values()) {
      list(
          steps.stream().filter(step -> step.state == state).toList(),
          step -> key(step) + ": " + state.reason);
    }
  }

  /** With {@link Switch#DIFF}, adds the difference from each current value to the planned one. */
  protected final void listWithValues(List<Step> steps, Function<Step, String> line)
      throws StoreFailure, IOException {
    for (Step step : shown(steps)) {
      out.println("  " + line.apply(step));
      if (switches.contains(Switch.DIFF)) {
        Bytes current =
            plan.store.get(step.key).stream().findFirst().map(KeyValue::value).orElse(Bytes.EMPTY);
        Bytes planned = step.isDelete() ? Bytes.EMPTY : plan.values.read(step.valueOrNull);
        difference(current, planned).forEach(each -> out.println("    " + TerminalText.line(each)));
      }
    }
    countRest(steps);
  }

  protected List<String> difference(Bytes current, Bytes planned) {
    return ValueDiff.between(current, planned);
  }

  final <T> void list(List<T> items, Function<T, String> line) {
    shown(items).forEach(item -> out.println("  " + line.apply(item)));
    countRest(items);
  }

  private <T> List<T> shown(List<T> items) {
    return switches.contains(Switch.LIST_ALL)
        ? items
        : items.subList(0, Math.min(items.size(), LISTED_KEYS_MAX));
  }

  private void countRest(List<?> items) {
    int rest = items.size() - shown(items).size();
    if (rest > 0) {
      out.printf("  ... and %d more; --list-all shows them%n", rest);
    }
  }

  protected static String key(Step step) {
    return TerminalText.of(step.key);
  }
}
