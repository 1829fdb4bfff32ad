package io.conclave.ctl.history;

import static io.conclave.ctl.history.TerminalText.count;
import static java.util.function.Predicate.not;

import io.conclave.ctl.history.Step.State;
import java.io.PrintStream;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** Prints the plan of an undo and its result. */
final class UndoReport {
  private static final int LISTED_KEYS_MAX = 20;

  private final UndoPlan plan;
  private final Undo.Request request;
  private final PrintStream out;

  UndoReport(UndoPlan plan, Undo.Request request, PrintStream out) {
    this.plan = plan;
    this.request = request;
    this.out = out;
  }

  void printPlan() {
    List<Step> pending = plan.matching(Step::isPending);
    if (!pending.isEmpty()) {
      out.printf(
          "Plan to put %s back to revision %d (the store is at %d):%n",
          plan.scope, plan.target, plan.revision);
      list(pending, step -> "%-8s %s%s".formatted(verb(step), key(step), detail(step)));
      out.printf(
          "%s: %d to restore, %d to revert, %d to delete. %s%n",
          count(pending.size(), "key"),
          pending.stream().filter(step -> verb(step).equals("restore")).count(),
          pending.stream().filter(step -> verb(step).equals("revert")).count(),
          pending.stream().filter(Step::isDelete).count(),
          plan.isAtomic
              ? "This is one atomic transaction."
              : "This is not atomic: it takes several transactions of up to %s."
                  .formatted(count(plan.limits.operations(), "key")));
    }
    List<Step> omitted = plan.matching(step -> !step.isPending());
    if (!omitted.isEmpty()) {
      out.printf("Cannot restore %s:%n", count(omitted.size(), "key"));
      listWithReasons(omitted);
    }
    if (omitted.stream().anyMatch(step -> step.expiring)) {
      out.println(
          "To restore keys that were to expire, add a new TTL such as --expiring 10m,"
              + " or --expiring permanent.");
    }
    if (plan.hasV2Changes && !plan.scope.keys().isOneKey()) {
      out.println(
          "The history has no v2 directories: empty directories and the TTLs of directories are"
              + " not restored, and new directories remain.");
    }
  }

  private static String verb(Step step) {
    if (step.isDelete()) {
      return "delete";
    }
    return step.modRevision == 0 ? "restore" : "revert";
  }

  private String detail(Step step) {
    if (step.isDelete()) {
      return "";
    }
    String life = step.lease == 0 ? "" : ", lease %016x".formatted(step.lease);
    if (step.expiring) {
      life =
          plan.expiring instanceof Expiring.Leased(long seconds)
              ? ", expires after %d s".formatted(seconds)
              : ", no longer expires";
    }
    return " (%s%s)".formatted(count(step.valueOrNull.length(), "byte"), life);
  }

  /**
   * @param planned the steps that were pending before the run
   */
  void printResult(List<Step> planned, UndoRun run) {
    List<Step> unknown = run.hasLostResponse ? run.unsettled : List.of();
    List<Step> known = planned.stream().filter(not(Set.copyOf(unknown)::contains)).toList();
    List<Step> open = known.stream().filter(Step::isPending).toList();
    List<Step> omitted =
        known.stream().filter(step -> !step.isPending() && step.state != State.DONE).toList();
    boolean mayHaveWritten = run.written > 0 || run.hasLostResponse;
    if (run.written == planned.size()) {
      out.printf("Put %s back to revision %d.%n", count(run.written, "key"), plan.target);
    } else if (mayHaveWritten) {
      out.printf(
          "Put %d of %d keys back to revision %d.%n", run.written, planned.size(), plan.target);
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
      out.println("To continue: " + command(plan.target, expiringFlag()));
    }
    if (mayHaveWritten) {
      out.println("To undo this undo: " + command(run.revisionBefore, ""));
    }
  }

  private String expiringFlag() {
    return switch (plan.expiring) {
      case Expiring.Skip skip -> "";
      case Expiring.Permanent permanent -> "--expiring permanent ";
      case Expiring.Leased(long seconds) -> "--expiring %ds ".formatted(seconds);
    };
  }

  /** Returns the command that puts the same keys back to a revision. */
  String command(long revision, String flags) {
    String keys = plan.scope.arguments();
    String options = flags + "--to " + revision;
    return request.program()
        + " undo "
        + (plan.scope.needsSeparator() ? options + " " + keys : keys + " " + options);
  }

  private void listWithReasons(List<Step> steps) {
    for (State state : State.values()) {
      list(
          steps.stream().filter(step -> step.state == state).toList(),
          step -> key(step) + ": " + state.reason);
    }
  }

  private void list(List<Step> steps, Function<Step, String> line) {
    int shown = request.listsAll() ? steps.size() : Math.min(steps.size(), LISTED_KEYS_MAX);
    steps.subList(0, shown).forEach(step -> out.println("  " + line.apply(step)));
    if (shown < steps.size()) {
      out.printf("  ... and %d more; --list-all shows them%n", steps.size() - shown);
    }
  }

  private static String key(Step step) {
    return TerminalText.of(step.key);
  }
}
