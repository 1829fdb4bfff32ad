package io.conclave.ctl.dump;

import io.conclave.base.Bytes;
import io.conclave.ctl.history.Step;
import io.conclave.ctl.history.Step.State;
import io.conclave.ctl.history.Store;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.history.Undo.Consent;
import io.conclave.ctl.history.UndoRun;
import io.conclave.ctl.history.ValueSpool;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;

/** Writes the keys of a file that differ: makes a plan, shows it, asks, and carries it out. */
public final class Load {
  private final Store store;
  private final Request request;
  private final PrintStream json;
  private final Console console;

  /**
   * The options of the command.
   *
   * @param name the name of the file, for messages
   * @param renames the new prefixes by the old ones
   * @param pruned the prefixes in which keys that the file lacks are deleted, after the renames
   * @param patience the time for which the writes wait for an unavailable cluster
   * @param program the beginning of the commands that are suggested, with the connection flags
   * @param programOfRoot the same for the user root
   */
  public record Request(
      String name,
      Map<Bytes, Bytes> renames,
      List<Bytes> pruned,
      Consent consent,
      boolean listsAll,
      boolean hidesValues,
      boolean printsJson,
      Duration patience,
      String program,
      String programOfRoot) {}

  public Load(Store store, Request request, Console console) {
    this.store = store;
    this.request = request;
    this.json = console.out();
    this.console = request.printsJson ? console.printingToStderr() : console;
  }

  /**
   * Checks the file, shows the plan and carries it out.
   *
   * @return whether the cluster differed from the file
   * @throws StoreFailure unless the whole plan was carried out, or only shown as requested
   * @throws IOException if the file or the temporary file fails before the first write
   */
  public boolean run(InputStream file) throws StoreFailure, Failure, IOException {
    try (var values = new ValueSpool();
        var pages = new ValuePages(store)) {
      var plan = new LoadPlan(store, request, values, pages, this::warn);
      plan.read(file);
      boolean isEmpty = plan.steps.isEmpty() && plan.leasedInFile.isEmpty();
      if (!isEmpty) {
        plan.compareWithCluster();
      }
      if (request.printsJson) {
        LoadJson.print(plan, pages, request.hidesValues, json);
        json.flush();
      }
      if (isEmpty) {
        console.out().println("The file has no keys; nothing was written.");
      } else {
        decide(plan);
      }
      return plan.steps.values().stream()
          .anyMatch(step -> !step.isDelete() || !step.state.protectsClient());
    }
  }

  private void warn(String text) {
    console.err().println("Warning: " + TerminalText.line(text) + ".");
  }

  private void decide(LoadPlan plan) throws StoreFailure, IOException {
    var report = new LoadReport(plan, request, console.out());
    if (!request.printsJson) {
      report.printPlan();
    }
    boolean isDryRun = request.consent == Consent.DRY_RUN;
    if (plan.steps.values().stream().anyMatch(Load::isImpossible)
        && !(isDryRun && plan.isReadOnly())) {
      throw new StoreFailure(
          "nothing was written; take these keys out of the file, or remove the cause");
    }
    if (plan.steps.values().stream().allMatch(step -> step.state.protectsClient())) {
      requireUnchanged(plan, plan.guard.holds());
      console
          .out()
          .println(
              "Nothing was written, because no "
                  + (plan.steps.isEmpty() ? "" : "other ")
                  + "key differs.");
    } else if (isDryRun) {
      console.out().println("This was a dry run; nothing was written.");
    } else if (request.consent == Consent.YES || console.confirms("Apply this plan?")) {
      carryOut(plan, report);
    } else {
      throw new StoreFailure(
          "the plan was not confirmed, so nothing was written; answer y, or add --yes");
    }
  }

  static boolean isImpossible(Step step) {
    return !step.isPending() && !step.state.protectsClient();
  }

  private void carryOut(LoadPlan plan, LoadReport report) throws StoreFailure {
    List<Step> planned = plan.matching(Step::isPending);
    report.findUserOfUndo();
    var run = new UndoRun(store, plan, false);
    Optional<String> stop = run.runAndReport(request.patience, console, report);
    if (stop.filter(reason -> !reason.equals(UndoRun.OUTDATED)).isPresent()) {
      throw new StoreFailure("the load stopped: " + stop.get());
    }
    requireUnchanged(plan, planned.stream().allMatch(step -> step.state == State.DONE));
    if (!plan.guard.wasComplete() || run.hasLostResponse) {
      requireUnchanged(plan, checkAgain(plan));
    }
  }

  private static boolean checkAgain(LoadPlan plan) throws StoreFailure {
    try {
      return plan.guard.holds();
    } catch (StoreFailure | IOException failed) {
      throw new StoreFailure(
          "the keys were written, but could not be read again (%s); run the command again to check them"
              .formatted(failed.getMessage()));
    }
  }

  private static void requireUnchanged(LoadPlan plan, boolean isUnchanged) throws StoreFailure {
    if (!isUnchanged) {
      SortedSet<Bytes> keys = plan.guard.changed;
      String which =
          keys.isEmpty()
              ? "keys of the plan"
              : TerminalText.of(keys.first())
                  + (keys.size() == 1
                      ? ""
                      : " and " + TerminalText.count(keys.size() - 1L, "other key"));
      throw new StoreFailure(
          "another client has changed %s, so the cluster differs from the file; run the command again for a new plan"
              .formatted(which));
    }
  }
}
