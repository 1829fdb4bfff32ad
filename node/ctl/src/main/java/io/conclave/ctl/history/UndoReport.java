package io.conclave.ctl.history;

import static io.conclave.ctl.history.TerminalText.count;

import io.conclave.ctl.history.Step.State;
import io.conclave.ctl.history.Step.Write;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;

/** Prints the plan of an undo and its result. */
final class UndoReport extends PlanReport {
  private final UndoPlan plan;
  private final Undo.Request request;

  UndoReport(UndoPlan plan, Undo.Request request, PrintStream out) {
    super(plan, request.switches(), request.program(), out);
    this.plan = plan;
    this.request = request;
  }

  void printPlan() throws StoreFailure, IOException {
    List<Step> pending = plan.matching(Step::isPending);
    if (!pending.isEmpty()) {
      printWrites(pending);
    }
    printOmissions();
    if (plan.unmatched.size() < plan.scope.parts.size() && !plan.unmatched.isEmpty()) {
      out.println("No selected change matches:");
      list(plan.unmatched, Scope.Part::toString);
    }
    if (plan.hasV2Changes && !plan.scope.keys().isOneKey()) {
      out.println(
          "The history has no v2 directories: empty directories and the TTLs of directories are"
              + " not restored, and new directories remain.");
    }
    List<Step> doubtful = plan.matching(plan::mayLoseTtl);
    if (!doubtful.isEmpty()) {
      out.printf(
          "Warning: the plan writes %s without a TTL, but the history may lack the TTL of a v2"
              + " directory. If your clients register in directories with a TTL, select none of"
              + " their keys, which could become permanent:%n",
          count(doubtful.size(), "key"));
      list(doubtful, PlanReport::key);
    }
    if (pending.stream().anyMatch(step -> KubernetesKeys.ALL.contains(step.key))) {
      out.println(
          "Warning: these are objects of Kubernetes. Stop the controller manager on every control"
              + " plane node first, or it deletes restored objects again. See"
              + " docs/start/kubernetes.md.");
    }
  }

  private void printWrites(List<Step> pending) throws StoreFailure, IOException {
    out.printf(
        "Plan to put %s back to %s (the store is at %d):%n",
        plan.scope, plan.mistake.goal(), plan.revision);
    out.println("  " + PrefixCounts.HEADING);
    list(PrefixCounts.of(pending), PrefixCounts::row);
    out.println();
    for (Write write : Write.values()) {
      String verb = write.name().toLowerCase(Locale.ROOT);
      listWithValues(
          pending(write),
          step -> "%-8s %s%s%s".formatted(verb, key(step), detail(step), risks(step)));
    }
    out.printf(
        "%s: %d to restore, %d to revert, %d to delete. %s%n",
        count(pending.size(), "key"),
        pending(Write.RESTORE).size(),
        pending(Write.REVERT).size(),
        pending(Write.DELETE).size(),
        atomicity());
  }

  private void printOmissions() throws StoreFailure, IOException {
    List<Step> conflicts = plan.matching(step -> step.state == State.CONFLICT);
    if (!conflicts.isEmpty()) {
      out.printf(
          "Left alone because of a conflict: %s. To discard the later changes, add"
              + " --overwrite-conflicts. To revert only the last mistake, name it with"
              + " --revision.%n",
          count(conflicts.size(), "key"));
      listWithValues(conflicts, step -> key(step) + ": " + conflict(step));
    }
    List<Step> held = plan.matching(step -> step.state.protectsClient());
    if (!held.isEmpty()) {
      out.printf(
          "Left alone for running clients: %s. To write such keys too, add --include-leased; a lock"
              + " may then get two holders.%n",
          count(held.size(), "key"));
      listWithReasons(held);
    }
    List<Step> lost =
        plan.matching(step ->
            !step.isPending() && step.state != State.CONFLICT && !step.state.protectsClient());
    if (!lost.isEmpty()) {
      out.printf("Cannot restore %s:%n", count(lost.size(), "key"));
      listWithReasons(lost);
    }
    if (lost.stream().anyMatch(step -> step.expiring)) {
      out.println(
          "To restore keys that were to expire, add a new TTL such as --expiring 10m,"
              + " or --expiring permanent. Select no locks then: one with an unusual name would"
              + " return too, and block its clients.");
    }
  }

  private static String conflict(Step step) {
    return State.CONFLICT.reason + " at revision " + step.conflictAt;
  }

  /** Marks a write that is in the plan only because of a flag. */
  private static String risks(Step step) {
    return (step.currentLease == 0 ? "" : ", now held by lease %016x".formatted(step.currentLease))
        + (step.hasCurrentTtl ? ", now has a v2 TTL" : "")
        + (step.conflictAt == 0 ? "" : ", " + conflict(step));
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

  private String sameFlags() {
    StringBuilder flags = new StringBuilder(expiringFlag());
    request.switches().stream().sorted().forEach(given -> flags.append(given.flag()).append(' '));
    return flags + plan.source.flagsOf(plan.mistake);
  }

  private String expiringFlag() {
    return switch (plan.expiring) {
      case Expiring.Skip skip -> "";
      case Expiring.Permanent permanent -> "--expiring permanent ";
      case Expiring.Leased(long seconds) -> "--expiring %ds ".formatted(seconds);
    };
  }

  @Override
  protected String summary(String keys) {
    return "Put %s back to %s.".formatted(keys, plan.mistake.goal());
  }

  @Override
  protected String continuation() {
    return "To continue: " + command(sameFlags());
  }

  @Override
  protected String name() {
    return "undo";
  }

  @Override
  protected String command(String flags) {
    return request.program() + " undo " + plan.scope.arguments(plan.source.withSource(flags));
  }
}
