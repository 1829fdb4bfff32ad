package io.conclave.ctl.history;

import io.conclave.ctl.history.Step.State;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.time.LocalZone;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.ChangeListRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** Puts keys back as they were: makes a plan, shows it, asks, and carries it out. */
public final class Undo {

  private final Store store;
  private final Request request;
  private final Console console;

  /** Whether the plan is carried out. */
  public enum Consent {
    ASK,
    YES,
    DRY_RUN
  }

  /** The flags that have no value. */
  public enum Switch {
    /** The plan includes the keys of running clients. */
    INCLUDE_LEASED,
    /** The plan includes the keys that changed again after the mistake. */
    OVERWRITE_CONFLICTS,
    /** The run begins even if keys have changed since the plan was made. */
    SKIP_CHANGED,
    /** The plan shows how each value would change. */
    DIFF,
    /** Lists are printed in full. */
    LIST_ALL;

    public String flag() {
      return "--" + name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /**
   * The keys and the changes of an undo, with the options of the command.
   *
   * @param filter selects the changes to revert; it must have a start
   * @param patience the time for which the writes wait for an unavailable cluster
   * @param program the beginning of the commands that are suggested, with the connection flags
   */
  public record Request(
      Scope scope,
      ChangeFilter filter,
      Expiring expiring,
      Consent consent,
      Set<Switch> switches,
      Duration patience,
      String program) {
    boolean has(Switch wanted) {
      return switches.contains(wanted);
    }
  }

  public Undo(Store store, Request request, Console console) {
    this.store = store;
    this.request = request;
    this.console = console;
  }

  /**
   * @throws StoreFailure unless the whole plan was carried out, or only shown as requested
   * @throws IOException if the temporary file fails before the first write
   */
  public void run() throws StoreFailure, IOException {
    try (ValueSpool values = new ValueSpool()) {
      UndoPlan plan = plan(values);
      UndoReport report = new UndoReport(plan, request, console.out());
      report.printPlan();
      if (!store.mayRead(request.scope)) {
        if (plan.steps.isEmpty()) {
          throw new StoreFailure(
              "permission denied: you may not read all of %s, and no key that you may read differs"
                  .formatted(plan.scope));
        }
        console.out().println("Keys that you may not read are not in the plan.");
      }
      if (!plan.steps.isEmpty()) {
        explainTarget(plan, report);
      }
      List<Step> planned = plan.inOrderOfWrites();
      if (plan.steps.isEmpty()) {
        explainEmpty(plan, report);
      } else if (request.consent == Consent.DRY_RUN) {
        console.out().println("This was a dry run; nothing was written.");
      } else if (plan.steps.values().stream().allMatch(step -> step.state.protectsClient())) {
        console.out().println("No other key differs; nothing was written.");
      } else if (planned.isEmpty()) {
        throw new StoreFailure("the plan leaves out all changed keys; nothing was written");
      } else if (request.consent == Consent.YES || console.confirms("Apply this plan?")) {
        carryOut(plan, planned, report);
      } else {
        throw new StoreFailure(
            "the plan was not confirmed, so nothing was written; answer y, or add --yes");
      }
    }
  }

  private UndoPlan plan(ValueSpool values) throws StoreFailure, IOException {
    try {
      return UndoPlan.make(store, request, values);
    } catch (StoreFailure failure) {
      if (!failure.isCompacted() && !failure.isUnknownTime()) {
        throw failure;
      }
      throw new StoreFailure(
          "%s; the oldest possible target is --to %d, and older states need --archive or --snapshot"
              .formatted(
                  failure.isCompacted()
                      ? "the required revision has been compacted"
                      : "the revision at that time is compacted, or has no recorded time; name a"
                          + " revision that conclavectl history lists",
                  Math.max(1, store.past().extent(request.scope.keys()).first() - 1)));
    }
  }

  /** Points out the two usual mistakes in a target: one revision too late, or far too early. */
  private void explainTarget(UndoPlan plan, UndoReport report) throws StoreFailure, IOException {
    Moment toOrNull = request.filter.after().orElse(null);
    long target = plan.mistake.target();

    if (toOrNull instanceof Moment.Revision
        && request.filter.selectsAllFromStart()
        && deletedAtTarget(plan)) {
      console
          .out()
          .printf(
              "The keys that revision %d itself deleted stay deleted. To restore them too: %s%n",
              target, report.command("--to " + (target - 1)));
    } else if (plan.steps.values().stream().allMatch(step -> step.isPending() && step.isDelete())) {
      console.out().println("This plan only deletes: none of these keys existed before.");
    }
  }

  private boolean deletedAtTarget(UndoPlan plan) throws StoreFailure, IOException {
    long target = plan.mistake.target();
    ChangeListRequest atTarget =
        Store.changesOf(plan.scope.keys()).minRevision(target).maxRevision(target);
    try {
      return firstInScope(atTarget).filter(change -> change.kv().isEmpty()).isPresent();
    } catch (StoreFailure failure) {
      if (!failure.isCompacted()) {
        throw failure;
      }
      return false;
    }
  }

  private Optional<Change> firstInScope(ChangeListRequest changes)
      throws StoreFailure, IOException {
    List<Change> found = new ArrayList<>();
    store
        .past()
        .changes(
            changes.limit(request.scope.isWholeRange() ? 1 : 0),
            change -> !(request.scope.contains(change.key()) && found.add(change)));
    return found.stream().findFirst();
  }

  /**
   * Tells keys that are already as they were from a selection that is wrong. Users often name the
   * revision of the mistake as the target, instead of the one before it.
   */
  private void explainEmpty(UndoPlan plan, UndoReport report) throws StoreFailure, IOException {
    Optional<Change> last = Optional.empty();
    if (plan.unmatched.size() == plan.scope.parts.size()) {
      last = firstInScope(Store.changesOf(plan.scope.keys()).newestFirst(true));
      if (last.isEmpty() && !store.hasKey(plan.scope)) {
        String message =
            "no key matches %s, now or in the history.%s"
                .formatted(plan.scope, plan.scope.advice());
        if (!request.filter.selectsAllFromStart()) {
          throw new StoreFailure(message);
        }
        console.out().println("Nothing to undo: " + message);
        return;
      }
      if (!request.filter.selectsAllFromStart()) {
        throw new StoreFailure(
            "no key matches: %s do not touch %s; conclavectl history lists the changes that do"
                .formatted(plan.mistake, plan.scope));
      }
    }
    console
        .out()
        .printf(
            "Nothing to undo for %s: no key differs from %s.%n", plan.scope, plan.mistake.goal());
    if (last.isPresent() && last.get().revision() < plan.mistake.first()) {
      Change change = last.get();
      console
          .out()
          .printf(
              "The last change (%s) has revision %d%s. To undo it: %s%n",
              change.action(),
              change.revision(),
              ChangeListing.time(change, LocalZone.forOutput()).map(", at "::concat).orElse(""),
              report.command("--to " + (change.revision() - 1)));
    }
  }

  private void carryOut(UndoPlan plan, List<Step> planned, UndoReport report) throws StoreFailure {

    Optional<String> stop =
        new UndoRun(store, plan, request.has(Switch.SKIP_CHANGED))
            .runAndReport(request.patience, console, report);
    if (stop.isPresent()) {
      throw new StoreFailure("the undo stopped: " + stop.get());
    }
    if (planned.stream().anyMatch(step -> step.state != State.DONE)) {
      throw new StoreFailure("some keys changed during the undo; run it again for a new plan");
    }
    if (!plan.matching(step -> step.state == State.CONFLICT).isEmpty()) {
      throw new StoreFailure(
          "the keys with conflicts were not written; correct them yourself, or add"
              + " --overwrite-conflicts");
    }
  }
}
