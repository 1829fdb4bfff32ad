package io.conclave.ctl.history;

import static io.conclave.ctl.history.TerminalText.count;

import io.conclave.ctl.history.Step.State;
import io.conclave.ctl.history.Step.Write;
import io.conclave.ctl.history.Undo.Switch;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** Prints the plan of a load and its result. */
final class LoadReport extends PlanReport {
  private final LoadPlan plan;
  private final Load.Request request;

  LoadReport(LoadPlan plan, Load.Request request, PrintStream out) {
    super(
        plan,
        request.listsAll() ? Set.of(Switch.DIFF, Switch.LIST_ALL) : Set.of(Switch.DIFF),
        request.program(),
        out);
    this.plan = plan;
    this.request = request;
  }

  void printPlan() throws StoreFailure, IOException {
    int pending = plan.matching(Step::isPending).size();
    if (pending > 0) {
      out.printf(
          "Plan to load %s (the store is at %d):%n",
          TerminalText.line(request.name()), plan.revision);
      listWithValues(pending(Write.DELETE), step -> "delete  " + key(step));
      listWithValues(pending(Write.REVERT), step -> "change  " + key(step));
      listWithValues(pending(Write.RESTORE), step -> "create  " + key(step));
      out.printf(
          "%s: %d to create, %d to change, %d to delete. %s%n",
          count(pending, "key"),
          pending(Write.RESTORE).size(),
          pending(Write.REVERT).size(),
          pending(Write.DELETE).size(),
          atomicity());
    }
    if (plan.unchanged > 0) {
      out.printf("Already as in the file: %s.%n", count(plan.unchanged, "key"));
    }
    if (!plan.leasedInFile.isEmpty()) {
      out.printf(
          "Omitted because the file shows a lease: %s.%n", count(plan.leasedInFile.size(), "key"));
    }
    printOmissions("Left alone for running clients", step -> step.state.protectsClient());
    printOmissions("Cannot be written", Load::isImpossible);
  }

  private void printOmissions(String title, Predicate<Step> wanted) {
    List<Step> omitted = plan.matching(wanted);
    if (!omitted.isEmpty()) {
      out.printf("%s: %s.%n", title, count(omitted.size(), "key"));
      listWithReasons(omitted);
    }
  }

  @Override
  String name() {
    return "load";
  }

  @Override
  String summary(String keys) {
    return "Wrote " + keys + ".";
  }

  @Override
  String continuation() {
    return "To continue, run the same command again.";
  }

  @Override
  String command(String flags) {
    // Undo spares the keys that are named like locks, unless it has this flag.
    boolean hasLockNames =
        plan.steps.values().stream()
            .anyMatch(step -> step.state == State.DONE && RunningClients.isLock(step));
    return program
        + " undo "
        + plan.scope().arguments((hasLockNames ? Switch.INCLUDE_LEASED.flag() + " " : "") + flags);
  }
}
