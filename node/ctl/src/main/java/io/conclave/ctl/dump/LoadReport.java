package io.conclave.ctl.dump;

import static io.conclave.ctl.history.TerminalText.count;

import io.conclave.base.Bytes;
import io.conclave.ctl.history.PlanReport;
import io.conclave.ctl.history.RunningClients;
import io.conclave.ctl.history.Step;
import io.conclave.ctl.history.Step.State;
import io.conclave.ctl.history.Step.Write;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.history.Undo.Consent;
import io.conclave.ctl.history.Undo.Switch;
import io.conclave.display.ValueDiff;
import java.io.IOException;
import java.io.PrintStream;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** Prints the plan of a load and its result. */
final class LoadReport extends PlanReport {
  private static final int WHOLE_BYTES_MAX = 64 << 10;

  private final LoadPlan plan;
  private final Load.Request request;
  private boolean undoNeedsRoot;

  LoadReport(LoadPlan plan, Load.Request request, PrintStream out) {
    super(plan, switchesOf(request), request.program(), out);
    this.plan = plan;
    this.request = request;
  }

  private static Set<Switch> switchesOf(Load.Request request) {
    Set<Switch> switches = EnumSet.noneOf(Switch.class);
    if (!request.hidesValues()) {
      switches.add(Switch.DIFF);
    }
    if (request.listsAll()) {
      switches.add(Switch.LIST_ALL);
    }
    return switches;
  }

  static String actionOf(Write write) {
    return switch (write) {
      case DELETE -> "delete";
      case REVERT -> "change";
      case RESTORE -> "create";
    };
  }

  /** A user who may only read sees the differences too. */
  private List<Step> differing(Write write) {
    return plan.matching(
        step -> (step.isPending() || step.state == State.DENIED) && step.write() == write);
  }

  void printPlan() throws StoreFailure, IOException {
    int created = differing(Write.RESTORE).size();
    int changed = differing(Write.REVERT).size();
    int deleted = differing(Write.DELETE).size();
    if (created + changed + deleted > 0) {
      out.printf(
          "Plan to load %s (the store is at %d):%n",
          TerminalText.line(request.name()), plan.revision);
      for (Write write : Write.values()) {
        listWithValues(differing(write), step -> actionOf(write) + "  " + key(step));
      }
      out.printf(
          "%s: %d to create, %d to change, %d to delete. %s%n",
          count((long) created + changed + deleted, "key"),
          created,
          changed,
          deleted,
          plan.isReadOnly() ? "You may write none of them." : atomicity());
    }
    if (!plan.unchanged.isEmpty()) {
      out.printf("Already as in the file: %s.%n", count(plan.unchanged.size(), "key"));
    }
    if (!plan.leasedInFile.isEmpty()) {
      out.printf(
          "Omitted because the file shows a lease: %s.%n", count(plan.leasedInFile.size(), "key"));
    }
    printOmissions("Left alone for running clients", step -> step.state.protectsClient());
    if (request.consent() != Consent.DRY_RUN || !plan.isReadOnly()) {
      printOmissions("Cannot be written", Load::isImpossible);
    }
  }

  /** An undo reads the history of its whole prefix, and in etcd that of all keys. */
  void findUserOfUndo() throws StoreFailure {
    undoNeedsRoot =
        !(plan.store.isEtcd() ? plan.store.mayReadAll() : plan.store.mayRead(plan.scope()));
  }

  private void printOmissions(String title, Predicate<Step> wanted) {
    List<Step> omitted = plan.matching(wanted);
    if (!omitted.isEmpty()) {
      out.printf("%s: %s.%n", title, count(omitted.size(), "key"));
      listWithReasons(omitted);
    }
  }

  /** A plan always shows values, so a large one must not flood the terminal. */
  @Override
  protected List<String> difference(Bytes current, Bytes planned) {
    return Math.max(current.length(), planned.length()) > WHOLE_BYTES_MAX
        ? ValueDiff.briefly(current, planned)
        : super.difference(current, planned);
  }

  @Override
  protected String name() {
    return "load";
  }

  @Override
  protected String summary(String keys) {
    return "Wrote "
        + keys
        + "."
        + (undoNeedsRoot ? " An undo needs root, because it reads keys that you may not." : "");
  }

  @Override
  protected String continuation() {
    return "To continue, run the same command again.";
  }

  @Override
  protected String command(String flags) {
    // Undo spares the keys that are named like locks, unless it has this flag.
    boolean hasLockNames =
        plan.steps.values().stream()
            .anyMatch(step -> step.state == State.DONE && RunningClients.isLock(step));
    return (undoNeedsRoot ? request.programOfRoot() : program)
        + " undo "
        + plan.scope().arguments((hasLockNames ? Switch.INCLUDE_LEASED.flag() + " " : "") + flags);
  }
}
