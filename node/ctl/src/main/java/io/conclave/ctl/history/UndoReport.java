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
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Set;
import java.util.function.Function;

/** Prints the plan of an undo and its result. */
final class UndoReport {
  private static final int LISTED_KEYS_MAX = 20;

  private final Store store;
  private final UndoPlan plan;
  private final Undo.Request request;
  private final PrintStream out;

  UndoReport(Store store, UndoPlan plan, Undo.Request request, PrintStream out) {
    this.store = store;
    this.plan = plan;
    this.request = request;
    this.out = out;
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
      list(doubtful, UndoReport::key);
    }
    if (pending.stream().anyMatch(step -> KubernetesKeys.ALL.contains(step.key))) {
      out.println(
          "Warning: these are objects of Kubernetes. Stop the controller manager on every control"
              + " plane node first, or it deletes restored objects again. See docs/kubernetes.md.");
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
        plan.isAtomic
            ? "This is one atomic transaction."
            : "This is not atomic: it takes several transactions of up to %s."
                .formatted(count(plan.limits.operations(), "key")));
  }

  private List<Step> pending(Write write) {
    return plan.matching(step -> step.isPending() && step.write() == write);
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
        plan.matching(
            step ->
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
      out.printf("Put %s back to %s.%n", count(run.written, "key"), plan.mistake.goal());
    } else if (mayHaveWritten) {
      out.printf(
          "Put %d of %d keys back to %s.%n", run.written, planned.size(), plan.mistake.goal());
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
      out.println("To continue: " + command(sameFlags()));
    }
    if (mayHaveWritten) {
      printReversal(planned, run);
    }
  }

  private String sameFlags() {
    StringBuilder flags = new StringBuilder(expiringFlag());
    request.switches().stream().sorted().forEach(given -> flags.append(given.flag()).append(' '));
    return flags + plan.source.flagsOf(plan.mistake);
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
            "To delete the keys of the new lease: %s lease revoke %016x%n",
            request.program(), run.newLease);
      }
      out.println(
          "The next command may also select writes of other clients. Check its plan before you"
              + " leave out --dry-run.");
      flags += " --dry-run";
    } else if (run.newLease != 0 || request.has(Switch.INCLUDE_LEASED)) {
      flags = Switch.INCLUDE_LEASED.flag() + " " + flags;
    }
    out.println("To undo this undo: " + command(flags));
  }

  private String expiringFlag() {
    return switch (plan.expiring) {
      case Expiring.Skip skip -> "";
      case Expiring.Permanent permanent -> "--expiring permanent ";
      case Expiring.Leased(long seconds) -> "--expiring %ds ".formatted(seconds);
    };
  }

  /** Returns a command for the same keys. */
  String command(String flags) {
    return request.program() + " undo " + plan.scope.arguments(plan.source.withSource(flags));
  }

  private void listWithReasons(List<Step> steps) {
    for (State state : State.values()) {
      list(
          steps.stream().filter(step -> step.state == state).toList(),
          step -> key(step) + ": " + state.reason);
    }
  }

  /** With {@code --diff}, adds the difference from each current value to the planned one. */
  private void listWithValues(List<Step> steps, Function<Step, String> line)
      throws StoreFailure, IOException {
    for (Step step : shown(steps)) {
      out.println("  " + line.apply(step));
      if (request.has(Switch.DIFF)) {
        Bytes current =
            store.get(step.key).stream().findFirst().map(KeyValue::value).orElse(Bytes.EMPTY);
        Bytes planned = step.isDelete() ? Bytes.EMPTY : plan.values.read(step.valueOrNull);
        ValueDiff.between(current, planned)
            .forEach(each -> out.println("    " + TerminalText.line(each)));
      }
    }
    countRest(steps);
  }

  private <T> void list(List<T> items, Function<T, String> line) {
    shown(items).forEach(item -> out.println("  " + line.apply(item)));
    countRest(items);
  }

  private <T> List<T> shown(List<T> items) {
    return request.has(Switch.LIST_ALL)
        ? items
        : items.subList(0, Math.min(items.size(), LISTED_KEYS_MAX));
  }

  private void countRest(List<?> items) {
    int rest = items.size() - shown(items).size();
    if (rest > 0) {
      out.printf("  ... and %d more; --list-all shows them%n", rest);
    }
  }

  private static String key(Step step) {
    return TerminalText.of(step.key);
  }
}
